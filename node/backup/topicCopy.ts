/**
 * Copies the partitions of a topic, and stages them and its queues in the metadata. Small
 * partitions go in batches, which share their downloads of tails and their proposal.
 */
import { assertDefined } from '../../base/assert.ts';
import { ByteWriter } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Field } from '../../base/binary/fields.ts';
import { allInOrder, inOrder } from '../../base/scheduling/inOrder.ts';
import { DEFAULT_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import { KIB } from '../../base/units.ts';
import type { Propose } from '../metadata/types.ts';
import { SCHEDULE_SLICE } from '../state/codec/shareFields.ts';
import { STAGED_PARTITION } from '../state/tiering/fields.ts';
import type { RestorePlan } from '../state/tiering/fields.ts';
import { remoteBytesOf } from '../state/tiering/remoteLog.ts';
import { allMissing } from '../state/tiering/topicRestores.ts';
import type { WriterServices } from '../tiering/objectWriter.ts';
import { PartitionRestore } from './partitionRestore.ts';
import type { CopiedPartition, TopicSource } from './partitionRestore.ts';
import { pendingSegmentsOf } from './partitionSource.ts';
import { requestsFor } from './tailReader.ts';
import type { PieceContent, StoredPiece } from './tailReader.ts';
import { groupsOf, queuesOf } from './topicGroups.ts';
import { offsetsOf } from './topicOffsets.ts';

const BATCHES_AT_ONCE = 4;
/** These are of one batch. A partition above its share of the cache's size is streamed alone. */
const BATCH_SHARE = 1 / 16;
const PARTITION_COUNT_MAX = 128;
const PARTITIONS_AT_ONCE = 8;
const REQUESTS_AT_ONCE = 4;
const COMMAND_BYTES = 256 * KIB;

type UnfetchedSource = Omit<TopicSource, 'prefetched'>;

interface Partition {
  readonly partition: number;
  readonly pieces: readonly StoredPiece[];
  readonly sizeBytes: number;
}

export class TopicCopy {
  readonly #services: WriterServices;
  readonly #source: UnfetchedSource;
  readonly #offsets: RestorePlan['offsets'];
  readonly #batchBytes: number;

  constructor(services: WriterServices, source: UnfetchedSource) {
    this.#services = services;
    this.#source = source;
    this.#offsets = source.restore.plan?.offsets ?? offsetsOf(source, [], DEFAULT_OFFSET_GAP);
    this.#batchBytes = BATCH_SHARE * services.settings.cacheBytes;
  }

  /** Continues after what is staged. @throws {WalrusError} As `PartitionRestore` and `propose`. */
  async run(propose: Propose): Promise<void> {
    const { restore } = this.#source;
    await this.#stagePartitions(propose);
    let first = restore.queues.length;
    const slices = queuesOf(this.#source, restore).slice(first);
    const type = slices[0]?.untimedReplaceTo === undefined ? 'StageJobs' : 'StageSchedules';
    for (const queues of inCommands(slices, SCHEDULE_SLICE)) {
      await propose({ type, topicId: restore.topicId, first, queues });
      first += queues.length;
    }
  }

  async #stagePartitions(propose: Propose): Promise<void> {
    const { restore } = this.#source;
    const groups = groupsOf(this.#source, restore);
    let first = restore.partitions.length;
    const batches = packed(this.#partitions().slice(first), this.#batchBytes, ({ sizeBytes }) =>
      Math.max(sizeBytes, this.#batchBytes / PARTITION_COUNT_MAX),
    );
    for await (const copied of inOrder(batches, BATCHES_AT_ONCE, (each) => this.#copy(each))) {
      for (const range of copied.flatMap(({ missing }) => missing.ranges))
        this.#services.logger.log('warn', 'a restored topic lacks records', {
          topic: restore.name,
          ...range,
        });
      const staged = copied.map((each, at) => ({ ...each, groups: groups.get(first + at) ?? [] }));
      for (const partitions of inCommands(staged, STAGED_PARTITION)) {
        const missing = allMissing(partitions.map((each) => each.missing));
        const fields = { topicId: restore.topicId, first, partitions };
        await propose(
          missing.offsetCount === 0
            ? { type: 'StagePartitions', ...fields }
            : { type: 'StageDamagedPartitions', ...fields, missing },
        );
        first += partitions.length;
      }
    }
  }

  #partitions(): Partition[] {
    const { topic, point, index } = this.#source;
    return topic.partitions.map((record, partition) => {
      const pieces = pendingSegmentsOf(point.state, record).flatMap(
        ({ segmentId }) => index.pieces.get(segmentId) ?? [],
      );
      const sizeBytes = pieces.reduce((sum, each) => sum + each.sizeBytes, remoteBytesOf(record));
      return { partition, pieces, sizeBytes };
    });
  }

  async #copy(batch: readonly Partition[]): Promise<CopiedPartition[]> {
    const small = batch.filter(({ sizeBytes }) => sizeBytes <= this.#batchBytes);
    const prefetched = await this.#prefetch(small.flatMap(({ pieces }) => pieces));
    const source = { ...this.#source, prefetched };
    return await allInOrder(batch, PARTITIONS_AT_ONCE, (each) => {
      const { next } = assertDefined(this.#offsets[each.partition], 'Each partition is planned');
      return new PartitionRestore(this.#services, source, each.partition).run(next);
    });
  }

  async #prefetch(pieces: readonly StoredPiece[]): Promise<Map<StoredPiece, PieceContent>> {
    const { reader, onProgress } = this.#source;
    const contents = new Map<StoredPiece, PieceContent>();
    for await (const read of inOrder(requestsFor(pieces), REQUESTS_AT_ONCE, (each) =>
      reader.readEach(each),
    )) {
      onProgress(0);
      // A copy, because the response also has the records of other partitions.
      for (const [piece, content] of read)
        contents.set(piece, isWalrusError(content) ? content : new Uint8Array(content));
    }
    return contents;
  }
}

function inCommands<Value, Item extends Value>(
  items: readonly Item[],
  field: Field<Value>,
): Item[][] {
  return packed(items, COMMAND_BYTES, (item) => {
    const writer = new ByteWriter();
    field.write(writer, item);
    return writer.finish().length;
  });
}

/** Splits a list into parts of up to a size. A larger item is a part of its own. */
function packed<Item>(
  items: readonly Item[],
  sizeMax: number,
  sizeOf: (item: Item) => number,
): Item[][] {
  const parts: Item[][] = [];
  let free = -Infinity;
  for (const item of items) {
    const size = sizeOf(item);
    if (size > free) {
      parts.push([]);
      free = sizeMax;
    }
    parts.at(-1)?.push(item);
    free -= size;
  }
  return parts;
}
