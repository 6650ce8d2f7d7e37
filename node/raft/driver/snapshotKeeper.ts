/**
 * The snapshots of one server: when to take one, and how an arriving one becomes the server's
 * state.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Clock } from '../../../base/clock.ts';
import { concatBytes } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';
import { isWalrusError, messageOf } from '../../../base/errors.ts';
import type { WalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/log.ts';
import { between } from '../../../base/random.ts';
import type { Random } from '../../../base/random.ts';
import { MIB } from '../../../base/units.ts';
import type { LogIndex } from '../../../base/units.ts';
import type { RaftEvent, SnapshotChunk } from '../events.ts';
import type { RaftLog } from '../log/raftLog.ts';
import { configurationAt } from '../raft.ts';
import type { SnapshotWriter } from '../log/snapshotWriter.ts';
import type { Raft } from '../raft.ts';
import type { SnapshotInfo } from '../snapshotInfo.ts';
import type { StateMachine } from '../types.ts';
import type { RaftDriverSettings } from './options.ts';

/**
 * A snapshot is due after its threshold, or up to half as much later. The delay is drawn in this
 * many steps.
 */
const PART_COUNT = 1024;
/** A larger snapshot also waits until the log has about as many bytes, so it costs at most that. */
const CHEAP_BYTES = MIB;

export interface SnapshotKeeperOptions {
  readonly raft: Raft;
  readonly log: RaftLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly stateMachine: StateMachine;
  readonly logger: Logger;
  readonly settings: RaftDriverSettings;
  /** A snapshot of this server's state is durable. */
  onTaken(snapshot: SnapshotInfo): void;
  /** The disk has failed. */
  onFailed(error: WalrusError): void;
}

/** A snapshot that is being taken: one slice per turn, then a sync in the background. */
interface Taking {
  readonly about: Omit<SnapshotInfo, 'sizeBytes' | 'checksum'>;
  readonly slices: Iterator<Uint8Array, unknown>;
  readonly writer: SnapshotWriter;
  sizeBytes: number;
  checksum: number;
  isSyncing: boolean;
  /** It is no longer needed. Its file is removed once no sync uses it. */
  isDropped: boolean;
}

export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  /** Of the snapshot that is arriving. */
  #chunks: Uint8Array[] = [];
  #taking: Taking | null = null;
  #isStopped = false;
  #bytesSinceLast = 0;
  #lastSizeBytes = 0;
  /**
   * When the next snapshot is due. Other servers take theirs at other times, so that not all are
   * slowed down at once.
   */
  #dueIndex = 0;
  #dueBytes = 0;

  constructor(options: SnapshotKeeperOptions) {
    this.#options = options;
    this.#startAgain(options.raft.lastApplied);
  }

  /** Counts what was applied towards the next snapshot. */
  applied(payloadBytes: number): void {
    this.#bytesSinceLast += payloadBytes;
  }

  /** Begins a snapshot at the last applied index when one is due and none is being taken. */
  takeIfDue(index: LogIndex): void {
    if (this.#taking !== null) return;
    const hasOutgrownLast = this.#bytesSinceLast >= this.#lastSizeBytes - CHEAP_BYTES;
    if ((index < this.#dueIndex || !hasOutgrownLast) && this.#bytesSinceLast < this.#dueBytes)
      return;
    this.#startAgain(index);
    this.#orDrop(() => this.#begin(index));
  }

  #begin(index: LogIndex): void {
    const { raft, log, stateMachine } = this.#options;
    const { configuration, index: configurationIndex } = configurationAt(raft, index);
    const term = assertDefined(raft.trail.termAt(index), 'An applied entry is in the log');
    this.#taking = {
      about: { index, term, configuration, configurationIndex },
      writer: log.beginSnapshot(configuration),
      slices: stateMachine.snapshot()[Symbol.iterator](),
      sizeBytes: 0,
      checksum: 0,
      isSyncing: false,
      isDropped: false,
    };
    this.#goOn(this.#taking);
  }

  #goOn(taking: Taking): void {
    this.#options.clock.defer(() => {
      if (!taking.isDropped) this.#orDrop(() => this.#writeSlice(taking));
    });
  }

  #writeSlice(taking: Taking): void {
    const next = taking.slices.next();
    if (next.done === true) {
      this.#finish(taking);
      return;
    }
    const slice = next.value;
    taking.writer.write(slice);
    taking.sizeBytes += slice.length;
    taking.checksum = crc32c(slice, taking.checksum);
    this.#goOn(taking);
  }

  #finish(taking: Taking): void {
    const { about, sizeBytes, checksum, writer } = taking;
    const snapshot: SnapshotInfo = { ...about, sizeBytes, checksum };
    this.#options.log.finishSnapshot(writer, snapshot, (error) => {
      taking.isSyncing = false;
      if (taking.isDropped) this.#discard(taking);
      else this.#orDrop(() => this.#keep(taking, snapshot, error));
    });
    taking.isSyncing = true;
  }

  #keep({ writer }: Taking, snapshot: SnapshotInfo, error: WalrusError | null): void {
    if (error !== null) throw error;
    this.#taking = null;
    this.#lastSizeBytes = snapshot.sizeBytes;
    this.#options.log.keepSnapshot(writer, snapshot);
    this.#options.onTaken(snapshot);
  }

  /** Without space, the log keeps growing until the next snapshot is due. */
  #orDrop(act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (error.code === 'DISK_FULL') {
        this.#drop();
        const why = { error: messageOf(error) };
        this.#options.logger.log(
          'warn',
          'No space for a Raft snapshot: the log keeps growing',
          why,
        );
      } else {
        this.#options.onFailed(error);
      }
    }
  }

  #drop(): void {
    if (this.#taking === null) return;
    this.#taking.isDropped = true;
    if (!this.#taking.isSyncing) this.#discard(this.#taking);
  }

  #discard({ writer }: Taking): void {
    this.#taking = null;
    try {
      if (this.#isStopped) writer.close();
      else writer.discard();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#options.onFailed(error);
    }
  }

  /** Stops the present snapshot. Its file is removed at the next start. */
  stop(): void {
    this.#isStopped = true;
    this.#drop();
  }

  /** Stores a part of an arriving snapshot. */
  keepChunk({ offset, data }: SnapshotChunk): void {
    if (offset === 0) this.#chunks = [];
    this.#chunks.push(data.slice());
  }

  /** Makes an arrived snapshot the state of this server, if its bytes match those of the leader. */
  install(snapshot: SnapshotInfo): RaftEvent {
    const { log, stateMachine, logger } = this.#options;
    const data = concatBytes(this.#chunks);
    this.#chunks = [];
    if (data.length !== snapshot.sizeBytes || crc32c(data) !== snapshot.checksum) {
      logger.log('error', 'A Raft snapshot arrived damaged: asking for it again', {
        index: snapshot.index,
      });
      return { type: 'SnapshotRefused' };
    }
    try {
      log.saveSnapshot(snapshot, data);
    } catch (error) {
      if (!isWalrusError(error, 'DISK_FULL')) throw error;
      logger.log('warn', 'No space for the Raft snapshot of the leader');
      return { type: 'SnapshotRefused' };
    }
    log.restartAfter(snapshot);
    this.#drop(); // it has an older state
    stateMachine.restore(snapshot.index, data);
    this.#startAgain(snapshot.index);
    return { type: 'SnapshotPersisted', snapshot };
  }

  #startAgain(index: LogIndex): void {
    const { settings, random } = this.#options;
    const share = between(random, PART_COUNT, PART_COUNT + PART_COUNT / 2) / PART_COUNT;
    this.#dueIndex = index + Math.ceil(share * settings.snapshotThresholdEntries);
    this.#dueBytes = share * settings.snapshotThresholdBytes;
    this.#bytesSinceLast = 0;
  }
}
