/** `walrus cluster ...`. */
import { LOST_QUORUM_ADVICE } from '../../base/cluster/lostQuorum.ts';
import type { Admin } from '../../client/index.ts';
import type {
  ClusterStatus,
  MemberStatus,
  Verdict,
  VotersStatus,
} from '../../protocol/admin/types.ts';
import { NO_RECORDS, rangesText } from '../../protocol/admin/replication.ts';
import { askAdmin } from '../adminPort.ts';
import { askAnyNode } from '../anyNode.ts';
import type { CommandBody } from '../command.ts';
import { argumentOf, integerOf, isGiven } from '../command.ts';
import { diskStates, diskText, leaderStatus } from '../output/diskStates.ts';
import { limitsNear } from '../../doctor/findings/limits.ts';
import { replicationText } from '../../doctor/findings/replication.ts';
import { EXIT } from '../output/output.ts';
import { survivalText } from '../../doctor/survival.ts';
import type { Output } from '../output/output.ts';
import { tieringLines } from '../output/tieringText.ts';
import { UsageError } from '../parsing/usageError.ts';

const NO_LEADER = `The metadata has no leader, so it is unknown which nodes are up. A leader needs more than half of the voters. ${LOST_QUORUM_ADVICE}.`;

/** Without the note, a cluster would seem to have no object store, or no problem with it. */
async function statusOrNote(
  output: Output,
  nodes: Parameters<typeof leaderStatus>[0],
): Promise<ClusterStatus | null> {
  const status = await leaderStatus(nodes);
  if (typeof status !== 'string') return status;
  output.note(`Hosts, disk space and the object store are not shown. ${status}.`);
  return null;
}

function stateText(isAlive: boolean, member: MemberStatus | undefined): string {
  if (!isAlive) return 'down';
  return member?.degraded === undefined ? 'up' : 'degraded';
}

export const clusterStatus: CommandBody = {
  args: [],
  flags: {},
  async run(context) {
    const cluster = await (await context.client()).admin.describeCluster();
    const { raft } = cluster;
    const hasLeader = raft.leader !== undefined;
    const status = await statusOrNote(context.output, cluster.nodes);
    const disks = diskStates(status);
    const members = new Map(status?.nodes.map((member) => [member.nodeId, member]));
    const { failureDomains, replication, tiering } = status ?? {};
    const rows = cluster.nodes.map((node) => {
      const isMember = ({ nodeId }: { nodeId: number }): boolean => nodeId === node.nodeId;
      const role = raft.voters.some(isMember) ? 'voter' : 'learner';
      return [
        String(node.nodeId),
        hasLeader ? stateText(node.isAlive, members.get(node.nodeId)) : 'unknown',
        raft.leader === node.nodeId ? 'leader' : raft.learners.some(isMember) ? 'learner' : role,
        node.clientAddress,
        node.httpAddress,
        node.zone,
        node.diskId,
        members.get(node.nodeId)?.host ?? '',
        diskText(disks.get(node.nodeId)),
      ];
    });
    const head = ['NODE', 'STATE', 'METADATA', 'CLIENTS', 'HTTP', 'ZONE', 'DISK', 'HOST', 'SPACE'];
    const lost = cluster.disks.filter(({ state }) => state === 'LOST').length;
    context.output.note(`cluster ${cluster.clusterId}, term ${raft.term}, ${lost} retired disks`);
    context.output.note(hasLeader ? survivalText(failureDomains, replication) : NO_LEADER);
    context.output.note(replicationText(replication));
    for (const { what, why } of limitsNear(status ?? {})) context.output.note(`${what}. ${why}.`);
    for (const line of tieringLines(tiering, Date.now())) context.output.note(line);
    for (const { fullReason } of disks.values()) {
      if (fullReason !== '') context.output.note(fullReason);
    }
    const nodes = cluster.nodes.map((node) => ({
      ...node,
      host: members.get(node.nodeId)?.host,
      degraded: members.get(node.nodeId)?.degraded,
      space: disks.get(node.nodeId),
    }));
    context.output.table({ ...cluster, nodes, failureDomains, replication, tiering }, [
      head,
      ...rows,
    ]);
    return undefined;
  },
};

export const clusterCanRestart: CommandBody = {
  args: [{ name: 'NODE', description: 'the node id' }],
  flags: {},
  notes: [
    'Exits with 0 if a restart is safe, and 4 if it is unsafe or unknown; docs/reference/admin-api.md lists the reasons. This is a point-in-time check, so restart one node at a time.',
  ],
  async run(context) {
    const node = argumentOf(context, 0);
    if (!/^[1-9][0-9]{0,14}$/.test(node)) throw new UsageError(`"${node}" is not a node id`);
    const { admin } = await context.client();
    const verdict = (await askAnyNode(admin, (address) =>
      askAdmin(address, 'GET', `/nodes/${node}/can-restart`),
    )) as Verdict;
    const why = verdict.message === '' ? '' : `: ${verdict.message}`;
    const text = verdict.isAllowed
      ? `node ${node} may be restarted${why}`
      : `node ${node} may not be restarted (${verdict.reason})${why}`;
    context.output.result(verdict, text);
    return verdict.isAllowed ? EXIT.ok : EXIT.unavailable;
  },
};

const ON_KUBERNETES =
  'On Kubernetes, use the annotation walrus.io/lost-disk instead, so that the operator blocks evictions first.';
/** The shortest beginning of a disk id that is taken. */
const DISK_ID_CHARACTERS_MIN = 4;

export const clusterMarkDiskLost: CommandBody = {
  args: [
    {
      name: 'DISK',
      description:
        'a disk id, or a unique prefix of at least 4 digits; see `walrus cluster status`',
    },
  ],
  flags: {
    yes: {
      kind: 'switch',
      description: 'Applies the change. Without it, this is a dry run.',
    },
  },
  notes: [
    'Requires a metadata leader. If most voters have lost their disks, use `walrus cluster recover`.',
    'The disk can never rejoin the cluster. `--yes` is rejected while its node is up. Marking a disk twice succeeds.',
  ],
  async run(context) {
    const { admin } = await context.client();
    const diskId = await findDisk(admin, argumentOf(context, 0));
    const isConfirmed = isGiven(context, 'yes');
    const found = await admin.markDiskLost(diskId, isConfirmed);
    const { nodeId, isLost, segments, blocked } = found;
    const meaning = `${segments} segments lose a replica, ${blocked} of them have too few left`;
    const text = isLost
      ? `disk ${diskId} of node ${nodeId} is already marked as lost`
      : isConfirmed
        ? `disk ${diskId} of node ${nodeId} is lost: ${meaning}`
        : `disk ${diskId} of node ${nodeId} would be lost: ${meaning}; stop its node, and add --yes to do it`;
    if (blocked > 0) context.output.note(await recordsAtRisk(admin, diskId));
    if (!isLost && !isConfirmed) context.output.note(ON_KUBERNETES);
    context.output.result({ diskId, isConfirmed, ...found }, text);
    return undefined;
  },
};

async function recordsAtRisk(admin: Admin, diskId: string): Promise<string> {
  const status = await leaderStatus((await admin.describeCluster()).nodes);
  const disks = typeof status === 'string' ? [] : (status.replication?.disks ?? []);
  const { irreplaceable = NO_RECORDS } = disks.find((each) => each.diskId === diskId) ?? {};
  const records = irreplaceable.segments === 0 ? 'some of its records' : rangesText(irreplaceable);
  return `The other live disks cannot replace ${records}.`;
}

async function findDisk(admin: Admin, beginning: string): Promise<string> {
  if (!/^[0-9a-f]{4,32}$/.test(beginning)) {
    const wanted = `give at least ${DISK_ID_CHARACTERS_MIN} of its lower-case hex digits`;
    throw new UsageError(`"${beginning}" is not a disk id: ${wanted}`);
  }
  const { disks } = await admin.describeCluster();
  const found = disks.filter(({ diskId }) => diskId.startsWith(beginning));
  if (found.length > 1) {
    const ids = found.map(({ diskId }) => diskId).join(', ');
    throw new UsageError(`"${beginning}" matches several disks: ${ids}`);
  }
  return found[0]?.diskId ?? beginning;
}

export const clusterTransferLeadership: CommandBody = {
  args: [],
  flags: {
    to: {
      kind: 'integer',
      value: 'NODE',
      description: 'The new leader. Default: any live voter.',
    },
  },
  async run(context) {
    const { admin } = await context.client();
    const to = integerOf(context, 'to');
    if (to === 0) throw new UsageError('--to must be a node id, from 1');
    const leader = await admin.transferLeadership(to);
    context.output.result({ leader }, `node ${leader} leads the metadata`);
    return undefined;
  },
};

export const clusterSetVoters: CommandBody = {
  args: [{ name: 'COUNT', description: '1, 3, 5 or 7, at most the number of nodes' }],
  flags: {},
  notes: [
    'Three voters tolerate one failure, five tolerate two, and seven three. Voters are added or removed one at a time, within seconds. To check progress, rerun the command or use `walrus cluster status`.',
  ],
  async run(context) {
    const count = argumentOf(context, 0);
    if (!/^[1357]$/.test(count)) throw new UsageError(`"${count}" is not 1, 3, 5 or 7`);
    const { admin } = await context.client();
    const status = await askAnyNode(admin, async (address): Promise<VotersStatus> => {
      const { epoch } = (await askAdmin(address, 'GET', '/cluster')) as ClusterStatus;
      const wanted = { metadataVoters: Number(count), epoch };
      return (await askAdmin(address, 'POST', '/voters', wanted)) as VotersStatus;
    });
    const text = `metadata voters: ${status.metadataVoters} wanted, ${status.voters} now`;
    context.output.result(status, text);
    return undefined;
  },
};
