/**
 * Opens the storage of a disk and connects its parts. A start has this order: the lock, the
 * superblocks and the checkpoint, the new boot epoch (durable before anything else), the catalog,
 * the arenas, and then storageStart.ts.
 */
import { assert } from '../../base/assert.ts';
import type { Disk, DiskLock } from '../../base/system/disk.ts';
import type { DiskQueue } from '../../base/system/diskQueue.ts';
import { WalrusError } from '../../base/errors.ts';
import { SILENT, type Logger } from '../../base/system/log.ts';
import { segmentId, type SegmentId } from '../../base/units.ts';
import { atOnce, visitEach, type Sliced } from '../../base/scheduling/sliced.ts';
import { ArenaSet } from './space/arenaSet.ts';
import { BlockAllocator, claimBlocks } from './space/blockAllocator.ts';
import { beginBoot, BootedDisk, type Boot } from './identity/boot.ts';
import { Catalog, type CatalogState } from './catalog/catalog.ts';
import { recordsOf } from './catalog/catalogDraft.ts';
import { DAMAGE_EVENT } from './replica/damage.ts';
import { checkRoomForReplica, usageOf } from './space/diskRoom.ts';
import type { OpenStorageOptions } from './engineOptions.ts';
import { Eraser } from './erasure/eraser.ts';
import { FreeSpace } from './space/freeSpace.ts';
import { InlineQueue } from './write/inlineQueue.ts';
import { newFrameHeader } from './blocks/frame.ts';
import { FramePeeker } from './blocks/framePeeker.ts';
import { LOCK_PATH } from './geometry.ts';
import { GroupCommit } from './write/groupCommit.ts';
import { Journal, type JournalSettings } from './journal/journal.ts';
import { JournalFile } from './journal/journalFile.ts';
import { Prewriter } from './space/prewriter.ts';
import { DeviceReads } from './read/deviceReads.ts';
import { ReplicaRebuild } from './replica/rebuild.ts';
import { ReplayPoints } from './checkpoint/replayPoints.ts';
import { StoredReplica } from './replica/replica.ts';
import { ReplicaLog } from './replica/replicaLog.ts';
import { ScrubFile } from './scrubFile.ts';
import { SnapshotFiles } from './catalog/snapshotFiles.ts';
import { NO_RESERVE, checkReserve, withReserve } from './space/spaceReserve.ts';
import type { StorageContext } from './storageContext.ts';
import { startStorage } from './start/storageStart.ts';
import { finishFiles, flushPending } from './start/storageStop.ts';
import { StreamWriter } from './write/streamWriter.ts';
import type { Superblock } from './identity/superblock.ts';
import type {
  CreateReplicaOptions,
  DiskHealth,
  Rebuild,
  Replica,
  StorageEngine,
  StorageUsage,
  SpaceReserve,
} from './types.ts';
import { TailCache } from './read/tailCache.ts';
import { RunPool } from './write/writeRun.ts';
import { NumberStore } from './replica/numberStore.ts';

/** How old the figures of free space get before a queue that is not inline measures again. */
const SPACE_AGE_MS_MAX = 100;

/**
 * Opens a formatted disk, recovers it and begins a boot: a new one when the last one is known to be
 * registered.
 * @throws {WalrusError} DATA_DIR_LOCKED, WRONG_DATA_DIR, UNSUPPORTED_VERSION, DISK_FAILED
 */
export function openStorage(options: OpenStorageOptions): Engine {
  return atOnce(openStorageInSlices(options));
}

/** The same with pauses, for a process that must stay responsive. */
export function* openStorageInSlices(options: OpenStorageOptions): Sliced<Engine> {
  const { disk, clock, queue = new InlineQueue(disk, clock) } = options;
  let lock: DiskLock | undefined;
  try {
    lock = disk.lock(LOCK_PATH);
    const boot = beginBoot(options);
    const { catalog, state } = yield* Catalog.open(disk, boot.checkpoint);
    const engine = new Engine(options, { boot, lock, queue, catalog, state });
    yield* engine.start(options, state);
    return engine;
  } catch (error) {
    void queue.close();
    lock?.release();
    throw error;
  }
}

interface OpenedDisk {
  readonly boot: Boot;
  readonly lock: DiskLock;
  readonly queue: DiskQueue;
  readonly catalog: Catalog;
  readonly state: CatalogState;
}

/** The storage engine of one disk. */
export class Engine implements StorageEngine {
  readonly scrubFile: ScrubFile;
  /** Whoever serves the disk calls its `begin`. Rescue tools do not. */
  readonly eraser: Eraser;
  readonly #boot: BootedDisk;
  readonly #disk: Disk;
  readonly #lock: DiskLock;
  readonly #queue: DiskQueue;
  readonly #space: FreeSpace;
  readonly #logger: Logger;
  readonly #sync: 'always' | 'none';
  readonly #context: StorageContext;
  readonly #catalog: Catalog;
  readonly #prewriter: Prewriter;
  readonly #journalFile: JournalFile;
  readonly #replicas = new Map<number, StoredReplica>();
  readonly #damaged = new Set<number>();
  /** New copies of damaged replicas that are being made. */
  readonly #rebuilds = new Map<number, ReplicaRebuild>();
  #reserve = NO_RESERVE;
  #blockCount = 0;
  #isClosed = false;
  #healthListener: (health: DiskHealth) => void = () => undefined;
  #damageListener: (segmentId: SegmentId) => void = () => undefined;

  /** For `openStorage` only. */
  constructor(options: OpenStorageOptions, { boot, lock, queue, catalog, state }: OpenedDisk) {
    const { superblock, checkpoint } = boot;
    const { disk, clock, logger = SILENT, sync = 'always', directWrites = false } = options;
    const onFailure = (error: unknown): void => commit.fail(error);
    this.#boot = new BootedDisk(disk, boot, onFailure);
    this.#sync = sync;
    this.#disk = disk;
    this.#lock = lock;
    this.#logger = logger;
    this.#catalog = catalog;
    this.#queue = queue;
    const ageMsMax = queue instanceof InlineQueue || options.sharedDisk ? 0 : SPACE_AGE_MS_MAX;
    const space = new FreeSpace({ queue, clock, ageMsMax, onFailure });
    this.#space = space;
    const arenas = new ArenaSet({ disk, queue, space, shared: options.sharedDisk });
    const allocator = new BlockAllocator(arenas, claimBlocks(arenas, state));
    this.#journalFile = new JournalFile({
      ...options,
      queue,
      onFailure,
      spareBytes: () => arenas.spareBytes(),
      setHasJournal: (hasJournal) => this.#boot.setHasJournal(hasJournal),
    });
    const journal = new Journal(this.#journalFile, clock);
    const replicaRecords = recordsOf(this.#replicas);
    const commit = new GroupCommit({ queue, catalog, journal, clock, sync, replicaRecords });
    commit.onHealthChange = (health) => this.#onHealthChange(health);
    this.scrubFile = new ScrubFile(disk, commit, checkpoint);
    const deviceReads = new DeviceReads(arenas, options);
    this.#context = {
      arenas,
      allocator,
      catalog,
      checkpoint,
      commit,
      journal,
      snapshotFiles: new SnapshotFiles({ disk, queue, commit, deviceReads, space, logger }),
      replayPoints: new ReplayPoints(commit),
      peeker: new FramePeeker(arenas),
      deviceReads,
      blockIndexes: new Map(),
      coldNumbers: new NumberStore(),
      warmIds: new Set(),
      runs: new RunPool(options.region),
      tails: new TailCache(),
      writer: new StreamWriter(arenas, allocator, sync === 'always' && directWrites),
      frameHeader: newFrameHeader(),
      nextBlockEpoch: () => {
        this.#blockCount += 1;
        // Not the boot epoch, because two processes may try the same boot.
        return { boot: superblock.writes, count: this.#blockCount };
      },
      raiseFormat: (version) => this.#boot.raiseFormat(version),
      checkReserve: (segmentId, sizeBytes) =>
        checkReserve(this.#reserve, this, { segmentId, sizeBytes }),
      onWritten: (summary, isSynced) => {
        const isDamaged = this.#damaged.has(summary.segmentId);
        checkpoint.note(isDamaged ? { ...summary, state: 'damaged' } : summary, isSynced);
      },
      onDamage: (id) => this.#onDamage(id),
    };
    this.#prewriter = new Prewriter({
      arenas,
      allocator,
      clock,
      pendingBytes: () => commit.pendingBytes,
      sharedSyncMs: () => commit.sharedSyncMs,
      addTask: (task) => commit.addTask(task),
    });
    this.eraser = new Eraser(options, this.#context, this.#replicas, superblock);
  }

  /** For `openStorage` only. */
  *start(options: OpenStorageOptions, state: CatalogState): Sliced {
    const context = this.#context;
    try {
      const replicas = yield* startStorage({
        options,
        context,
        state,
        catalog: this.#catalog,
        boot: this.#boot,
        journalFile: this.#journalFile,
        prewriter: this.#prewriter,
      });
      for (const replica of replicas) {
        this.#replicas.set(replica.segmentId, replica);
        if (replica.damage) this.#damaged.add(replica.segmentId);
      }
    } catch (error) {
      this.abandon();
      context.arenas.close();
      throw error;
    }
  }

  /** Stops the timers after a failed start. */
  abandon(): void {
    this.eraser.stop();
    this.#context.commit.stop();
    this.#context.checkpoint.stop();
  }

  /** For the embedded store only, which salvages, copies and shrinks its own files. */
  get parts(): StorageContext & { readonly prewriter: Prewriter } {
    return { ...this.#context, prewriter: this.#prewriter };
  }

  get identity(): Superblock {
    return this.#boot.superblock;
  }

  get isRegistered(): boolean {
    return this.#boot.superblock.isRegistered;
  }

  noteRegistered(): void {
    this.#boot.noteRegistered();
  }

  /** As `StorageContext.raiseFormat`. */
  raiseFormat(formatVersion: number): void {
    this.#boot.raiseFormat(formatVersion);
  }

  /** Lets small appends use a journal. */
  enableJournal(settings: JournalSettings): void {
    if (this.#sync === 'always') this.#context.journal.enable(settings);
  }

  get health(): DiskHealth {
    return this.#context.commit.health;
  }

  get problem(): WalrusError | null {
    return this.#context.commit.problem;
  }

  get acceptedBytes(): number {
    return this.#context.commit.acceptedBytes;
  }

  get pendingBytes(): number {
    return this.#context.commit.pendingBytes;
  }

  replicas(): readonly StoredReplica[] {
    return [...this.#replicas.values()].sort((a, b) => a.segmentId - b.segmentId);
  }

  eachReplica(): Iterable<Replica> {
    return this.#replicas.values();
  }

  coolUnused(): Sliced {
    return visitEach(this.#context.warmIds, (id) => this.#replicas.get(id)?.cool());
  }

  noteSealed(isComplete: (replica: Replica) => boolean): Sliced {
    const { checkpoint } = this.#context;
    return visitEach(checkpoint.openIds, (id) => {
      const replica = this.#replicas.get(id);
      if (!replica || !isComplete(replica)) return;
      if (replica.damage || checkpoint.summary(id)?.tail !== replica.tail) return;
      checkpoint.setState(id, 'sealed');
      replica.isSealed = true;
    });
  }

  /** Syncs what an engine without syncs has written so far, and records that in the checkpoint. */
  syncWritten(done: (error: WalrusError | null) => void): void {
    const { arenas, checkpoint } = this.#context;
    const summaries = checkpoint.unsynced();
    arenas.syncAllAsync((error) => {
      if (error === null) for (const summary of summaries) checkpoint.noteSynced(summary);
      done(error);
    });
  }

  replica(segmentId: SegmentId): Replica | undefined {
    return this.#replicas.get(segmentId);
  }

  createReplica(options: CreateReplicaOptions): StoredReplica {
    const { commit } = this.#context;
    // This is only a fence, without which a full disk would hold up a recovery and its readers.
    const isFence = (options.fenceEpoch ?? 0) > 0 && options.producerSnapshot.length === 0;
    if (isFence && commit.health.state === 'HEALTHY' && !this.#isClosed)
      return this.addReplica(options);
    commit.assertWritable(0);
    checkRoomForReplica(options.segmentId, this.#space.freeBytes);
    return this.addReplica(options);
  }

  /** The same without regard to free space, for a replica that helps to free some. */
  addReplica(options: CreateReplicaOptions): StoredReplica {
    const { segmentId, token, baseOffset, fenceEpoch = 0 } = options;
    const { commit, catalog, snapshotFiles } = this.#context;
    assert(!this.#replicas.has(segmentId), `Segment ${segmentId} has a replica here already`);
    assert(/^[0-9a-f]{32}$/.test(token), 'A token is 32 hex digits');
    const producerSnapshot = snapshotFiles.store(options, options.producerSnapshot);
    const record = { segmentId, token, baseOffset, fenceEpoch, producerSnapshot, blocks: [] };
    catalog.append({ kind: 'CREATE', segmentId, replica: record });
    commit.schedule();
    const replica = new StoredReplica(this.#context, new ReplicaLog(this.#context, record));
    this.#replicas.set(segmentId, replica);
    return replica;
  }

  eraseSoon(segmentId: SegmentId): void {
    this.eraser.note(this.#replicas.get(segmentId)?.record.blocks ?? [], true);
  }

  deleteReplica(segmentId: SegmentId): void {
    const replica = this.#replicas.get(segmentId);
    if (!replica) return;
    const { commit, catalog, allocator } = this.#context;
    // Staged bytes would have overwritten older records, which may count as erased already.
    if (replica.log.stagedRuns.length > 0) this.eraseSoon(segmentId);
    this.#replicas.delete(segmentId);
    this.#damaged.delete(segmentId);
    this.#rebuilds.get(segmentId)?.abandon();
    this.#rebuilds.delete(segmentId);
    const blocks = replica.markDeleted();
    if (commit.health.state === 'READ_ONLY') return;
    catalog.append({ kind: 'DELETE', segmentId });
    // The blocks are only free once the deletion is durable. Otherwise, a crash could bring back a
    // replica whose blocks belong to another one.
    commit.afterCommit(() => {
      if (!this.#replicas.has(segmentId)) this.#context.snapshotFiles.remove(segmentId);
      for (const { address, blockClass } of blocks) allocator.free(address, blockClass);
    });
  }

  damaged(): readonly SegmentId[] {
    return [...this.#damaged].sort((a, b) => a - b).map(segmentId);
  }

  onDamage(listener: (segmentId: SegmentId) => void): void {
    this.#damageListener = listener;
  }

  #onDamage(id: number): void {
    this.#damaged.add(id);
    this.#context.checkpoint.setState(id, 'damaged');
    const problem = this.#replicas.get(id)?.damage?.message ?? '';
    this.#logger.log('error', DAMAGE_EVENT, { problem });
    this.#damageListener(segmentId(id));
  }

  beginRebuild(id: SegmentId): Rebuild {
    const replica = this.#replicas.get(id);
    if (!replica) {
      throw new WalrusError('SEGMENT_NOT_FOUND', `Segment ${id} has no replica on this disk`);
    }
    this.#context.commit.assertWritable(0);
    this.#rebuilds.get(id)?.abandon();
    const onPlaced = (): void => {
      this.#damaged.delete(id);
      this.#rebuilds.delete(id);
    };
    const rebuild = new ReplicaRebuild(this.#context, replica, onPlaced);
    this.#rebuilds.set(id, rebuild);
    return rebuild;
  }

  flush(done: (error: WalrusError | null) => void): void {
    this.#context.commit.whenDurable(done);
  }

  flushCatalog(done: (error: WalrusError | null) => void): void {
    this.#context.commit.whenDurable(done, 'catalog');
  }

  /** Forms a group now instead of at the end of the turn, unless one is in flight. */
  commitNow(): void {
    this.#context.commit.commit();
  }

  usage(): StorageUsage {
    return withReserve(usageOf(this.#context, this.#space.freeBytes), this.#reserve);
  }

  holdBack(reserve: SpaceReserve): void {
    this.#reserve = reserve;
  }

  get syncMs(): number | null {
    return this.#context.commit.syncTimes.typicalMs;
  }

  get syncAgeMs(): number {
    return this.#context.commit.syncTimes.ageMs;
  }

  get idleMs(): number {
    return this.#context.commit.syncTimes.idleMs;
  }

  onHealthChange(listener: (health: DiskHealth) => void): void {
    this.#healthListener = listener;
  }

  get deviceReads(): StorageEngine['deviceReads'] {
    return this.#context.deviceReads;
  }

  async close(otherWrites?: Promise<void>): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.eraser.stop();
    this.#prewriter.stop();
    this.#context.deviceReads.stop();
    const context = this.#context;
    const journalFile = this.#journalFile;
    context.journal.end();
    context.checkpoint.stop();
    const flushed = flushPending(context, this.#logger);
    if (flushed) await flushed;
    const marks = context.commit.stop();
    this.#space.stop();
    journalFile.close();
    await this.#queue.close();
    const { eraser } = this;
    finishFiles({ disk: this.#disk, context, boot: this.#boot, journalFile, eraser }, marks);
    await otherWrites;
    this.#lock.release();
  }

  #onHealthChange(health: DiskHealth): void {
    this.eraser.stop();
    this.#prewriter.stop();
    this.#context.checkpoint.stop();
    this.#context.journal.end();
    this.#journalFile.close();
    if (health.state === 'READ_ONLY') {
      this.#logger.log('error', 'The disk is read-only', { problem: health.error.message });
    }
    this.#healthListener(health);
  }
}
