/**
 * The partitions of a Fetch, and what the client knows of each. An incremental fetch session
 * (KIP-227) keeps them from one request to the next.
 */
import type { Offset } from '../../../base/units.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import type { fetch as api } from '../../../protocol/kafka/messages/fetch.ts';
import type { WakeUp } from '../../log/read/fetchState.ts';
import type { IdlePartitions } from '../../log/read/idlePartitions.ts';
import type { Services } from '../../services/services.ts';

export type FetchRequest = RequestOf<typeof api>;
export type FetchResponse = ResponseOf<typeof api>;
type TopicResponse = NonNullable<FetchResponse['responses']>[number];
export type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];

/** The memory of a partition in a session, without its topic's name. */
const PARTITION_BYTES = 300;
/** Until then a partition stays in the fetches: waking it can cost a round trip. */
const IDLE_AFTER_MS = 250;
/** How often idle partitions are fetched anyway: a replica that is cut off sees no commits. */
export const RECHECK_MS = 5000;

export interface SessionPartition {
  /** The topic's name or id, as in the request. */
  readonly topicKey: string;
  readonly partition: number;
  /** As of the last `due`; undefined for an unknown id. */
  topic: string | undefined;
  fetchOffset: number;
  maxBytes: number;
  /** As last sent; -1 before that, and after an error. */
  highWatermark: number;
  logStartOffset: number;
  /** When the client last moved it, or was sent anything of it. */
  changedMs: number;
}

export class FetchSession {
  /** 0 if the session lasts for one request only. */
  id = 0;
  /** That of the next request. */
  epoch = 1;
  /** An estimate of its memory; 0 without partitions. */
  sizeBytes = 0;
  readonly hasTopicIds: boolean;
  readonly #services: Services;
  readonly #topics = new Map<string, Map<number, SessionPartition>>();
  /** Each partition is in one of these two. */
  readonly #active = new Set<SessionPartition>();
  readonly #idle: IdlePartitions<SessionPartition>;
  #recheckAtMs = 0;

  constructor(services: Services, hasTopicIds: boolean) {
    this.#services = services;
    this.hasTopicIds = hasTopicIds;
    this.#idle = services.node.idlePartitions();
  }

  /** undefined while no partition is left out of the fetches. */
  get wakeUp(): WakeUp | undefined {
    return this.#idle.isEmpty ? undefined : this.#idle;
  }

  /** Adds, moves and removes partitions as a request says. */
  update({ topics, forgottenTopicsData, sessionEpoch, minBytes, maxWaitMs }: FetchRequest): void {
    const nowMs = this.#services.context.clock.monotonicMs();
    // Only a fetch that waits for any record can rely on being woken.
    if (nowMs >= this.#recheckAtMs || minBytes !== 1 || maxWaitMs <= 0) {
      this.#idle.wakeAll();
      this.#recheckAtMs = nowMs + RECHECK_MS;
    }
    this.#activateWoken();
    for (const topic of topics) {
      for (const { partition, fetchOffset, partitionMaxBytes } of topic.partitions) {
        const entry = this.#activate(this.#keyOf(topic), partition);
        entry.fetchOffset = fetchOffset;
        entry.maxBytes = partitionMaxBytes;
        entry.changedMs = nowMs;
      }
    }
    for (const topic of sessionEpoch > 0 ? forgottenTopicsData : []) {
      for (const partition of topic.partitions) this.#forget(this.#keyOf(topic), partition);
    }
  }

  /** The partitions that may have something to report. */
  due(): SessionPartition[] {
    this.#activateWoken();
    const { topicIds } = this.#services.node;
    let last: SessionPartition | undefined;
    for (const entry of this.#active) {
      if (entry.topicKey === last?.topicKey) entry.topic = last.topic;
      else entry.topic = this.hasTopicIds ? topicIds.nameOf(entry.topicKey) : entry.topicKey;
      last = entry;
    }
    return [...this.#active];
  }

  /** Builds the response from what is new to the client. */
  respond(responses: ReadonlyMap<SessionPartition, PartitionResponse>): FetchResponse {
    const nowMs = this.#services.context.clock.monotonicMs();
    const topics = new Map<string, PartitionResponse[]>();
    responses.forEach((response, entry) => {
      if (!isNews(response, entry)) {
        if (nowMs - entry.changedMs >= IDLE_AFTER_MS) this.#tryIdle(entry);
        return;
      }
      entry.highWatermark = response.highWatermark ?? -1;
      entry.logStartOffset = response.logStartOffset ?? -1;
      entry.changedMs = nowMs;
      const partitions = topics.get(entry.topicKey) ?? [];
      if (partitions.push(response) === 1) topics.set(entry.topicKey, partitions);
    });
    return {
      sessionId: this.id,
      responses: [...topics].map(([key, partitions]) =>
        this.hasTopicIds ? { topicId: key, partitions } : { topic: key, partitions },
      ),
    };
  }

  /** A request that is in progress still gets its response. */
  close(): void {
    this.id = 0;
    this.#idle.wakeAll();
  }

  #keyOf({ topic, topicId }: { readonly topic: string; readonly topicId: string }): string {
    return this.hasTopicIds ? topicId : topic;
  }

  #activateWoken(): void {
    for (const entry of this.#idle.takeWoken()) this.#active.add(entry);
  }

  #activate(topicKey: string, partition: number): SessionPartition {
    let partitions = this.#topics.get(topicKey);
    if (partitions === undefined)
      this.#topics.set(topicKey, (partitions = new Map<number, SessionPartition>()));
    let entry = partitions.get(partition);
    if (entry === undefined) {
      entry = {
        topicKey,
        partition,
        topic: undefined,
        fetchOffset: 0,
        maxBytes: 0,
        highWatermark: -1,
        logStartOffset: -1,
        changedMs: 0,
      };
      partitions.set(partition, entry);
      this.sizeBytes += PARTITION_BYTES + topicKey.length;
    }
    if (entry.topic !== undefined && !this.#active.has(entry))
      this.#idle.delete({ topic: entry.topic, partition });
    this.#active.add(entry);
    return entry;
  }

  #forget(topicKey: string, partition: number): void {
    const partitions = this.#topics.get(topicKey);
    if (partitions?.has(partition) !== true) return;
    this.#active.delete(this.#activate(topicKey, partition));
    partitions.delete(partition);
    if (partitions.size === 0) this.#topics.delete(topicKey);
    this.sizeBytes -= PARTITION_BYTES + topicKey.length;
  }

  #tryIdle(entry: SessionPartition): void {
    const { topic, partition, fetchOffset, highWatermark } = entry;
    if (this.id === 0 || topic === undefined || fetchOffset !== highWatermark) return;
    const offset = fetchOffset as Offset;
    if (this.#idle.add({ topic, partition, offset }, entry)) this.#active.delete(entry);
  }
}

/** Whether a partition's response ends a long poll. */
export function isUrgent({ errorCode, records, preferredReadReplica }: PartitionResponse): boolean {
  return errorCode !== undefined || records?.length !== 0 || preferredReadReplica !== -1;
}

function isNews(response: PartitionResponse, known: SessionPartition): boolean {
  return (
    isUrgent(response) ||
    response.highWatermark !== known.highWatermark ||
    response.logStartOffset !== known.logStartOffset
  );
}
