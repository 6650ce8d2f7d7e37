/**
 * Opens the storage of a disk and connects its parts. A start has this order: the lock, the
 * superblocks, the new boot epoch (durable before anything else), the catalog, the arenas, the
 * journal, the recovery of every replica, and one sync of everything. Data that is not proven
 * durable is written again before that (docs/adr/0160). So everything that was found is durable
 * before it is reported, even if a sync failed in an earlier process.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import type { Disk, DiskLock } from '../../base/system/disk.ts';
import type { DiskQueue } from '../../base/system/diskQueue.ts';
import { runBlocking } from '../../base/system/operationRunner.ts';
import { isWalrusError, WalrusError } from '../../base/errors.ts';
import { SILENT, type Logger } from '../../base/system/log.ts';
import { segmentId, type SegmentId } from '../../base/units.ts';
import { visitEach, type Sliced } from '../../base/scheduling/sliced.ts';
import { ArenaSet } from './arenaSet.ts';
import { BlockAllocator, claimBlocks } from './blockAllocator.ts';
import { beginBoot, BootedDisk } from './boot.ts';
import { Catalog, type CatalogState } from './catalog.ts';
import { CommitPlan, type CommitTask } from './commitPlan.ts';
import { DAMAGE_EVENT } from './damage.ts';
import type { OpenStorageOptions } from './engineOptions.ts';
import { FreeSpace } from './freeSpace.ts';
import { InlineQueue } from './inlineQueue.ts';
import { FramePeeker } from './framePeeker.ts';
import { BALLAST_BYTES, LOCK_PATH, STORAGE_DIRECTORY } from './geometry.ts';
import { GroupCommit } from './groupCommit.ts';
import { Journal, type JournalSettings } from './journal.ts';
import { JournalFile } from './journalFile.ts';
import { replayJournal } from './journalReplay.ts';
import { Prewriter } from './prewriter.ts';
import { DeviceReads } from './deviceReads.ts';
import { ReplicaRebuild } from './rebuild.ts';
import { openReplica } from './openReplica.ts';
import { StoredReplica } from './replica.ts';
import { ReplicaLog } from './replicaLog.ts';
import type { ReplicaRecord } from './replicaRecord.ts';
import { SnapshotFiles } from './snapshotFiles.ts';
import { NO_RESERVE, checkReserve, withReserve } from './spaceReserve.ts';
import type { StorageContext } from './storageContext.ts';
import { StreamWriter } from './streamWriter.ts';
import type { Superblock } from './superblock.ts';
import type {
  CreateReplicaOptions,
  DiskHealth,
  Rebuild,
  Replica,
  StorageEngine,
  StorageUsage,
  SpaceReserve,
} from './types.ts';
import { TailCache } from './tailCache.ts';
import { RunPool } from './writeRun.ts';
import { NumberStore } from './numberStore.ts';

/**
 * A new replica is refused if less than this is left of the ballast, which fences and deletions may
 * still use.
 */
const CREATE_FREE_BYTES_MIN = BALLAST_BYTES / 2;
/** How old the figures of free space get before a queue that is not inline measures again. */
const SPACE_AGE_MS_MAX = 100;

/**
 * Opens a formatted disk, recovers it and begins a boot: a new one when the last one is known to be
 * registered.
 * @throws {WalrusError} DATA_DIR_LOCKED, WRONG_DATA_DIR, UNSUPPORTED_VERSION, DISK_FAILED
 */
export function openStorage(options: OpenStorageOptions): Engine {
  const { disk, clock, queue = new InlineQueue(disk, clock) } = options;
  let lock: DiskLock | undefined;
  try {
    lock = disk.lock(LOCK_PATH);
    return new Engine(options, beginBoot(options), lock, queue);
  } catch (error) {
    void queue.close();
    lock?.release();
    throw error;
  }
}

/** The storage engine of one disk. */
export class Engine implements StorageEngine {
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
  constructor(
    options: OpenStorageOptions,
    superblock: Superblock,
    lock: DiskLock,
    queue: DiskQueue,
  ) {
    const { disk, clock, logger = SILENT, sync = 'always', directWrites = false } = options;
    const onFailure = (error: unknown): void => commit.fail(error);
    this.#boot = new BootedDisk(disk, superblock, onFailure);
    this.#sync = sync;
    this.#disk = disk;
    this.#lock = lock;
    this.#logger = logger;
    const { catalog, state } = Catalog.open(disk);
    this.#catalog = catalog;
    this.#queue = queue;
    const ageMsMax = queue instanceof InlineQueue || options.sharedDisk ? 0 : SPACE_AGE_MS_MAX;
    const space = new FreeSpace({ queue, clock, ageMsMax, onFailure });
    this.#space = space;
    const arenas = new ArenaSet(disk, space, options.sharedDisk);
    const allocator = new BlockAllocator(arenas, claimBlocks(arenas, state));
    const replicaRecords = (): Iterable<ReplicaRecord> => this.#records();
    this.#journalFile = new JournalFile({
      ...options,
      queue,
      onFailure,
      spareBytes: () => arenas.spareBytes(),
      setHasJournal: (hasJournal) => this.#boot.setHasJournal(hasJournal),
    });
    const journal = new Journal(this.#journalFile, clock);
    const commit = new GroupCommit({ queue, catalog, journal, clock, sync, replicaRecords });
    commit.onHealthChange = (health) => this.#onHealthChange(health);
    const epoch = { boot: 0, count: 0 };
    const deviceReads = new DeviceReads(disk, arenas, clock, commit.syncTimes);
    this.#context = {
      arenas,
      allocator,
      catalog,
      commit,
      journal,
      snapshotFiles: new SnapshotFiles({ disk, queue, commit, deviceReads, space, logger }),
      peeker: new FramePeeker(arenas),
      deviceReads,
      blockIndexes: new Map(),
      coldNumbers: new NumberStore(),
      warmIds: new Set(),
      runs: new RunPool(),
      tails: new TailCache(),
      writer: new StreamWriter(arenas, allocator, sync === 'always' && directWrites),
      frameHeader: { epoch, position: 0, syncedPlace: 0, digestHigh: 0, digestLow: 0 },
      nextBlockEpoch: () => {
        this.#blockCount += 1;
        // Not the boot epoch, because two processes may try the same boot.
        return { boot: superblock.writes, count: this.#blockCount };
      },
      raiseFormat: (version) => this.#boot.raiseFormat(version),
      checkReserve: (segmentId, sizeBytes) =>
        checkReserve(this.#reserve, this, { segmentId, sizeBytes }),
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
    this.#recoverAll(options, state);
  }

  #recoverAll(options: OpenStorageOptions, state: CatalogState): void {
    const { arenas } = this.#context;
    try {
      if (this.#boot.hasJournal) replayJournal({ ...options, arenas, state });
      // The recovery may cut off bytes that a second replay would bring back.
      this.#journalFile.remove();
      const provenTails = options.provenTails?.(state);
      for (const id of [...state.keys()].sort((a, b) => a - b)) {
        const record = assertDefined(state.get(id), 'A key has a value');
        const known = { isSynced: this.#sync === 'always', provenTail: provenTails?.get(id) ?? 0 };
        const replica = openReplica(this.#context, record, known, this.#logger);
        this.#replicas.set(id, replica);
        if (replica.damage) this.#damaged.add(id);
      }
      this.#context.snapshotFiles.recover(state);
      if (options.sharedDisk) this.#catalog.keepSpare(this.#disk);
      this.#finishStart();
    } catch (error) {
      this.#context.commit.stop(); // its timers must not outlive a failed start
      throw error;
    }
  }

  /** Makes durable what the recovery has found and changed. */
  #finishStart(): void {
    const { arenas, allocator, commit, peeker } = this.#context;
    const isSynced = this.#sync === 'always';
    const catalog = this.#catalog;
    if (isSynced && arenas.allocatedBytes === 0) {
      try {
        arenas.measureAll();
        this.#prewriter.prepareFresh();
      } catch (error) {
        if (!isWalrusError(error, 'DISK_FULL')) throw error;
        this.#logger.log('warn', 'The disk is full', { problem: error.message });
      }
    }
    arenas.syncAll();
    const plan = new CommitPlan();
    catalog.plan(plan);
    for (const path of plan.syncPaths) plan.operations.push({ kind: 'sync', path });
    runBlocking(this.#disk, plan.operations);
    catalog.onCommitted(true);
    // An earlier process may have ended before the names that it created were durable.
    this.#disk.syncDirectory(STORAGE_DIRECTORY);
    arenas.measureAll();
    peeker.isStarting = false;
    const addTask = (task: CommitTask): void => commit.addTask(task);
    arenas.addTask = addTask;
    this.#boot.addTask = addTask;
    if (isSynced) allocator.onChunkTaken = () => this.#prewriter.wake();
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

  /** Lets small appends use a journal, which releases up to 0.3.0 cannot read. */
  enableJournal(settings: JournalSettings): void {
    if (this.#sync === 'always') this.#context.journal.enable(settings);
  }

  get health(): DiskHealth {
    return this.#context.commit.health;
  }

  get problem(): WalrusError | null {
    return this.#context.commit.problem;
  }

  get pendingBytes(): number {
    return this.#context.commit.pendingBytes;
  }

  replicas(): readonly StoredReplica[] {
    return [...this.#replicas.keys()]
      .sort((a, b) => a - b)
      .map((id) => assertDefined(this.#replicas.get(id), 'A key has a value'));
  }

  eachReplica(): Iterable<Replica> {
    return this.#replicas.values();
  }

  coolUnused(): Sliced {
    return visitEach(this.#context.warmIds, (id) => this.#replicas.get(id)?.cool());
  }

  replica(segmentId: SegmentId): Replica | undefined {
    return this.#replicas.get(segmentId);
  }

  createReplica(options: CreateReplicaOptions): StoredReplica {
    const { segmentId } = options;
    this.#context.commit.assertWritable(0);
    const { freeBytes } = this.#space;
    if (freeBytes < CREATE_FREE_BYTES_MIN) {
      const message =
        `Cannot create segment ${segmentId}: the disk is full ` +
        `(needs ${CREATE_FREE_BYTES_MIN} bytes, ${freeBytes} free)`;
      throw new WalrusError('DISK_FULL', message);
    }
    return this.addReplica(options);
  }

  /** The same without regard to free space, for a replica that helps to free some. */
  addReplica(options: CreateReplicaOptions): StoredReplica {
    const { segmentId, producerSnapshot } = options;
    const { commit, catalog } = this.#context;
    assert(!this.#replicas.has(segmentId), `Segment ${segmentId} has a replica here already`);
    assert(/^[0-9a-f]{32}$/.test(options.token), 'A token is 32 hex digits');
    const record: ReplicaRecord = {
      segmentId,
      token: options.token,
      baseOffset: options.baseOffset,
      producerSnapshot: this.#context.snapshotFiles.store(options, producerSnapshot),
      fenceEpoch: options.fenceEpoch ?? 0,
      blocks: [],
    };
    catalog.append({ kind: 'CREATE', segmentId, replica: record });
    commit.schedule();
    const replica = new StoredReplica(this.#context, new ReplicaLog(this.#context, record));
    this.#replicas.set(segmentId, replica);
    return replica;
  }

  deleteReplica(segmentId: SegmentId): void {
    const replica = this.#replicas.get(segmentId);
    if (!replica) return;
    const { commit, catalog, allocator } = this.#context;
    this.#replicas.delete(segmentId);
    this.#damaged.delete(segmentId);
    this.#rebuilds.get(segmentId)?.abandon();
    this.#rebuilds.delete(segmentId);
    replica.markDeleted();
    commit.dismiss(replica.log);
    if (commit.health.state === 'READ_ONLY') return;
    catalog.append({ kind: 'DELETE', segmentId });
    const blocks = replica.log.record.blocks.splice(0); // so that no late mark is written into them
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
    const { allocator, arenas } = this.#context;
    const diskFreeBytes = this.#space.freeBytes;
    const freeBytes = Math.max(0, diskFreeBytes - BALLAST_BYTES);
    const growthBytes = Math.max(0, freeBytes - arenas.promisedBytes);
    const usage = {
      usedBytes: allocator.usedBytes,
      allocatedBytes: arenas.allocatedBytes,
      freeBytes,
      // Others have filled the disk: what is left is for the metadata.
      roomBytes: diskFreeBytes < CREATE_FREE_BYTES_MIN ? 0 : allocator.freeBytes + growthBytes,
    };
    return withReserve(usage, this.#reserve);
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
    this.#prewriter.stop();
    this.#context.deviceReads.stop();
    const { commit, arenas, journal } = this.#context;
    journal.end();
    if (commit.isFull) {
      this.#logger.log('error', 'Not everything was flushed', { problem: 'the disk is full' });
    } else if (commit.health.state === 'HEALTHY') {
      const error = await new Promise<WalrusError | null>((done) => {
        commit.onFull = done; // there may never be enough space
        commit.whenDurable(done);
      });
      if (error)
        this.#logger.log('error', 'Not everything was flushed', { problem: error.message });
    }
    const marks = commit.stop();
    this.#space.stop();
    this.#journalFile.close();
    await this.#queue.close();
    arenas.close();
    this.#boot.addTask = null;
    try {
      runBlocking(this.#disk, marks.operations);
      if (commit.problem === null && journal.isSettled) this.#journalFile.remove();
    } catch (error) {
      commit.fail(error); // the next start removes it
    }
    await otherWrites;
    this.#lock.release();
  }

  *#records(): Iterable<ReplicaRecord> {
    for (const replica of this.#replicas.values()) yield replica.record;
  }

  #onHealthChange(health: DiskHealth): void {
    this.#prewriter.stop();
    this.#context.journal.end();
    this.#journalFile.close();
    if (health.state === 'READ_ONLY') {
      this.#logger.log('error', 'The disk is read-only', { problem: health.error.message });
    }
    this.#healthListener(health);
  }
}
