/** Members of a KIP-848 group come and go while nodes fail (G1, G2). None may get an error. */
import { deepStrictEqual, ok } from 'node:assert';
import { chance, pick } from '../../../../base/random.ts';
import { KAFKA_ERROR } from '../../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { ASSIGNORS } from '../../../coordinators/groups/assigned/member.ts';
import { FaultyCluster } from './faultyCluster.ts';

const [groupId, topic] = ['readers', 'events'];
const PARTITION_COUNT = 7;
const SEAT_COUNT = 4;

interface Member {
  memberId: string;
  memberEpoch: number;
  owned: readonly number[];
  /** The highest epoch that anybody had when it began to join. */
  joinedAfter: number;
  /** After a failure, a client sends all fields again. */
  isFull: boolean;
  node: number;
}

class ConsumerSimulation extends FaultyCluster {
  readonly #members: Member[] = [];
  readonly #assignor = pick(this.random, ASSIGNORS);
  #topicId = '';
  #highestEpoch = 0;
  #idCount = 0;
  #isChurning = true;

  async simulate(): Promise<void> {
    await this.start();
    await this.create({}, { name: topic, numPartitions: PARTITION_COUNT });
    this.#topicId = (await this.placeOf(topic)).topicId;
    for (let seat = 0; seat < SEAT_COUNT; seat += 1) {
      const member = this.#newMember();
      this.#members.push(member);
      this.repeat(() => this.#step(member));
    }
    await this.pass(2000);
    await this.suffer();
    this.#isChurning = false;
    // A join that was given up may arrive after its member has left, and must time out.
    for (let round = 0; round === 0 || (round < 10 && this.#counts() !== '1,2,2,2'); round += 1)
      await this.pass(8000);
    deepStrictEqual(this.#counts(), '1,2,2,2');
    const view = (): unknown => this.#members.map(({ memberEpoch, owned }) => [memberEpoch, owned]);
    const before = view();
    await this.suffer();
    deepStrictEqual(view(), before, 'A failover has caused a rebalance');
  }

  #counts(): string {
    return this.#members
      .map(({ owned }) => owned.length)
      .sort()
      .join();
  }

  #newMember(): Member {
    this.#idCount += 1;
    return {
      memberId: `member-${this.#idCount}`,
      memberEpoch: 0,
      owned: [],
      joinedAfter: this.#highestEpoch,
      isFull: true,
      node: 0,
    };
  }

  async #step(member: Member): Promise<void> {
    if (this.#isChurning && member.memberEpoch > 0 && chance(this.random, 0.08))
      Object.assign(member, { memberEpoch: -1, owned: [] });
    const response = await this.#heartbeat(member);
    member.isFull = response === null;
    if (response === null) member.node = this.anyNode();
    else if (member.memberEpoch === -1) Object.assign(member, this.#newMember());
    else {
      const { errorCode, memberEpoch, assignment } = response;
      deepStrictEqual(errorCode, 0);
      ok(
        memberEpoch >= member.memberEpoch && memberEpoch > member.joinedAfter,
        `Epoch ${memberEpoch} is used again`,
      );
      member.memberEpoch = memberEpoch;
      this.#highestEpoch = Math.max(this.#highestEpoch, memberEpoch);
      if (assignment !== null)
        await this.#adopt(
          member,
          assignment.topicPartitions.flatMap((each) => each.partitions),
        );
    }
  }

  /** @returns null if the coordinator is elsewhere, or the response is lost. */
  async #heartbeat({ memberId, memberEpoch, owned, isFull, node }: Member) {
    const client = this.connect(node);
    const topicPartitions =
      owned.length === 0 ? [] : [{ topicId: this.#topicId, partitions: owned }];
    const rest = isFull
      ? {
          subscribedTopicRegex: 'eve.*',
          serverAssignor: this.#assignor,
          rebalanceTimeoutMs: 300_000,
        }
      : {};
    const response = await this.attempt(
      client.call(KAFKA_APIS.ConsumerGroupHeartbeat, 1, {
        groupId,
        memberId,
        memberEpoch,
        topicPartitions,
        ...rest,
      }),
    );
    client.stream.end();
    return response?.errorCode === KAFKA_ERROR.NOT_COORDINATOR || chance(this.random, 0.1)
      ? null
      : response;
  }

  async #adopt(member: Member, partitions: readonly number[]): Promise<void> {
    if (member.owned.some((each) => !partitions.includes(each))) await this.idle(0, 500);
    member.owned = partitions;
    const all = this.#members.flatMap(({ owned }) => owned);
    ok(new Set(all).size === all.length, 'A partition has two owners');
  }
}

/** @throws {AssertionError} when a rule is broken. */
export function simulateConsumers(seed: number): Promise<void> {
  return new ConsumerSimulation(seed).simulate();
}
