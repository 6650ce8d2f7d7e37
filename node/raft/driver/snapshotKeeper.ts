/**
 * The snapshots of one server: when to take one, and how an arriving one becomes the server's
 * state.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { WalrusError, isWalrusError, messageOf } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import { between } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { MIB } from '../../../base/units.ts';
import type { LogIndex } from '../../../base/units.ts';
import type { RaftEvent, SnapshotChunk } from '../events.ts';
import type { WriteCallback } from '../log/orderedWrites.ts';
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
/** How much of a snapshot that has arrived is written in one turn. */
const WRITE_BYTES = MIB;

export interface SnapshotKeeperOptions {
  readonly raft: Raft;
  readonly log: RaftLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly stateMachine: StateMachine;
  readonly logger: Logger;
  readonly settings: RaftDriverSettings;
  /** A snapshot of this server's state is durable, or one that has arrived is refused. */
  report(event: RaftEvent): void;
  /** A snapshot that has arrived has replaced the log, durably once the log's writes are done. */
  onInstalled(snapshot: SnapshotInfo, adopt: () => void): void;
  /** The disk has failed. */
  onFailed(error: WalrusError): void;
}

/** A snapshot that is taken or installed: one slice at a time. */
interface Taking {
  readonly about: Omit<SnapshotInfo, 'sizeBytes' | 'checksum'>;
  /** Those of a snapshot that has arrived end with the function that makes it the state. */
  readonly slices: Iterator<Uint8Array, (() => void) | undefined>;
  readonly writer: SnapshotWriter;
  sizeBytes: number;
  checksum: number;
}

export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  /** Of the snapshot that is arriving. */
  #chunks: Uint8Array[] = [];
  /** It is complete, and is being installed. */
  #arrived: SnapshotInfo | null = null;
  #taking: Taking | null = null;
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
    const { raft, stateMachine } = this.#options;
    const { configuration, index: configurationIndex } = configurationAt(raft, index);
    const term = assertDefined(raft.trail.termAt(index), 'An applied entry is in the log');
    const about = { index, term, configuration, configurationIndex };
    this.#orDrop(() => this.#begin(about, stateMachine.snapshot()[Symbol.iterator]()));
  }

  #begin(about: Taking['about'], slices: Taking['slices']): void {
    this.#taking = {
      about,
      writer: this.#options.log.beginSnapshot(about.configuration),
      slices,
      sizeBytes: 0,
      checksum: 0,
    };
    this.#resume(this.#taking);
  }

  #resume(taking: Taking): void {
    this.#options.clock.defer(() => {
      if (this.#taking === taking) this.#orDrop(() => this.#writeSlice(taking));
    });
  }

  #writeSlice(taking: Taking): void {
    const next = taking.slices.next();
    if (next.done === true) {
      this.#finish(taking, next.value);
      return;
    }
    const slice = next.value;
    taking.sizeBytes += slice.length;
    taking.checksum = crc32c(slice, taking.checksum);
    if (slice.length === 0) this.#resume(taking);
    else
      taking.writer.write(
        slice,
        this.#onceWritten(taking, () => this.#resume(taking)),
      );
  }

  /** Returns the callback for a write, which continues unless the snapshot has been dropped. */
  #onceWritten(taking: Taking, next: () => void): WriteCallback {
    return (noSpace) => {
      if (this.#taking !== taking) return;
      this.#orDrop(() => {
        if (noSpace !== null) throw noSpace;
        next();
      });
    };
  }

  #finish(taking: Taking, adopt: (() => void) | undefined): void {
    const { about, sizeBytes, checksum, writer } = taking;
    const snapshot: SnapshotInfo = { ...about, sizeBytes, checksum };
    const { log } = this.#options;
    const onDurable = this.#onceWritten(taking, () => {
      if (adopt !== undefined && log.isOutOfSpace)
        throw new WalrusError('DISK_FULL', 'Cannot restart the Raft log: the disk is full');
      this.#keep(taking, snapshot, adopt);
    });
    log.finishSnapshot(writer, snapshot, onDurable);
  }

  #keep({ writer }: Taking, snapshot: SnapshotInfo, adopt: (() => void) | undefined): void {
    const { log } = this.#options;
    this.#taking = null;
    this.#lastSizeBytes = snapshot.sizeBytes;
    log.keepSnapshot(writer, snapshot);
    if (adopt === undefined) {
      this.#options.report({ type: 'SnapshotTaken', snapshot });
      return;
    }
    log.restartAfter(snapshot);
    this.#arrived = null;
    this.#startAgain(snapshot.index);
    this.#options.onInstalled(snapshot, adopt);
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
        if (this.#arrived !== null) this.#refuse();
      } else {
        this.#options.onFailed(error);
      }
    }
  }

  #drop(): void {
    this.#taking?.writer.discard();
    this.#taking = null;
  }

  /** Stops the present snapshot. Its file is removed at the next start. */
  stop(): void {
    this.#taking = null;
  }

  /** Stores a part of an arriving snapshot. */
  keepChunk({ offset, data }: SnapshotChunk): void {
    if (offset === 0) this.#chunks = [];
    this.#chunks.push(data.slice());
  }

  /** Makes an arrived snapshot the state of this server, if its bytes match those of the leader. */
  install(snapshot: SnapshotInfo): void {
    this.#arrived = snapshot;
    this.#drop(); // it has an older state
    const data = concatBytes(this.#chunks);
    this.#chunks = [];
    const { index, sizeBytes, checksum } = snapshot;
    if (data.length === sizeBytes && crc32c(data) === checksum) {
      this.#orDrop(() => this.#begin(snapshot, this.#arrivedSlices(index, data)));
      return;
    }
    const what = 'A Raft snapshot arrived damaged: asking for it again';
    this.#options.logger.log('error', what, { index });
    this.#refuse();
  }

  *#arrivedSlices(index: LogIndex, data: Uint8Array): Taking['slices'] {
    for (let at = 0; at < data.length; at += WRITE_BYTES) yield data.subarray(at, at + WRITE_BYTES);
    const loading = this.#options.stateMachine.load(index, data);
    for (let next = loading.next(); ; next = loading.next()) {
      if (next.done === true) return next.value;
      yield new Uint8Array(0);
    }
  }

  #refuse(): void {
    this.#arrived = null;
    this.#options.report({ type: 'SnapshotRefused' });
  }

  #startAgain(index: LogIndex): void {
    const { settings, random } = this.#options;
    const share = between(random, PART_COUNT, PART_COUNT + PART_COUNT / 2) / PART_COUNT;
    this.#dueIndex = index + Math.ceil(share * settings.snapshotThresholdEntries);
    this.#dueBytes = share * settings.snapshotThresholdBytes;
    this.#bytesSinceLast = 0;
  }
}
