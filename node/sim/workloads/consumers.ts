/** A member of a consumer group, in either of Kafka's protocols. */
import { chance } from '../../../base/system/random.ts';
import { concatBytes, encodeUtf8 } from '../../../base/binary/bytes.ts';
import type { AnyKafkaApi } from '../../../protocol/kafka/api.ts';
import { decodeAssignment, encodeAssignment } from '../../../protocol/kafka/assignment.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { AnswerOf, SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { Violation } from '../history.ts';
import type { SimKafkaClient } from '../simKafkaClient.ts';
import type { Actors } from './actors.ts';

export const READERS = { groupId: 'readers', topic: 'events', partitionCount: 5 };
const { groupId, topic, partitionCount } = READERS;
/** Kafka's defaults, which outlast the faults of a run. */
const TIMEOUTS = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 300_000 };
const RESPONSE_MS_MAX = 30_000;
/** Version 0 of ConsumerProtocolSubscription, with one topic and no user data. */
const SUBSCRIPTION = concatBytes([
  Uint8Array.of(0, 0, 0, 0, 0, 1, 0, topic.length),
  encodeUtf8(topic),
  new Uint8Array(4),
]);
const ELSEWHERE: readonly number[] = [
  K.NOT_COORDINATOR,
  K.COORDINATOR_NOT_AVAILABLE,
  K.COORDINATOR_LOAD_IN_PROGRESS,
];
const REJOIN: readonly number[] = [
  K.REBALANCE_IN_PROGRESS,
  K.ILLEGAL_GENERATION,
  K.MEMBER_ID_REQUIRED,
];

/** What the members of a group have in common. */
export interface ConsumerGroup {
  readonly actors: Actors;
  readonly topicId: string;
  readonly assignor: string;
  /** The highest that any member has had. */
  highestEpoch: number;
}

export abstract class Consumer {
  memberId = '';
  epoch = 0;
  owned: readonly number[] = [];
  /** When a coordinator has last confirmed that there is nothing to do. */
  confirmedMs = -Infinity;
  protected readonly group: ConsumerGroup;
  #connection: SimKafkaClient | null = null;

  constructor(group: ConsumerGroup) {
    this.group = group;
  }

  /** Sends the next request, and follows its response. */
  abstract step(): Promise<void>;

  protected abstract sendLeave(): Promise<object | null>;

  async leave(): Promise<void> {
    this.owned = [];
    await this.group.actors.persist(() => this.sendLeave());
    this.disconnect();
  }

  /** @returns null if the coordinator is elsewhere, or does not respond. */
  protected async call<Api extends AnyKafkaApi>(
    api: Api,
    version: number,
    request: SentBy<Api>,
  ): Promise<AnswerOf<Api> | null> {
    const { actors } = this.group;
    this.#connection ??= await this.#findCoordinator();
    const response = await actors.attempt(
      this.#connection.call(api, version, request),
      RESPONSE_MS_MAX,
    );
    const { errorCode = K.NOT_COORDINATOR } = (response ?? {}) as { errorCode?: number };
    actors.world.cluster.trace(
      null,
      `consumer ${this.memberId} at epoch ${this.epoch} with [${this.owned.join()}]: API ${api.key}, error ${errorCode}`,
    );
    if (!ELSEWHERE.includes(errorCode)) return response;
    this.disconnect();
    return null;
  }

  async #findCoordinator(): Promise<SimKafkaClient> {
    const { actors } = this.group;
    const anybody = actors.connect();
    if (chance(actors.random, 0.3)) return anybody;
    const found = await actors.attempt(
      anybody.call(KAFKA_APIS.FindCoordinator, 3, { key: groupId }),
    );
    anybody.stream.end();
    return actors.connect(
      actors.world.cluster.machines.find(({ nodeId }) => nodeId === found?.nodeId),
    );
  }

  protected disconnect(): void {
    this.#connection?.stream.end();
    this.#connection = null;
  }

  protected rejected(errorCode: number): Violation {
    return new Violation(
      'MembersSurvive',
      `${this.memberId} at epoch ${this.epoch} has got error ${errorCode}`,
    );
  }
}

/** KIP-848. It loses some responses. */
export class AssignedConsumer extends Consumer {
  readonly #joinedAfter = this.group.highestEpoch;
  override memberId = `member-${this.group.actors.random.uint32()}`;
  /** After a failure, a client sends all fields again. */
  #isFull = true;

  async step(): Promise<void> {
    const { group } = this;
    const response = await this.#heartbeat(this.epoch);
    this.#isFull = response === null || chance(group.actors.random, 0.1);
    if (response === null || this.#isFull) {
      this.disconnect();
      return;
    }
    const { errorCode, memberEpoch, assignment } = response;
    if (errorCode !== 0) throw this.rejected(errorCode);
    if (memberEpoch < this.epoch || memberEpoch <= this.#joinedAfter)
      throw new Violation(
        'EpochsRise',
        `${this.memberId} gets epoch ${memberEpoch}, which is over`,
      );
    this.epoch = memberEpoch;
    group.highestEpoch = Math.max(group.highestEpoch, memberEpoch);
    const partitions = assignment?.topicPartitions.flatMap((each) => each.partitions) ?? this.owned;
    if (this.owned.some((each) => !partitions.includes(each))) await group.actors.idle(0, 500);
    else this.confirmedMs = group.actors.nowMs;
    this.owned = partitions;
  }

  protected sendLeave(): Promise<object | null> {
    return this.#heartbeat(-1);
  }

  #heartbeat(memberEpoch: number) {
    const { memberId, owned: partitions } = this;
    const { topicId, assignor } = this.group;
    return this.call(KAFKA_APIS.ConsumerGroupHeartbeat, 1, {
      groupId,
      memberId,
      memberEpoch,
      topicPartitions: partitions.length === 0 ? [] : [{ topicId, partitions }],
      ...(this.#isFull && { ...TIMEOUTS, subscribedTopicRegex: 'eve.*', serverAssignor: assignor }),
    });
  }
}

/** The classic protocol with an eager assignor: it gives everything up before it joins. */
export class ClassicConsumer extends Consumer {
  #isJoined = false;

  get #claim() {
    return { groupId, memberId: this.memberId, generationId: this.epoch };
  }

  step(): Promise<void> {
    return this.#isJoined ? this.#heartbeat() : this.#join();
  }

  protected sendLeave(): Promise<object | null> {
    return this.call(KAFKA_APIS.LeaveGroup, 5, { groupId, members: [{ memberId: this.memberId }] });
  }

  async #heartbeat(): Promise<void> {
    const response = await this.call(KAFKA_APIS.Heartbeat, 4, this.#claim);
    if (response === null) return;
    if (response.errorCode === 0) this.confirmedMs = this.group.actors.nowMs;
    else if (REJOIN.includes(response.errorCode)) this.#isJoined = false;
    else throw this.rejected(response.errorCode);
  }

  async #join(): Promise<void> {
    this.owned = [];
    const protocols = [{ name: 'range', metadata: SUBSCRIPTION }];
    const joined = await this.call(KAFKA_APIS.JoinGroup, 5, {
      ...this.#claim,
      ...TIMEOUTS,
      protocolType: 'consumer',
      protocols,
    });
    if (joined?.errorCode === K.MEMBER_ID_REQUIRED) this.memberId = joined.memberId;
    if (joined === null || !this.#isOk(joined.errorCode)) return;
    this.epoch = joined.generationId;
    const all = Array.from({ length: partitionCount }, (_, partition) => partition);
    const assignments = joined.members.map(({ memberId }, at, { length }) => ({
      memberId,
      assignment: encodeAssignment([
        { topic, partitions: all.filter((each) => each % length === at) },
      ]),
    }));
    const synced = await this.call(KAFKA_APIS.SyncGroup, 3, { ...this.#claim, assignments });
    if (synced === null || !this.#isOk(synced.errorCode)) return;
    this.owned = decodeAssignment(synced.assignment).flatMap(({ partitions }) => partitions);
    this.#isJoined = true;
  }

  #isOk(errorCode: number): boolean {
    // An id is stored only with the member's first generation.
    if (errorCode === K.UNKNOWN_MEMBER_ID && this.epoch === 0) this.memberId = '';
    else if (errorCode !== 0 && !REJOIN.includes(errorCode)) throw this.rejected(errorCode);
    return errorCode === 0;
  }
}
