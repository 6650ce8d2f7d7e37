/**
 * Founds a cluster from a backup (C5). It is a forced recovery from a disk without records: each
 * partition keeps its remote log, and continues behind a hole. The snapshot is the last thing that
 * is written, so after a crash the next start does all of it again.
 */
import { isTiered } from '../../base/tieringConfigs.ts';
import { nodeId } from '../../base/units.ts';
import type { NodeId, SegmentId } from '../../base/units.ts';
import type { DamagedObject } from '../../protocol/admin/tiering.ts';
import { serverId } from '../raft/types.ts';
import { allPartitions } from '../segments/tiering/partitions.ts';
import { MAX_SESSION_TIMEOUT_MS } from '../state/limits.ts';
import type { MutableMetadata } from '../state/mutableMetadata.ts';
import { neediestTopic } from '../state/queries.ts';
import { NO_TIERING } from '../state/tiering/fields.ts';
import { updateRemote } from '../state/tiering/garbage.ts';
import { remoteOf } from '../state/tiering/remoteLog.ts';
import type { ClusterConfig } from '../state/types.ts';
import { openStorage } from '../storage/engine.ts';
import { cannotRestore } from './backupSource.ts';
import type { LoadedBackup, RestoreSource } from './backupSource.ts';
import type { PartitionPlan } from './plan.ts';
import { flush, replicasWithSnapshots } from './recover.ts';
import type { RescueWorld } from './recover.ts';
import { Rewrite } from './rewrite.ts';
import type { RewriteInput } from './rewrite.ts';
import { beginRaftLog, replaceMetadata } from './storedMetadata.ts';

/** What a restore brings back, and what it does not. */
export interface RestoreReport {
  /** Of the original. */
  readonly clusterId: string;
  readonly backupAtMs: number;
  readonly groupCount: number;
  readonly userCount: number;
  /** How many nodes every topic needs to take writes. */
  readonly nodesNeeded: number;
  /** Topics that had opted out of uploads. */
  readonly excludedTopics: readonly string[];
  readonly partitions: readonly PartitionPlan[];
  /** As far as the original knew. */
  readonly damaged: readonly DamagedObject[];
}

/** The node that founds the cluster. */
export interface Founder {
  readonly peerAddress: string;
  readonly config: ClusterConfig;
  /** Of the new cluster's own store; '' for none. */
  readonly location: string;
}

/** What a restore of this backup would give. It uses up the state. */
export function previewRestore(backup: LoadedBackup, nowMs: number): RestoreReport {
  const id = '0'.repeat(32);
  const identity = { clusterId: id, diskId: id, bootNonce: id, nodeId: nodeId(1), bootEpoch: 1 };
  const founder = { peerAddress: '', config: backup.state.config, location: '' };
  return refound(backup, { identity, nowMs, founder, location: '' });
}

/**
 * Writes the metadata of the new cluster to a disk that is formatted, and has no metadata yet.
 * @throws {WalrusError} INVALID_CONFIG, DATA_DIR_LOCKED, DISK_FULL, DISK_FAILED
 */
export async function restoreCluster(
  world: RescueWorld,
  backup: LoadedBackup,
  source: RestoreSource,
  founder: Founder,
): Promise<RestoreReport> {
  const { disk, clock } = world;
  const { state } = backup;
  const storage = openStorage(world);
  try {
    const { identity } = storage;
    if ([state, ...state.tiering.ancestors].some((each) => each.clusterId === identity.clusterId)) {
      const why = `the new cluster would overwrite the objects of ${identity.clusterId}`;
      throw cannotRestore(source, `${why}; give it another clusterId and an empty data directory`);
    }
    const location = source.location === founder.location ? '' : source.location;
    const report = refound(backup, { identity, nowMs: clock.wallMs(), founder, location });
    for (const { segmentId } of storage.replicas()) storage.deleteReplica(segmentId);
    await flush(storage, clock);
    replicasWithSnapshots(storage, state);
    await flush(storage, clock);
    beginRaftLog(disk, identity.bootNonce);
    replaceMetadata(disk, state, {
      id: serverId(identity.nodeId, identity.diskId),
      address: founder.peerAddress,
    });
    return report;
  } finally {
    await storage.close();
  }
}

interface Founding {
  readonly identity: RewriteInput['identity'] & {
    readonly clusterId: string;
    readonly bootNonce: string;
  };
  readonly nowMs: number;
  readonly founder: Founder;
  /** Of the backup, or '' if that is the new cluster's own store. */
  readonly location: string;
}

/** Changes the state in place. */
function refound({ state, atMs: backupAtMs }: LoadedBackup, founding: Founding): RestoreReport {
  const { identity, nowMs, founder, location } = founding;
  const { clusterId } = state;
  const all = [...allPartitions(state)];
  addFounder(state, founding);
  const inventory = { held: new Map(), strays: [], unknown: new Set<SegmentId>() };
  const tokenPrefix = identity.diskId.slice(0, 18);
  const { partitions } = new Rewrite(state, {
    identity,
    inventory,
    skipped: 0,
    tokenPrefix,
    nowMs,
  }).run();
  forgetOriginal(state, identity.nodeId);
  state.setCluster(identity.clusterId, founder.config);
  const missingRecords = partitions
    .flatMap(({ lost }) => lost)
    .reduce((sum, { from, to }) => sum + to - from, 0);
  const earlier = state.tiering.ancestors.map((each) => ({
    ...each,
    location: each.location || location,
  }));
  state.tiering = {
    ...NO_TIERING,
    ancestors: [...earlier, { clusterId, location, backupAtMs, missingRecords }],
  };
  return {
    ...{ clusterId, backupAtMs, partitions },
    groupCount: state.groups.size,
    userCount: state.users.size,
    nodesNeeded: neediestTopic(state)?.replication.ackQuorum ?? 1,
    excludedTopics: [
      ...new Set(all.flatMap(({ at, settings }) => (isTiered(settings) ? [] : at.topic))),
    ],
    damaged: all.flatMap(({ at: { topic, partition }, record }) =>
      remoteOf(record).damage.map(({ from, to, key }) => ({ topic, partition, from, to, key })),
    ),
  };
}

/** Its registration fills in the rest. */
function addFounder(state: MutableMetadata, { identity, founder }: Founding): void {
  const { nodeId: id, diskId, bootNonce } = identity;
  state.removeNode(id);
  state.putDisk({
    diskId,
    nodeId: id,
    bootEpoch: 0,
    bootNonce,
    sessionTimeoutMs: MAX_SESSION_TIMEOUT_MS,
    state: 'REGISTERED',
  });
  const { peerAddress } = founder;
  state.putNode({
    nodeId: id,
    diskId,
    peerAddress,
    clientAddress: '',
    httpAddress: '',
    zone: '',
    version: '',
  });
}

/** The original may still run, so its tombstones and attempts remain its own business. */
function forgetOriginal(state: MutableMetadata, founder: NodeId): void {
  for (const id of [...state.nodes.keys()]) if (id !== founder) state.removeNode(id);
  for (const group of [...state.groupMembers.keys()]) state.setMembers(group, null);
  state.awaitedNodes.clear();
  state.setCapacity(0);
  state.garbage = [];
  for (const record of [...state.topics.values()].flatMap(({ partitions }) => partitions)) {
    if (record.remote !== undefined) updateRemote(record, { attempt: null });
  }
}
