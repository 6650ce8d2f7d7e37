/**
 * Forced recovery: makes one surviving disk the whole cluster (F1-F7, ADR 0201).
 *
 *   marker `recovering`  ->  new replicas  ->  snapshot of the new metadata  ->  marker
 * `generation`
 *
 * Each step is durable before the next, and none removes a record. After the first, the next run or
 * the next start of the node finishes the rest.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Disk } from '../../base/system/disk.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Random } from '../../base/system/random.ts';
import { splitBatches } from '../../protocol/recordBatch.ts';
import { generationName, generationNumber } from '../peers/generation.ts';
import { serverId } from '../raft/types.ts';
import { ProducerStates } from '../replication/producerStates.ts';
import { newestSnapshotAt, registeredDisk, registeredPlaces, segmentAt } from '../state/queries.ts';
import { uploadedCountOf } from '../state/tiering/remoteLog.ts';
import type { Metadata, NodeRecord } from '../state/types.ts';
import { openStorage } from '../storage/engine.ts';
import type { DiskIdentity, Replica, StorageEngine } from '../storage/types.ts';
import { intactSlices } from './intactRecords.ts';
import { takeInventory } from './inventory.ts';
import type { Stray } from './inventory.ts';
import {
  RAFT_DIRECTORY,
  enterGeneration,
  isRejected,
  mark,
  markOffsetGap,
  markedOffsetGap,
  markerAhead,
  ownGeneration,
} from './markers.ts';
import type { RecoveryPlan } from './plan.ts';
import { Rewrite } from './rewrite.ts';
import { readMetadata, replaceMetadata } from './storedMetadata.ts';
import type { StoredMetadata } from './storedMetadata.ts';

/** How often a flush checks whether it waits for free space. */
const FULL_CHECK_MS = 100;

/** What a recovery runs on. */
export interface RescueWorld {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
}

/** `Resumed`: only the last step of an earlier run was left. `Needless`: it is the only disk. */
export type RecoveryOutcome = 'Recovered' | 'Resumed' | 'Declined' | 'Needless';

/** Decides whether a plan is carried out. */
export type Confirm = (plan: RecoveryPlan) => boolean | Promise<boolean>;

/** Returns the generation that a recovery from this disk begins, or has begun. */
export function nextGeneration(disk: Disk, { diskId }: DiskIdentity): string {
  const latest = markerAhead(disk, 'superseded') ?? ownGeneration(disk);
  return markerAhead(disk, 'recovering') ?? generationName(generationNumber(latest) + 1, diskId);
}

/**
 * Plans a recovery, and carries it out if that is confirmed. Like a start, even planning writes to
 * the disk: use an OverlayDisk to avoid that.
 * @param chosenGap - Without it, an unfinished recovery keeps its offset gap.
 * @throws {WalrusError} DATA_DIR_LOCKED, WRONG_DATA_DIR, CORRUPT_SEGMENT, DISK_FULL, DISK_FAILED
 */
export async function recoverCluster(
  world: RescueWorld,
  confirm: Confirm,
  chosenGap?: number,
): Promise<RecoveryOutcome> {
  const { disk } = world;
  const storage = openStorage({ ...world, rescans: true });
  try {
    const stored = readMetadata(disk);
    const offsetGap = chosenGap ?? markedOffsetGap(disk);
    if (!isAlone(stored, storage.identity) || isRejected(disk))
      return await recover(world, { storage, stored, offsetGap }, confirm);
    const begun = markerAhead(disk, 'recovering');
    if (begun === null) return 'Needless';
    disk.syncDirectory(RAFT_DIRECTORY); // the name of the snapshot may not be durable yet
    enterGeneration(disk, begun);
    return 'Resumed';
  } finally {
    await storage.close();
  }
}

function isAlone(
  { state, configuration }: StoredMetadata,
  { nodeId, diskId }: DiskIdentity,
): boolean {
  const { voters } = configuration;
  const isOnlyVoter = voters.length === 1 && voters[0]?.id === serverId(nodeId, diskId);
  return isOnlyVoter && registeredPlaces(state).every((place) => place.diskId === diskId);
}

interface Recovery {
  readonly storage: StorageEngine;
  readonly stored: StoredMetadata;
  readonly offsetGap: number;
}

async function recover(
  { disk, clock }: RescueWorld,
  { storage, stored, offsetGap }: Recovery,
  confirm: Confirm,
): Promise<RecoveryOutcome> {
  const { identity } = storage;
  const { state, lastIndex, lastTerm } = stored;
  const { clusterId, nodeId, diskId } = identity;
  const survivor = survivorIn(state, identity);
  const others = [...state.nodes.values()]
    .filter((node) => node.nodeId !== nodeId)
    .sort((a, b) => a.nodeId - b.nodeId);
  const nodes = { survivor, others, fenced: others.filter((node) => registeredDisk(state, node)) };
  const next = nextGeneration(disk, identity);
  const generation = generationNumber(next);
  const skipped = generation - generationNumber(ownGeneration(disk)) - 1;
  // The prefix identifies the replicas that an interrupted run has created.
  const tokenPrefix = diskId.slice(0, 12) + String(generation).padStart(6, '0');
  const replicas = storage.replicas().filter(({ token }) => !token.startsWith(tokenPrefix));
  const inventory = await takeInventory(state, replicas, clock);
  const rewrite = new Rewrite(state, {
    identity,
    inventory,
    skipped,
    offsetGap,
    tokenPrefix,
    nowMs: clock.wallMs(),
  });
  const isBackedUp = state.tiering.isEnabled;
  const plan = {
    clusterId,
    generation,
    lastTerm,
    lastIndex,
    isBackedUp,
    offsetGap,
    ...nodes,
    ...rewrite.run(),
  };
  if (!(await confirm(plan))) return 'Declined';
  markOffsetGap(disk, offsetGap);
  mark(disk, 'recovering', next);
  for (const { segmentId, token } of storage.replicas()) {
    if (token.startsWith(tokenPrefix)) storage.deleteReplica(segmentId);
  }
  await flush(storage, clock);
  for (const replica of replicasWithSnapshots(storage, state)) {
    const stray = rewrite.copies.get(replica.segmentId);
    if (stray !== undefined) await copy(stray, replica, () => flush(storage, clock));
  }
  await flush(storage, clock);
  replaceMetadata(disk, state, { id: serverId(nodeId, diskId), address: survivor.peerAddress });
  enterGeneration(disk, next);
  return 'Recovered';
}

/** Returns the node of a disk. @throws {WalrusError} WRONG_DATA_DIR unless the metadata has it. */
export function survivorIn(state: Metadata, { nodeId, diskId }: DiskIdentity): NodeRecord {
  const node = state.nodes.get(nodeId);
  if (node !== undefined && state.disks.has(diskId)) return { ...node, diskId };
  throw new WalrusError(
    'WRONG_DATA_DIR',
    `Cannot recover from disk ${diskId}: its metadata does not list it as a member of a cluster. ` +
      'Use the disk of another node; `walrus dump` exports any records that this one holds',
  );
}

/**
 * Gives two segments of each partition a replica with a producer snapshot: the first that is not
 * uploaded, because new nodes copy even an empty segment, and the newest with records, from which
 * the next leader starts (ADR 0111). Nodes drop the snapshots of older segments, and the later ones
 * may be lost.
 */
export function replicasWithSnapshots(storage: StorageEngine, state: Metadata): Replica[] {
  const producerSnapshot = new ProducerStates().encode();
  const partitions = [...state.topics.values()].flatMap((topic) => topic.partitions);
  const wanted = partitions.flatMap((record) => {
    const positions = new Set([
      uploadedCountOf(state, record),
      newestSnapshotAt(state, record.segments),
    ]);
    return [...positions].map((at) => segmentAt(state, record.segments, at));
  });
  return wanted.map(({ segmentId, token, baseOffset }) => {
    const replica =
      storage.replica(segmentId) ??
      storage.createReplica({ segmentId, token, baseOffset, producerSnapshot });
    if (replica.producerSnapshot.length === 0) replica.learnProducers(producerSnapshot);
    return replica;
  });
}

async function copy(
  { replica, run }: Stray,
  target: Replica,
  sync: () => Promise<void>,
): Promise<void> {
  for (const { bytes } of intactSlices(replica, run)) {
    for (const batch of splitBatches(bytes))
      target.append(batch, { token: target.token, epoch: 0 });
    await sync();
  }
  if (target.digestAt(run.to) === run.digest) return;
  const message = `Segment ${replica.segmentId} has new damage: run the recovery again`;
  throw new WalrusError('CORRUPT_SEGMENT', message);
}

/** Fails on a full disk, where the engine would wait for space. */
export function flush(storage: StorageEngine, clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    const check = (): void => {
      if (storage.problem === null) timer = clock.setTimer(FULL_CHECK_MS, check);
      else reject(storage.problem);
    };
    let timer = clock.setTimer(FULL_CHECK_MS, check);
    storage.flush((error) => {
      timer.cancel();
      if (error === null) resolve();
      else reject(error);
    });
  });
}
