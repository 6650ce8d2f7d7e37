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
  /** Idle partitions whose end the next request has to move to. Otherwise they wake up. */
  readonly #delivered: SessionPartition[] = [];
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

  /** All partitions, if none has anything to report; otherwise null. */
  get allIdle(): IdlePartitions<SessionPartition> | null {
    return this.#active.size > 0 || this.#idle.isEmpty ? null : this.#idle;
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
        const entry = this.#findOrAdd(this.#keyOf(topic), partition);
        entry.fetchOffset = fetchOffset;
        entry.maxBytes = partitionMaxBytes;
        this.#activateUnlessAtEnd(entry);
      }
    }
    for (const entry of this.#delivered.splice(0)) this.#activateUnlessAtEnd(entry);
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
    const topics = new Map<string, PartitionResponse[]>();
    responses.forEach((response, entry) => {
      const hasNews = isNews(response, entry);
      entry.highWatermark = response.highWatermark ?? -1;
      entry.logStartOffset = response.logStartOffset ?? -1;
      if (response.preferredReadReplica === -1) this.#tryIdle(entry);
      if (!hasNews) return;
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

  #findOrAdd(topicKey: string, partition: number): SessionPartition {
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
      };
      partitions.set(partition, entry);
      this.#active.add(entry);
      this.sizeBytes += PARTITION_BYTES + topicKey.length;
    }
    return entry;
  }

  #activateUnlessAtEnd(entry: SessionPartition): void {
    if (entry.fetchOffset === entry.highWatermark || this.#active.has(entry)) return;
    this.#remove(entry);
    this.#active.add(entry);
  }

  #remove(entry: SessionPartition): void {
    const { topic, partition } = entry;
    if (!this.#active.delete(entry) && topic !== undefined) this.#idle.delete({ topic, partition });
  }

  #forget(topicKey: string, partition: number): void {
    const partitions = this.#topics.get(topicKey);
    if (partitions?.has(partition) !== true) return;
    this.#remove(this.#findOrAdd(topicKey, partition));
    partitions.delete(partition);
    if (partitions.size === 0) this.#topics.delete(topicKey);
    this.sizeBytes -= PARTITION_BYTES + topicKey.length;
  }

  #tryIdle(entry: SessionPartition): void {
    const { topic, partition, fetchOffset, highWatermark } = entry;
    if (this.id === 0 || topic === undefined) return;
    const hasDelivered = fetchOffset !== highWatermark;
    if (hasDelivered && !this.#idle.wakesConfirmed({ topic, partition })) return;
    if (!this.#idle.add({ topic, partition, offset: highWatermark as Offset }, entry)) return;
    this.#active.delete(entry);
    if (hasDelivered) this.#delivered.push(entry);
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
