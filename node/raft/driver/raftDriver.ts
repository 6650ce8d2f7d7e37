/**
 * The Raft server: the pure core with a log, a timer, messages and a state machine.
 *
 * It sends nothing until its owner, which has asked the peers, calls `admit` (ADR 0011, 0121). It
 * also decides about the boots of peers.
 *
 * Events are handled one after the other. Each output is acted on in the order of events.ts before
 * the next event. Group commit: there is one write for all waiting proposals, and one sync at a
 * time. What arrives during a sync forms the next batch, and followers get the entries while the
 * leader's own sync runs. A failed write or sync and damage are final: `onFatal` is called, and
 * nothing is sent any more.
 *
 * No write blocks (log/orderedWrites.ts). After a new term or vote, an admission or an installed
 * snapshot, the core continues at once, but its messages wait until that is durable.
 */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError, type WalrusError } from '../../../base/errors.ts';
import { BackgroundSync } from '../../../base/system/backgroundSync.ts';
import { logIndex } from '../../../base/units.ts';
import type { LogIndex, Term } from '../../../base/units.ts';
import type { Entry } from '../entry.ts';
import type { RaftEvent, RaftOutput } from '../events.ts';
import type { SnapshotInfo } from '../snapshotInfo.ts';
import { OrderedWrites } from '../log/orderedWrites.ts';
import type { RaftLog } from '../log/raftLog.ts';
import { latestConfiguration, newRaft } from '../raft.ts';
import type { Raft } from '../raft.ts';
import { judgeBoot } from '../boot/boot.ts';
import type { Boot, OwnBoot } from '../boot/boot.ts';
import type { BootTable } from '../boot/bootTable.ts';
import { snapshotsInUse } from '../snapshot.ts';
import { step } from '../step.ts';
import type {
  IndexedConfiguration,
  MembershipChange,
  RaftNode,
  RaftStatus,
  ServerId,
} from '../types.ts';
import { NEEDS_SPACE, errorOf, notLeader, outOfSpace } from './failures.ts';
import { overloaded, shuttingDown, transferTimedOut } from './failures.ts';
import { beginBoot, openLog, restoreState } from './openLog.ts';
import { DEFAULT_DRIVER_SETTINGS } from './options.ts';
import type { RaftDriverOptions, RaftDriverSettings } from './options.ts';
import { PendingProposals, awaitersOf } from './pendingProposals.ts';
import type { Waiter } from './pendingProposals.ts';
import { PeerMessages } from './peerMessages.ts';
import { PendingReads } from './pendingReads.ts';
import { SnapshotKeeper } from './snapshotKeeper.ts';
import { SpareVoters } from './spareVoters.ts';
import { statusOf } from './status.ts';
import { Ticker } from './ticker.ts';
import type { Caller, TransferWaiter } from './waiters.ts';

/** Once the disk has taken this long, no more callers of `whenDurable` wait for it. */
const DISK_WAIT_MS_MAX = 5000;

export class RaftDriver implements RaftNode {
  /** After `stop`, resolves once the files no longer change. */
  closed = Promise.resolve();
  readonly #options: RaftDriverOptions;
  readonly #writes: OrderedWrites;
  readonly #settings: RaftDriverSettings;
  readonly #boots: BootTable;
  readonly #log: RaftLog;
  readonly #raft: Raft;
  readonly #peers: PeerMessages;
  readonly #proposals = new PendingProposals();
  readonly #reads: PendingReads;
  readonly #snapshots: SnapshotKeeper;
  readonly #spares: SpareVoters;
  readonly #ticker: Ticker;
  readonly #proofSync: BackgroundSync | null;
  readonly #listeners: ((status: RaftStatus) => void)[] = [];
  readonly #events: { readonly event: RaftEvent; readonly caller?: Caller | undefined }[] = [];
  #isPumping = false;
  #isStopped = false;
  #isFlushScheduled = false;
  #hasChanged = false;
  #transfer: TransferWaiter | null = null;
  /** The newest write to the log, and whether a sync is in progress. */
  #writtenId = 0;
  #persistedId = 0;
  #isSyncing = false;

  /**
   * Opens the log, begins a boot and starts the server. It promises nothing before `admit`.
   * @throws {WalrusError} DISK_REFUSED, CORRUPT_SEGMENT, UNSUPPORTED_VERSION, DISK_FULL,
   *   DISK_FAILED.
   */
  constructor(options: RaftDriverOptions) {
    this.#options = options;
    const settings = { ...DEFAULT_DRIVER_SETTINGS, ...options.settings };
    this.#settings = settings;
    const { disk, directory, clock, random, id } = options;
    const writes = new OrderedWrites(disk);
    this.#writes = writes;
    this.#boots = beginBoot(options, writes);
    this.#log = openLog({ disk, directory, writes, segmentBytes: settings.segmentBytes }, options);
    const persisted = restoreState(this.#log, options.stateMachine);
    this.#raft = newRaft({ id, random, persisted, options: options.raftOptions ?? {} });
    const onFailed = (error: WalrusError): void => this.#fail(error);
    writes.useQueue(disk.openQueue(clock), clock, onFailed);
    const { syncedPath } = this.#log;
    this.#proofSync =
      syncedPath === null ? null : new BackgroundSync(disk.open(syncedPath), clock, onFailed);
    const parts = { ...options, raft: this.#raft, log: this.#log, onFailed };
    this.#peers = new PeerMessages({ ...parts, writes });
    this.#reads = new PendingReads(random);
    this.#snapshots = new SnapshotKeeper({
      ...parts,
      settings,
      report: (event) => {
        this.#handle(event);
        writes.whenDone(); // begins to name the snapshot
      },
      onInstalled: (snapshot, adopt) => this.#installed(snapshot, adopt),
    });
    this.#spares = new SpareVoters(clock, () => {
      if (!this.#isStopped) this.#handle({ type: 'SendHeld' });
    });
    this.#ticker = new Ticker({
      clock,
      tickMs: settings.tickMs,
      raft: this.#raft,
      hasReads: () => this.#reads.count > 0,
      tick: () => this.#tick(),
    });
    this.#handle({ type: 'SetAdmitted', isAdmitted: false });
    this.#ticker.plan();
  }

  propose(
    command: Uint8Array,
    term?: Term,
    awaitedBy?: ServerId,
  ): Promise<{ readonly index: LogIndex; readonly result: unknown }> {
    return new Promise((resolve, reject) => {
      const refusal = this.#whyRefused(command, term);
      if (refusal !== null) {
        reject(refusal);
        return;
      }
      const isUrgent = term !== undefined;
      this.#proposals.enqueue({ command, waiter: { resolve, reject }, isUrgent, awaitedBy });
      this.#scheduleFlush();
    });
  }

  /**
   * Accepted commands wait in the queue, which is emptied when the leadership ends. So they are
   * never proposed in a later term.
   */
  #whyRefused(command: Uint8Array, term: Term | undefined): WalrusError | null {
    if (this.#isStopped) return shuttingDown();
    const { role, currentTerm, leaderId } = this.#raft;
    if (role !== 'Leader' || (term ?? currentTerm) !== currentTerm) return notLeader(leaderId);
    return this.#proposals.checkLimits(command, term !== undefined, this.#settings);
  }

  readBarrier(mayWaitMs = 0): Promise<LogIndex> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped) reject(shuttingDown());
      else if (this.#reads.count >= this.#settings.readsMax)
        reject(overloaded('read: too many reads are waiting'));
      else {
        this.#reads.gather({ resolve, reject });
        if (mayWaitMs === 0 || this.untilHeartbeatMs > mayWaitMs) this.#scheduleFlush();
      }
    });
  }

  get untilHeartbeatMs(): number {
    return this.#ticker.untilHeartbeatMs;
  }

  changeMembership(change: MembershipChange): Promise<LogIndex> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped) {
        reject(shuttingDown());
        return;
      }
      const waiter: Waiter = { resolve: ({ index }) => resolve(index), reject };
      const look = ({ proposed, rejected }: RaftOutput): void => {
        if (proposed === null) reject(errorOf(rejected));
        else this.#proposals.appended(proposed.firstIndex, proposed.term, waiter);
      };
      this.#handle({ type: 'ProposeMembership', change }, { look, reject });
    });
  }

  transferLeadership(to: ServerId): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped) {
        reject(shuttingDown());
        return;
      }
      const look = ({ rejected }: RaftOutput): void => {
        if (rejected !== null) reject(errorOf(rejected));
        else this.#transfer = { resolve, reject };
      };
      this.#handle({ type: 'TransferLeadership', to }, { look, reject });
    });
  }

  receive(from: ServerId, bytes: Uint8Array): void {
    if (this.#isStopped) return;
    this.#ticker.catchUp();
    if (this.#hasFailed()) return;
    // A call from within `send` has to wait, and the bytes are only valid during the call.
    const message = this.#peers.decode(from, this.#isPumping ? bytes.slice() : bytes);
    if (message !== null) this.#handle({ type: 'Receive', from, message });
    this.#ticker.afterMessage();
  }

  /** The connection to a server is lost. Messages that were in flight to it are sent again. */
  peerUnreachable(id: ServerId): void {
    if (!this.#isStopped) this.#handle({ type: 'PeerUnreachable', id });
  }

  /** The boot of this process, for peers to confirm. */
  get boot(): OwnBoot {
    return this.#boots.own;
  }

  /**
   * From now on, this server may make promises: votes, acknowledgements, leadership. This is first
   * recorded durably. A repeat does nothing.
   */
  admit(): void {
    if (this.#isStopped || this.#raft.isAdmitted) return;
    this.#boots.noteAdmitted();
    this.#peers.barrier();
    this.#handle({ type: 'SetAdmitted', isAdmitted: true });
    const { voters } = latestConfiguration(this.#raft).configuration;
    // No other server can lead, so there is no need to wait for a timeout.
    if (voters.length === 1 && voters[0]?.id === this.#raft.id) this.#handle({ type: 'Campaign' });
  }

  /**
   * Confirms a boot of another server, which may learn of that after `whenDurable`. This server
   * need not be admitted itself: otherwise, a cluster that was switched off could not start again.
   * @returns null, or the boot that was confirmed instead, in which case the new one is refused.
   * @throws {WalrusError} SHUTTING_DOWN
   */
  confirmBoot(id: ServerId, asked: Boot): Boot | null {
    const heard = this.#boots.heard(id);
    const verdict = judgeBoot(heard, asked);
    if (verdict === 'New') this.#orFail(() => this.#boots.hear(id, asked));
    if (this.#hasFailed()) throw shuttingDown();
    return verdict === 'Refused' ? assertDefined(heard, 'A refusal has its reason') : null;
  }

  /**
   * Resolves once all confirmations so far are durable; never if the server stops before.
   * @throws {WalrusError} OVERLOADED
   */
  whenDurable(): Promise<void> {
    if (this.syncAgeMs > DISK_WAIT_MS_MAX) throw overloaded('confirm a start: the disk hangs');
    return new Promise((resolve) => this.#writes.whenDone(resolve));
  }

  heardAddressOf(id: ServerId): string | null {
    return this.#peers.heardAddressOf(id);
  }

  /** Records the address of a server, which is newer than that in the configuration. */
  learnAddress(id: ServerId, address: string): void {
    this.#peers.learnAddress(id, address);
  }

  /** The newest configuration in the log, which may not be committed. */
  latestConfiguration(): IndexedConfiguration {
    return latestConfiguration(this.#raft);
  }

  get standing(): RaftNode['standing'] {
    return this.#raft;
  }

  get syncAgeMs(): number {
    return this.#writes.ageMs;
  }

  status(): RaftStatus {
    return statusOf(this.#raft);
  }

  onChange(listener: (status: RaftStatus) => void): void {
    this.#listeners.push(listener);
  }

  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#ticker.stop();
    for (const { caller } of this.#events.splice(0)) caller?.reject(shuttingDown());
    this.#proposals.failAll(shuttingDown);
    this.#reads.failAll(shuttingDown());
    this.#transfer?.reject(shuttingDown());
    this.#transfer = null;
    this.#snapshots.stop();
    this.#proofSync?.close();
    this.closed = this.#writes.close();
  }

  #tick(): void {
    // Without space, the tick is dropped, and no heartbeat follows.
    this.#startReads({ waitsForHeartbeat: !this.#log.isOutOfSpace });
    // An election's time runs from when its messages leave, or a slow disk could never win one.
    if (!this.#peers.isHolding)
      this.#handle({ type: 'Tick', graceTicks: this.#options.graceTicks?.() ?? 0 });
    for (const context of this.#reads.tick(this.#options.clock.monotonicMs()))
      this.#handle({ type: 'ReadIndex', context });
    this.#orFail(() => this.#log.prepareSpare());
  }

  /** Handles all proposals and reads of this turn together at its end. */
  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#options.clock.defer(() => {
      this.#isFlushScheduled = false;
      if (this.#isStopped) return;
      this.#startReads({ waitsForHeartbeat: false });
      if (this.#reads.count > 0) this.#ticker.resumeTicking();
      this.#flushProposals();
    });
  }

  #startReads({ waitsForHeartbeat }: { readonly waitsForHeartbeat: boolean }): void {
    const nowMs = this.#options.clock.monotonicMs();
    const context = this.#reads.startGroup(nowMs + this.#settings.readTimeoutMs);
    if (context !== null) this.#handle({ type: 'ReadIndex', context, waitsForHeartbeat });
  }

  /** Proposes the queued commands. During a sync, they wait for the next batch. */
  #flushProposals(): void {
    if (this.#isSyncing || this.#isStopped || this.#proposals.queuedCount === 0) return;
    const batch = this.#proposals.takeBatch(this.#settings.batchBytesMax);
    const commands = batch.map(({ command }) => command);
    const rejectAll = (error: WalrusError): void => {
      for (const { waiter } of batch) waiter.reject(error);
    };
    const look = ({ proposed, rejected }: RaftOutput): void => {
      if (proposed === null) rejectAll(errorOf(rejected));
      else this.#proposals.batchAppended(proposed.firstIndex, proposed.term, batch);
    };
    const awaitedBy = awaitersOf(batch);
    const mayHold = awaitedBy !== undefined && this.#spares.hold();
    this.#handle({ type: 'Propose', commands, awaitedBy, mayHold }, { look, reject: rejectAll });
  }

  /** Handles an event, after those that came before it. */
  #handle(event: RaftEvent, caller?: Caller): void {
    if (this.#log.isOutOfSpace && NEEDS_SPACE.has(event.type)) {
      caller?.reject(outOfSpace());
      return;
    }
    this.#events.push({ event, caller });
    this.#pump();
  }

  #pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    for (let next = this.#events.shift(); next !== undefined; next = this.#events.shift()) {
      const output = step(this.#raft, next.event);
      next.caller?.look(output);
      this.#orFail(() => this.#act(output));
    }
    this.#isPumping = false;
    this.#notify();
  }

  /** Runs code that uses the disk or the state machine. A failure ends the server. */
  #orFail(act: () => void): void {
    if (this.#isStopped) return;
    try {
      act();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#fail(error);
    }
  }

  /** Whether a call in between has stopped this server. */
  #hasFailed(): boolean {
    return this.#isStopped;
  }

  #fail(error: WalrusError): void {
    if (this.#isStopped) return;
    this.#options.logger.log('error', 'Raft stops: its disk has failed', { error: error.message });
    this.stop();
    this.#options.onFatal(error);
  }

  #notify(): void {
    if (!this.#hasChanged || this.#isStopped) return;
    this.#hasChanged = false;
    if (this.#listeners.length === 0) return;
    const status = this.status();
    for (const listener of this.#listeners) listener(status);
  }

  /** Acts on an output; the order matters (events.ts). */
  #act(output: RaftOutput): void {
    if (output.hardState !== null) {
      this.#log.saveHardState(output.hardState);
      this.#peers.barrier();
    }
    for (const { prevIndex, entries, writeId } of output.writes) {
      this.#log.append(prevIndex, entries);
      this.#writtenId = writeId;
    }
    this.#startSync();
    if (output.snapshotChunk !== null) this.#snapshots.keepChunk(output.snapshotChunk);
    if (output.installSnapshot !== null) this.#snapshots.install(output.installSnapshot);
    if (output.compactTo !== null) this.#compact(output.compactTo);
    for (const envelope of output.messages) this.#peers.send(envelope);
    if (output.committed !== null) this.#apply(output.committed.from, output.committed.to);
    for (const { context, index } of output.readStates) this.#reads.answered(context, index);
    if (output.readStates.length > 0) this.#reads.applied(this.#raft.lastApplied);
    this.#followRole(output);
  }

  #startSync(): void {
    if (this.#isSyncing || this.#writtenId === this.#persistedId) return;
    this.#isSyncing = true;
    const writeId = this.#writtenId;
    this.#log.sync();
    this.#log.mark();
    this.#writes.whenDone(() => {
      this.#isSyncing = false;
      this.#proofSync?.request();
      this.#persistedId = writeId;
      this.#handle({ type: 'Persisted', writeId });
      this.#orFail(() => {
        this.#startSync();
        this.#flushProposals();
      });
    });
  }

  #apply(from: LogIndex, to: LogIndex): void {
    let index = from;
    for (const entry of this.#log.entries(from, to)) {
      this.#snapshots.applied(entry.payload.length);
      this.#proposals.applied(index, entry.term, this.#applyOne(index, entry));
      index = logIndex(index + 1);
    }
    this.#hasChanged = true;
    this.#events.push({ event: { type: 'Applied', index: to } });
    this.#reads.applied(to);
    this.#snapshots.takeIfDue(to);
  }

  #applyOne(index: LogIndex, entry: Entry): unknown {
    return entry.type === 'Command'
      ? this.#options.stateMachine.apply(index, entry.payload)
      : undefined;
  }

  /** Whatever the listeners of the new state ask for is handled after the snapshot's event. */
  #installed(snapshot: SnapshotInfo, adopt: () => void): void {
    this.#hasChanged = true;
    this.#peers.barrier();
    this.#events.push({ event: { type: 'SnapshotPersisted', snapshot } });
    adopt();
    this.#pump();
  }

  #compact(index: LogIndex): void {
    this.#log.compactTo(index, snapshotsInUse(this.#raft));
    this.#writes.whenDone();
  }

  #followRole({ roleChange, transferAborted }: RaftOutput): void {
    if (transferAborted) {
      this.#transfer?.reject(transferTimedOut());
      this.#transfer = null;
    }
    if (roleChange === null) return;
    this.#ticker.plan();
    this.#hasChanged = true;
    const { role, leaderId, currentTerm } = roleChange;
    this.#options.logger.log('info', 'Raft role', { role, leader: leaderId, term: currentTerm });
    // Ask again at the next tick for reads that have waited for a leader.
    if (role === 'Leader') return;
    this.#proposals.failAll(() => notLeader(this.#raft.leaderId));
    this.#transfer?.resolve();
    this.#transfer = null;
  }
}
