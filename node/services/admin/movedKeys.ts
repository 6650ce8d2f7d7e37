/**
 * More partitions move most keys. A tombstone then misses the records that its key has left in its
 * former partition, so a deleted value comes back, and a cancelled job runs.
 */
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { effectiveConfigs } from '../../../base/configs/effectiveConfigs.ts';
import { changedConfigs } from '../../../base/configs/storedConfigs.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { mapAtOnce } from '../../../base/scheduling/atOnce.ts';
import { offset } from '../../../base/units.ts';
import type { AlterTopicRequest } from '../../../protocol/client/alterTopic.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import type { RecordIterator } from '../../../protocol/recordIterator.ts';
import type { OffsetLookup, OffsetServices } from '../../log/read/offsetLookup.ts';
import { scanRecords } from '../../log/read/recordScan.ts';
import type { PartitionName } from '../../log/router.ts';
import { findKeyedQueue } from '../../state/queueHolds.ts';

const PARTITIONS_AT_ONCE = 64;
/** Until a topic has its scheduled queue, only its records show that it holds jobs. */
const SAMPLED_PARTITION_COUNT = 8;
const SAMPLED_OFFSET_COUNT = 100;

interface Partition extends PartitionName {
  readonly logStartOffset: number;
}

export class MovedKeys {
  readonly #services: OffsetServices;
  readonly #offsets: OffsetLookup;

  constructor(services: OffsetServices, offsets: OffsetLookup) {
    this.#services = services;
    this.#offsets = offsets;
  }

  /**
   * Rejects more partitions for a compacted topic with records, or a topic with waiting jobs.
   * @throws {WalrusError} INVALID_CONFIG with the detail `isForceable`; TOPIC_NOT_FOUND, NOT_LEADER
   */
  async check({ name: topic, partitions: wanted, changes }: AlterTopicRequest): Promise<void> {
    if (topic === undefined || wanted === undefined) return;
    const { router } = this.#services;
    await router.barrier();
    const { partitions: present, configs } = await router.findTopic(topic);
    // The metadata rejects the change for an ordered or scheduled queue, and nothing forces that.
    if (wanted <= present.length || findKeyedQueue(router.metadata, topic) !== undefined) return;
    const partitions = present.map(({ logStartOffset }, partition) => ({
      topic,
      partition,
      logStartOffset,
    }));
    const compacts = [configs, changedConfigs(configs, changes)].some((each) =>
      isCompacted(effectiveConfigs(router.metadata.topicDefaults, each)),
    );
    if (compacts && (await this.#hasRecords(partitions)))
      throw rejection(topic, 'it is compacted, so keys that you delete later would come back');
    if (await this.#hasWaitingJob(partitions))
      throw rejection(topic, 'it has scheduled jobs, which could no longer be cancelled');
  }

  async #hasRecords(partitions: readonly Partition[]): Promise<boolean> {
    let isFound = false;
    await mapAtOnce(partitions, PARTITIONS_AT_ONCE, async (each) => {
      if (isFound) return;
      if ((await this.#offsets.end(each)).highWatermark > each.logStartOffset) isFound = true;
    });
    return isFound;
  }

  async #hasWaitingJob(partitions: readonly Partition[]): Promise<boolean> {
    const sampled = partitions.slice(0, SAMPLED_PARTITION_COUNT);
    return (await Promise.all(sampled.map((each) => this.#endsWithJob(each)))).includes(true);
  }

  /** An unavailable partition does not keep an ordinary topic from growing. */
  async #endsWithJob(partition: Partition): Promise<boolean> {
    const nowMs = this.#services.context.clock.wallMs();
    try {
      const { highWatermark } = await this.#offsets.end(partition);
      const from = offset(Math.max(partition.logStartOffset, highWatermark - SAMPLED_OFFSET_COUNT));
      const { match } = await scanRecords(
        this.#services,
        { ...partition, offset: from },
        (record) => record.offset >= highWatermark || isWaitingJob(record, nowMs),
      );
      return match !== null && match.offset < highWatermark;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return false;
    }
  }
}

/** A job without a key cannot be cancelled anyway. */
function isWaitingJob(record: RecordIterator, nowMs: number): boolean {
  const { bytes, keyLength, valueStart, valueLength, recordEnd: end, timestampMs } = record;
  const headersAt = valueStart + Math.max(0, valueLength);
  return keyLength >= 0 && runAtMsOf({ bytes, headersAt, end, timestampMs }) > nowMs;
}

function rejection(topic: string, harm: string): WalrusError {
  const message = `Cannot add partitions to topic ${topic}: most keys would move, and ${harm}. Copy its records to a new topic, or force the change`;
  return new WalrusError('INVALID_CONFIG', message, { details: { isForceable: true } });
}
