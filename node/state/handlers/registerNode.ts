/**
 * RegisterNode: a node's start. It protects the identity of disks (I1-I3): a disk that was rolled
 * back, cloned, replaced or taken from another node never starts with an identity that is not its
 * own.
 *
 * A boot is registered once. A repeat has the same epoch and nonce, because the answer was lost, or
 * the process crashed before it recorded it. It is accepted again, whatever else has changed. A
 * boot that skips an epoch is refused, too: an intact disk counts up only when it knows that its
 * last boot is registered, so another copy of this disk must have registered it (ADR 0101).
 */
import { KEEP_DISK, REPLACE_DISK } from '../../../base/cluster/diskAdvice.ts';
import { isCount } from '../../../base/units.ts';
import type { NodeId } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_DISKS, MAX_NODES, MAX_SESSION_TIMEOUT_MS } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { accept, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import type { DiskRecord, NodeRecord } from '../types.ts';
import { isIdentifier, isLabel } from './names.ts';
import { isRemoved, removalOf } from './removal.ts';

type Registration = CommandOf<'RegisterNode'>;

/** Registers a boot; the value is the node. */
export function registerNode(state: MutableMetadata, command: Registration): ApplyResult {
  const { node, bootEpoch, bootNonce, sessionTimeoutMs } = command;
  const refusal =
    checkFields(command) ?? checkIdentity(state, command) ?? checkCapacity(state, node);
  if (refusal !== null) return refusal;
  const { diskId, nodeId } = node;
  const boot = { bootEpoch, bootNonce, sessionTimeoutMs };
  // The locks of the earlier boot no longer make it a leader (Q5).
  const isRestart = state.disks.get(diskId)?.bootEpoch === bootEpoch - 1;
  if (isRestart && state.shares.count > 0) state.beginLeaderEpoch();
  state.putDisk({ diskId, nodeId, ...boot, state: 'REGISTERED' });
  if (node.zone !== '') state.assignedZones.delete(nodeId);
  const assigned = state.assignedZones.has(nodeId) ? state.nodes.get(nodeId)?.zone : undefined;
  state.putNode({ ...node, zone: assigned ?? node.zone });
  return accept({ type: 'Node', nodeId: node.nodeId });
}

function checkFields(command: Registration): Refusal | null {
  const { node, bootEpoch, bootNonce, sessionTimeoutMs } = command;
  if (!isIdentifier(node.diskId) || !isIdentifier(bootNonce)) {
    const problem = 'a disk id and a nonce are 32 lower-case hex digits';
    return refuse('MALFORMED', `Cannot register a node: ${problem}`);
  }
  if (!isCount(bootEpoch) || bootEpoch < 1) {
    return refuse('MALFORMED', 'Cannot register a node: the boot epoch starts at 1');
  }
  if (
    !isCount(sessionTimeoutMs) ||
    sessionTimeoutMs < 1 ||
    sessionTimeoutMs > MAX_SESSION_TIMEOUT_MS
  ) {
    const range = `1 to ${MAX_SESSION_TIMEOUT_MS} ms`;
    return refuse('MALFORMED', `Cannot register a node: its session timeout is not ${range}`);
  }
  const labels = [node.peerAddress, node.clientAddress, node.httpAddress, node.zone, node.version];
  if (!labels.every(isLabel)) {
    return refuse('MALFORMED', 'Cannot register a node: an address, zone or version is not text');
  }
  return null;
}

function checkIdentity(state: MutableMetadata, command: Registration): Refusal | null {
  const { node } = command;
  const disk = state.disks.get(node.diskId);
  if (disk === undefined) return checkReplacement(state, node);
  if (disk.nodeId !== node.nodeId) {
    return refuse(
      'DISK_REFUSED',
      `Disk ${disk.diskId} belongs to node ${disk.nodeId}, not to node ${node.nodeId}: ` +
        'start it with its own node id, or give this node another data directory',
    );
  }
  if (isRemoved(state, disk)) return refuse('NODE_REMOVED', removalOf(disk));
  return checkReturn(disk, command);
}

/** I2: the next boot of a disk, or the last one again; a LOST disk never comes back. */
function checkReturn(disk: DiskRecord, { bootEpoch, bootNonce }: Registration): Refusal | null {
  if (disk.state === 'LOST') {
    return refuse(
      'DISK_REFUSED',
      `Disk ${disk.diskId} of node ${disk.nodeId} was declared lost and cannot come back: ` +
        `move the data directory aside, so that the node joins with a new disk. ${KEEP_DISK}`,
    );
  }
  const isNext = bootEpoch === disk.bootEpoch + 1;
  const isRepeat = bootEpoch === disk.bootEpoch && bootNonce === disk.bootNonce;
  if (isNext || isRepeat) return null;
  const found =
    bootEpoch === disk.bootEpoch
      ? `starts boot ${bootEpoch}, which another process has registered`
      : `starts boot ${bootEpoch}, but boot ${disk.bootEpoch} is registered`;
  return refuse(
    'DISK_REFUSED',
    `Disk ${disk.diskId} ${found}: it is an older state or a copy of the disk; ` + REPLACE_DISK,
  );
}

/** I3: a new disk may replace disks that are LOST, but never one that may be alive. */
function checkReplacement(state: MutableMetadata, node: NodeRecord): Refusal | null {
  const current = registeredDiskOf(state, node.nodeId);
  if (current === undefined) return null;
  return refuse(
    'DISK_REFUSED',
    `Node ${node.nodeId} is registered with disk ${current.diskId}, not with ${node.diskId}: ` +
      'start it with that disk, or, if that disk is lost, with --seeds (or --join) and --replace-disk. ' +
      'If this is another node, give it its own --node-id and a new data directory',
  );
}

function registeredDiskOf(state: MutableMetadata, nodeId: NodeId): DiskRecord | undefined {
  for (const disk of state.disks.values()) {
    if (disk.nodeId === nodeId && disk.state === 'REGISTERED') return disk;
  }
  return undefined;
}

function checkCapacity(state: MutableMetadata, node: NodeRecord): Refusal | null {
  if (!state.nodes.has(node.nodeId) && state.nodes.size >= MAX_NODES) {
    return refuse('LIMIT_REACHED', `Cannot register a node: a cluster has up to ${MAX_NODES}`);
  }
  if (!state.disks.has(node.diskId) && state.disks.size >= MAX_DISKS) {
    return refuse('LIMIT_REACHED', `Cannot register a disk: a cluster knows up to ${MAX_DISKS}`);
  }
  return null;
}
