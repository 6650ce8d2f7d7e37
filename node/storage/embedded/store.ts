/**
 * The engine without a cluster: topics by name on one disk, with one copy each, for programs that
 * need a durable log, and for benchmarks. docs/embedded.md is the manual.
 *
 * Records that are pushed in one turn of the event loop share one record batch per topic, and all
 * of them share one group commit and one promise.
 */
import { STRING, checkArgument } from '../../../base/arguments.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Disk } from '../../../base/system/disk.ts';
import { isWalrusError, WalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { Random } from '../../../base/system/random.ts';
import { MIB, nodeId } from '../../../base/units.ts';
import { openStorage, type Engine } from '../engine.ts';
import { formatDisk, readDiskIdentity } from '../formatDisk.ts';
import { EMBEDDED_CLUSTER_ID } from '../geometry.ts';
import { PENDING_BYTES_MAX } from '../groupCommit.ts';
import { checkName } from './arguments.ts';
import { Directory, type TopicEntry } from './directory.ts';
import { EmbeddedTopic } from './topic.ts';
import type { Sealable, TopicHost } from './topicHost.ts';
import { TopicLog } from './topicLog.ts';
import { UnseenErrors } from './unseenErrors.ts';

/** Without syncs, waiting records are written as soon as they have this size. */
const UNSYNCED_BYTES_MAX = 2 * MIB;
/**
 * What a node may have in its directory before it is formatted, or after losing its superblocks.
 */
const NODE_FILES = ['raft/boots', 'cluster-creator', 'cluster-awaited', 'cluster-restoring'];

export interface OpenEmbeddedOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** For retention by age, whose timers should not keep the process alive. Default: `clock`. */
  readonly idleClock?: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  /**
   * 'none' resolves when the records are written, without waiting for a sync, so a power cut may
   * lose them.
   */
  readonly sync?: 'always' | 'none';
}

/**
 * Opens the store of a data directory; formats the directory when it is empty.
 * @throws {WalrusError} DATA_DIR_LOCKED, WRONG_DATA_DIR, UNSUPPORTED_VERSION, DISK_FAILED
 */
export function openEmbedded(options: OpenEmbeddedOptions): EmbeddedStore {
  const { disk, random } = options;
  const identity = readDiskIdentity(disk);
  const isOfCluster = identity !== null && identity.clusterId !== EMBEDDED_CLUSTER_ID;
  if (isOfCluster || (!identity && NODE_FILES.some((path) => disk.exists(path)))) {
    const message =
      'Cannot open the store: this is the data directory of a Walrus node, and was left ' +
      'unchanged; give the store a directory of its own';
    throw new WalrusError('WRONG_DATA_DIR', message);
  }
  if (!identity) formatDisk({ disk, random, clusterId: EMBEDDED_CLUSTER_ID, nodeId: nodeId(1) });
  const engine = openStorage({
    ...options,
    isDiskShared: true,
    expected: { clusterId: EMBEDDED_CLUSTER_ID },
  });
  engine.noteRegistered(); // there is no metadata that could refuse it
  return new EmbeddedStore(options, engine);
}

/** Callers that wait for a group. */
interface Waiting {
  readonly promise: Promise<void>;
  readonly settle: (error: WalrusError | null) => void;
  /** Whether a caller has the promise. A turn of `push()` calls has none. */
  isHandedOut: boolean;
  /** Whether `flushed()` has returned it, so that it also answers for earlier turns. */
  coversEarlier: boolean;
  /** Set once an append of this turn has found no space. */
  noSpace: WalrusError | null;
  /** The topics that have changed in it. */
  readonly logs: Set<TopicLog>;
}

/** All topics of one data directory. */
export class EmbeddedStore {
  readonly engine: Engine;
  readonly #clock: Clock;
  readonly #isUnsynced: boolean;
  readonly #topics = new Map<string, { topic: EmbeddedTopic; log: TopicLog }>();
  readonly #host: TopicHost;
  /** The batches of this turn. */
  readonly #open = new Set<Sealable>();
  #openBytes = 0;
  /** Callers that wait for the present turn, and for earlier ones. */
  #waiting: Waiting | null = null;
  readonly #inFlight = new Set<Waiting>();
  #sealError: WalrusError | null = null;
  readonly #unseen = new UnseenErrors();
  #isListAdmitted = false;
  #closing: Promise<void> | null = null;

  /** For `openEmbedded` only. */
  constructor(options: OpenEmbeddedOptions, engine: Engine) {
    this.engine = engine;
    this.#clock = options.clock;
    this.#isUnsynced = options.sync === 'none';
    this.#host = {
      directory: new Directory(engine),
      idleClock: options.idleClock ?? options.clock,
      isSynced: !this.#isUnsynced,
      nextTurn: () => new Promise((resolve) => options.clock.defer(resolve)),
      checkHealthy: () => this.#checkHealthy(),
      admit: (bytes) => this.#admit(bytes),
      admitList: (bytes, accept) => this.#admitList(bytes, accept),
      reserve: (log, batch, batchBytes) => this.#reserve(log, batch, batchBytes),
      addOpenBytes: (bytes) => void (this.#openBytes += bytes),
      failTurn: (error) => void (this.#sealError = error),
      change: (log) => void this.#change(log),
      reject: (error) => this.#reject(error),
      flushed: () => this.#handOut().promise,
      changed: () => (engine.problem ? this.#catalogFlushed() : this.#handOut().promise),
      wallMs: () => Math.floor(options.clock.wallMs()),
    };
    for (const entry of this.#host.directory.topics.values()) this.#add(entry);
    engine.onHealthChange(() => this.#topics.forEach(({ log }) => log.wake()));
    engine.commitNow(); // what the recovery has dropped is gone before a new record takes its offset
  }

  #add(entry: TopicEntry): EmbeddedTopic {
    const log = new TopicLog(this.#host, entry);
    const topic = new EmbeddedTopic(this.#host, log);
    this.#topics.set(log.name, { topic, log });
    return topic;
  }

  /** The names of all topics, sorted. */
  topicNames(): string[] {
    return [...this.#topics.keys()].sort();
  }

  /**
   * Returns the topic with this name, and creates it if it does not exist.
   * @throws {WalrusError} INVALID_CONFIG, INVALID_TOPIC_NAME, DISK_FULL, DISK_FAILED, SHUTTING_DOWN
   */
  topic(name: string): EmbeddedTopic {
    const found = this.#topics.get(name);
    if (found) return found.topic;
    checkName('topic', name, 'INVALID_TOPIC_NAME');
    if (this.#closing) throw closedError();
    return this.#add(this.#host.directory.createTopic(name));
  }

  /**
   * Removes a topic with all its records and cursors. This is durable with the next group, and only
   * then is its space free.
   */
  deleteTopic(name: string): void {
    checkArgument('The name of a topic', name, STRING);
    const found = this.#topics.get(name);
    if (!found) return;
    found.log.checkUsable();
    this.#topics.delete(name);
    found.log.end(new WalrusError('TOPIC_NOT_FOUND', `The topic "${name}" has been deleted`));
    found.topic.sealNow();
    this.#host.directory.deleteTopic(found.log.entry);
  }

  /**
   * One promise for everything that was accepted in this turn and before. It resolves when all of
   * it is durable. It rejects if a part could not be stored, and once after an append whose
   * rejection nobody has handled.
   */
  flushed(): Promise<void> {
    const waiting = this.#handOut();
    waiting.coversEarlier = true;
    return waiting.promise;
  }

  #catalogFlushed(): Promise<void> {
    this.#endTurn();
    const waiting = { ...newWaiting(), isHandedOut: true };
    this.#inFlight.add(waiting);
    this.engine.flushCatalog((error) => this.#settle(waiting, error));
    return waiting.promise;
  }

  #handOut(): Waiting {
    const waiting = this.#waiting ?? this.#beginTurn();
    waiting.isHandedOut = true;
    return waiting;
  }

  /**
   * Flushes pending records, closes the files and releases the lock. If records could not be stored
   * and no other promise says so, this one rejects. The store is closed all the same.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    if (this.#waiting) this.#endTurn();
    const closed = closedError();
    for (const { log } of this.#topics.values()) log.end(closed);
    await this.engine.close();
    const error =
      this.engine.problem ??
      new WalrusError('SHUTTING_DOWN', 'The store was closed before this was durable');
    for (const waiting of this.#inFlight) this.#settle(waiting, error);
    const unseen = this.#unseen.take();
    if (unseen) throw unseen;
  }

  #settle(waiting: Waiting, error: WalrusError | null): void {
    this.#inFlight.delete(waiting);
    if (!error) for (const log of waiting.logs) log.onDurable();
    this.#host.directory.writeNotes();
    if (error && !waiting.isHandedOut) this.#unseen.add(error);
    const earlier = waiting.coversEarlier ? this.#unseen.take() : null;
    waiting.settle(error ?? earlier);
  }

  /** Not part of `flushed()`, because a closure in there would cost a context for each append. */
  #beginTurn(): Waiting {
    const waiting = newWaiting();
    if (this.#closing) {
      waiting.settle(closedError());
      return waiting;
    }
    this.#waiting = waiting;
    this.#clock.defer(() => {
      if (this.#waiting === waiting) this.#endTurn();
    });
    return waiting;
  }

  /** Ends the turn: passes the records of the open batches to the engine as one group. */
  #endTurn(): void {
    const waiting = this.#waiting;
    if (!waiting) return;
    this.#waiting = null;
    for (const batch of this.#open) batch.seal();
    this.#open.clear();
    for (const log of waiting.logs) if (!log.ended) log.retain();
    this.#host.directory.writeNotes();
    const sealError = this.#sealError;
    this.#sealError = null;
    this.#inFlight.add(waiting);
    this.engine.flush((error) => this.#settle(waiting, error ?? sealError));
    this.engine.commitNow();
  }

  #change(log: TopicLog): Waiting {
    log.checkUsable();
    this.#checkHealthy();
    const turn = this.#waiting ?? this.#beginTurn();
    turn.logs.add(log);
    return turn;
  }

  #checkHealthy(): void {
    const { health } = this.engine;
    if (health.state === 'READ_ONLY') throw health.error;
  }

  /** A smaller record might still fit, but its caller has not yet learnt of the gap before it. */
  #reserve(log: TopicLog, batch: Sealable, batchBytes: number): number {
    const turn = this.#change(log);
    this.#open.add(batch);
    if (turn.noSpace) throw turn.noSpace;
    try {
      return log.reserve(batchBytes);
    } catch (error) {
      if (isWalrusError(error, 'DISK_FULL')) turn.noSpace = error;
      throw error;
    }
  }

  /** Rejects after this turn, or a loop that retries would never let the event loop run. */
  #reject(error: WalrusError): Promise<never> {
    return this.#unseen.reject(error, (reject) => this.#clock.defer(reject));
  }

  #admitList(bytes: number, accept: () => void): void {
    this.#admit(this.#isUnsynced ? 0 : bytes); // without syncs, it is written as it is accepted
    this.#isListAdmitted = true;
    try {
      accept();
    } finally {
      this.#isListAdmitted = false;
    }
  }

  #admit(bytes: number): void {
    const { engine } = this;
    this.#checkHealthy();
    if (this.#isUnsynced && engine.pendingBytes > UNSYNCED_BYTES_MAX) engine.commitNow();
    if (this.#isListAdmitted) return;
    if (engine.pendingBytes + this.#openBytes + bytes <= PENDING_BYTES_MAX) return;
    const message =
      'Cannot append: too many appends are waiting for the disk; await earlier ones first, or use writeFrom()';
    throw new WalrusError('OVERLOADED', message);
  }
}

function closedError(): WalrusError {
  return new WalrusError('SHUTTING_DOWN', 'The store is closed');
}

function newWaiting(): Waiting {
  let settle: Waiting['settle'] = () => undefined;
  const promise = new Promise<void>((resolve, reject) => {
    settle = (error) => {
      if (error) reject(error);
      else resolve();
    };
  });
  // A caller may ignore the promise: a failed disk also rejects every later one.
  promise.catch(() => undefined);
  return {
    promise,
    settle,
    isHandedOut: false,
    coversEarlier: false,
    noSpace: null,
    logs: new Set(),
  };
}
