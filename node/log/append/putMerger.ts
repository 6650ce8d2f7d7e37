/**
 * Merges single PUTs of many connections into record batches, and appends these as an idempotent
 * producer of this node: in order, several in flight, and retried across rolls, leader changes and
 * lost responses until their time is over. A batch is sent at the end of the turn if nothing is in
 * flight and nobody is awaited (gathering.ts), or when it is full; meanwhile, the next one fills. A
 * single PUT needs no object, promise or closure: a group holds two arrays, of owners and of slots.
 */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import { FRAME_LIMIT_BYTES_MAX } from '../../../base/net/frameLimit.ts';
import { KIB } from '../../../base/units.ts';
import { keyMissing } from '../../../protocol/producedBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { MetadataChange } from '../../state/change.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import type { TopicRecord } from '../../state/types.ts';
import { recordTooLarge } from './recordLimit.ts';
import { Gathering } from './gathering.ts';
import { PutProducer } from './putProducer.ts';
import type { PutGroup, PutOwner, PutServices } from './putProducer.ts';

/** The size of a batch of merged PUTs. A single larger record gets its own batch. */
const GROUP_BYTES_MAX = 256 * KIB;
const GROUP_COUNT_MAX = 8192;
/** What a batch takes in addition to its records. */
const OVERHEAD_BYTES = 256;

export class PutMerger {
  readonly #services: PutServices;
  readonly #topics = new Map<string, TopicPuts>();

  constructor(services: PutServices) {
    this.#services = services;
    services.context.metadata.onApplied((change) => this.#onApplied(change));
  }

  /** Where PUTs of an existing topic go. The caller keeps it until `isGone`. */
  topic(topic: TopicRecord): TopicPuts {
    const known = this.#topics.get(topic.name);
    if (known?.topicId === topic.topicId) return known;
    known?.stop(new WalrusError('TOPIC_NOT_FOUND', `unknown topic ${topic.name}`));
    const puts = new TopicPuts(this.#services, topic);
    this.#topics.set(topic.name, puts);
    return puts;
  }

  /** Whether no PUT is waiting for its response. */
  get isIdle(): boolean {
    for (const topic of this.#topics.values()) if (!topic.isIdle) return false;
    return true;
  }

  stop(): void {
    const error = new WalrusError('SHUTTING_DOWN', 'This node is stopping');
    for (const topic of this.#topics.values()) topic.stop(error);
    this.#topics.clear();
  }

  #onApplied(change: MetadataChange): void {
    if (this.#topics.size === 0) return;
    const metadata = this.#services.context.metadata.state;
    const touched = change.isRestored ? [...this.#topics.keys()] : change.topics;
    for (const name of touched) {
      const puts = this.#topics.get(name);
      if (puts === undefined) continue;
      const topic = metadata.topics.get(name);
      if (topic?.topicId === puts.topicId) {
        puts.topicChanged(topic);
        continue;
      }
      this.#topics.delete(name);
      puts.stop(new WalrusError('TOPIC_NOT_FOUND', `unknown topic ${name}`));
    }
  }
}

/** The PUTs of one topic. */
export class TopicPuts {
  readonly topicId: number;
  readonly #services: PutServices;
  readonly name: string;
  readonly nameBytes: Uint8Array;
  readonly #partitions: PutProducer[] = [];
  readonly #builder: RecordBatchBuilder;
  readonly #gathering: Gathering;
  #owners: PutOwner[] = [];
  #slots: number[] = [];
  #deadlineMs = 0;
  #nextPartition = 0;
  #isFlushPlanned = false;
  #isGone = false;
  /** The largest record that the topic takes, as of an index of the metadata. */
  #maxRecordBytes = Infinity;
  /** A PUT has no key. */
  #needsKeys = false;
  #limitIndex = -1;

  constructor(services: PutServices, topic: TopicRecord) {
    const { context } = services;
    this.topicId = topic.topicId;
    this.name = topic.name;
    this.nameBytes = encodeUtf8(topic.name);
    this.#services = services;
    // A record may be as large as a frame. It then gets its own batch.
    const maxBytes = FRAME_LIMIT_BYTES_MAX;
    this.#builder = new RecordBatchBuilder({ maxBytes });
    this.#gathering = new Gathering(context.clock, () => this.#sendIfIdle());
    this.#addPartitions(topic);
  }

  #addPartitions({ name: topic, partitions }: TopicRecord): void {
    const onProgress = (): void => this.#sendIfIdle();
    const answer = (group: PutGroup, error: WalrusError | null): void => {
      // With several partitions, a PUT need not wait for the batch of others.
      if (this.#partitions.length === 1) this.#gathering.answered(group.owners, group.startMs);
      this.#services.answer(group, error);
    };
    while (this.#partitions.length < partitions.length) {
      const name = { topic, partition: this.#partitions.length };
      this.#partitions.push(new PutProducer({ ...this.#services, answer }, name, onProgress));
    }
  }

  /** The topic was deleted: ask the merger for the present one. */
  get isGone(): boolean {
    return this.#isGone;
  }

  get isIdle(): boolean {
    return this.#owners.length === 0 && this.#partitions.every((partition) => partition.isIdle);
  }

  /**
   * Whether the topic takes a record of this size: one that it does not would fail the batch of
   * others that it is in.
   */
  whyNotTaken(length: number): WalrusError | null {
    const { metadata } = this.#services.router;
    if (metadata.lastApplied !== this.#limitIndex) {
      this.#limitIndex = metadata.lastApplied;
      const configs = topicConfigsOf(metadata, this.name);
      this.#maxRecordBytes = configs.maxRecordBytes ?? this.#services.context.limits.maxFrameBytes;
      this.#needsKeys = isCompacted(configs);
    }
    if (!this.#needsKeys && length <= this.#maxRecordBytes) return null;
    this.#services.context.traffic.failed('produce', this.name);
    if (this.#needsKeys) return keyMissing(this.name);
    return recordTooLarge(this.name, length, this.#maxRecordBytes);
  }

  /**
   * Takes a record, `length` bytes of `source` from `start`, and copies it. `owner` gets one
   * response.
   */
  put(
    source: Uint8Array,
    start: number,
    length: number,
    to: { owner: PutOwner; slot: number },
  ): void {
    const { clock } = this.#services.context;
    if (this.#isFull(length)) this.#close();
    this.#builder.appendValue(source.subarray(start, start + length), clock.wallMs());
    if (this.#owners.length === 0) {
      this.#deadlineMs = clock.monotonicMs() + this.#services.context.limits.requestTimeoutMs;
    }
    this.#gathering.came(to.owner.pattern);
    this.#owners.push(to.owner);
    this.#slots.push(to.slot);
    if (!this.#gathering.isWaiting) this.#flushSoon();
  }

  #isFull(length: number): boolean {
    if (this.#owners.length === 0) return false;
    const sizeBytes = this.#builder.sizeBytes + length + OVERHEAD_BYTES;
    return this.#owners.length >= GROUP_COUNT_MAX || sizeBytes > GROUP_BYTES_MAX;
  }

  /** Runs after the other connections of this turn have added their records. */
  #flushSoon(): void {
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    this.#services.context.clock.defer(() => {
      this.#isFlushPlanned = false;
      this.#sendIfIdle();
    });
  }

  /** Gives the collected records to a partition with nothing in flight. */
  #sendIfIdle(): void {
    if (this.#owners.length === 0 || this.#gathering.waits()) return;
    for (let i = 0; i < this.#partitions.length; i += 1) {
      if (this.#partitions[this.#nextPartition]?.isIdle === true) {
        this.#close();
        return;
      }
      this.#rotate();
    }
  }

  #rotate(): void {
    this.#nextPartition = (this.#nextPartition + 1) % this.#partitions.length;
  }

  /** Ends the present batch and hands it to the next partition. */
  #close(): void {
    const partition = this.#partitions[this.#nextPartition];
    this.#rotate();
    const group = this.#take();
    if (partition === undefined || group === null) return;
    partition.add(group);
  }

  #take(): PutGroup | null {
    this.#gathering.end();
    if (this.#owners.length === 0) return null;
    const { clock } = this.#services.context;
    const group: PutGroup = {
      bytes: this.#builder.finish(),
      owners: this.#owners,
      slots: this.#slots,
      startMs: clock.monotonicMs(),
      deadlineMs: this.#deadlineMs,
    };
    this.#owners = [];
    this.#slots = [];
    return group;
  }

  /** The topic may have more partitions. */
  topicChanged(topic: TopicRecord): void {
    this.#addPartitions(topic);
  }

  /** Fails everything. */
  stop(error: WalrusError): void {
    this.#isGone = true;
    for (const partition of this.#partitions) partition.stop(error);
    const group = this.#take();
    if (group !== null) this.#services.answer(group, error);
  }
}
