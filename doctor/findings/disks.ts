/** Disks that have failed, are full or slow. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { sizeText } from '../../base/units.ts';
import { ageText } from '../../base/text/ageText.ts';
import { counted } from '../../base/text/counted.ts';
import { DELETION_IS_USELESS, HANGING_SYNC_MS } from '../../protocol/admin/types.ts';
import type { NodeFacts } from '../facts.ts';
import { commandThere } from '../finding.ts';
import type { Check, Finding } from '../finding.ts';

/** Below this, a slow disk is recovering, however fast the others are (slowDisks.ts). */
const RECOVERED_SYNC_MS = 50;
const FREE_SPACE =
  'walrus topic list   # shows sizes; then add a node, or set --retention or --retention-bytes, which delete the oldest segments';
/** For a disk whose reason names the topics that fill it. */
const SHRINK_TOPIC =
  'walrus topic alter TOPIC --retention-bytes SIZE   # deletes all but the newest SIZE of each partition, in whole segments; or set --retention TIME, remove other files, or add a node';

export const disksFailed: Check = ({ nodes }) =>
  nodes
    .filter(
      ({ isAlive, isDiskReadOnly, status }) =>
        isDiskReadOnly === true || (isAlive === true && status?.isDiskWritable === false),
    )
    .map(({ nodeId }) => ({
      severity: 'critical',
      what: `The disk of node ${nodeId} accepts no writes`,
      why: 'A write or sync failed, so the node is read-only until it restarts with a healthy disk',
      command: walrusCommand('cluster can-restart', [nodeId]),
    }));

/** A sync that has not returned counts with its age. */
function isHanging({ isAlive, status }: NodeFacts): boolean {
  return (
    isAlive === true &&
    status?.isDiskWritable === true &&
    (status.disk?.syncMs ?? 0) >= HANGING_SYNC_MS
  );
}

/** Disks that hang together, as on shared storage, are not slow compared with each other. */
export const disksHanging: Check = ({ nodes }) =>
  nodes.filter(isHanging).map(({ nodeId, status }) => ({
    severity: 'critical',
    what: `The disk of node ${nodeId} hangs`,
    why: `A sync has taken ${ageText(status?.disk?.syncMs ?? undefined)} there, and whatever needs this disk for a quorum waits: check the volume and the kernel log`,
    command: 'walrus cluster status',
  }));

export const partitionsFull: Check = ({ segments, nodes }) => {
  const count = segments?.full ?? 0;
  if (count === 0) return [];
  const crowded = nodes.find(isFilledByOthers);
  return [
    {
      severity: 'critical',
      what: `${counted(count, 'partition rejects', 'partitions reject')} records, because disks are full`,
      why: 'Too few replicas have free space for a quorum',
      command: crowded === undefined ? FREE_SPACE : freeVolumeCommand(crowded),
    },
  ];
};

export const disksFull: Check = ({ nodes }) =>
  nodes.flatMap((node) => {
    const { nodeId, status } = node;
    const { disk } = status ?? {};
    if (disk === undefined || disk.space === 'Enough') return [];
    const left = `It has ${sizeText(disk.freeBytes)} free beyond the node's reserve`;
    const time = disk.secondsUntilFull;
    const filling =
      time === null ? left : `${left}, enough for ${ageText(time * 1000)} at the current rate`;
    const isExplained = disk.space === 'Full' && disk.fullReason !== '';
    const shrink = isExplained ? SHRINK_TOPIC : FREE_SPACE;
    return [
      {
        severity: 'warning',
        what: `The disk of node ${nodeId} is ${disk.space === 'Full' ? 'full' : 'nearly full'}`,
        why: isExplained ? withoutHeadline(disk.fullReason) : filling,
        command: isFilledByOthers(node) ? freeVolumeCommand(node) : shrink,
      },
    ];
  });

function isFilledByOthers({ status }: NodeFacts): boolean {
  return status?.disk?.fullReason.includes(DELETION_IS_USELESS) === true;
}

function freeVolumeCommand(node: NodeFacts): string {
  const command = commandThere(node, 'df -h');
  const advice = "remove other programs' files from the node's volume, or enlarge it";
  return command.includes('#') ? `${command}; ${advice}` : `${command}   # ${advice}`;
}

/** A node's reason begins with what the finding has just said. */
function withoutHeadline(fullReason: string): string {
  return fullReason.replace(/^The disk of node \d+ is full \((.+)\)$/, 'It has $1');
}

/** A sync also takes long while the process does not run, which other findings report. */
function isProcessRunning({ isAlive, hasAnswered, status }: NodeFacts): boolean {
  const symptom = status?.degraded?.symptom;
  const isMute = symptom === 'Network' && !hasAnswered;
  return isAlive !== false && symptom !== 'Paused' && !isMute;
}

export const disksSlow: Check = ({ nodes }) =>
  nodes
    .filter((node) => node.status?.disk?.isSlow === true && !isHanging(node))
    .filter(isProcessRunning)
    .map(({ nodeId, status }) => slowDisk(nodeId, status?.disk?.syncMs ?? null));

function slowDisk(nodeId: number, syncMs: number | null): Finding {
  const command = 'walrus cluster status';
  if (syncMs !== null && syncMs < RECOVERED_SYNC_MS)
    return {
      severity: 'notice',
      what: `The syncs of node ${nodeId} were slow, so other nodes lead`,
      why: `A sync takes ${syncMs} ms now. The node can lead again after a minute of fast syncs`,
      command,
    };
  return {
    severity: 'warning',
    what: `The disk of node ${nodeId} is slow, so other nodes lead`,
    why: `A sync takes ${syncMs ?? '?'} ms there, far more than on the other nodes`,
    command,
  };
}
