/** A running group rolls between the classic and the consumer protocol. */
import { expect, test } from '@jest/globals';
import { concatBytes } from '../../../base/binary/bytes.ts';
import {
  decodeAssignment,
  decodeConsumerSubscription,
  encodeAssignment,
} from '../../../protocol/kafka/assignment.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { bytes, int16, int32, list, struct, text } from '../../../protocol/kafka/fields.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { KafkaWriter } from '../../../protocol/kafka/wire.ts';
import { groupTypeOf } from '../../coordinators/groups/groupType.ts';
import type { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { ConsumerGroupHeartbeat, Heartbeat, JoinGroup, LeaveGroup, OffsetCommit, SyncGroup } =
  KAFKA_APIS;
const groupId = 'roll';
const topic = 'topic-1';
const PARTITIONS = [0, 1, 2, 3, 4, 5];
const OWNED = list(struct({ topic: text, partitions: list(int32) }));
const SUBSCRIPTION = struct({ version: int16, topics: list(text), data: bytes, owned: OWNED });

type Kind = 'eager' | 'cooperative' | 'consumer';

/** A consumer that sends one round of requests in each step, and is never fenced. */
class Member {
  owned: readonly number[] = [];
  isBusy = false;
  readonly #client: SimKafkaClient;
  readonly #kind: Kind;
  readonly #instanceId: string | null;
  #id: string;
  #epoch = 0;
  #topicId = '';
  #mustJoin = true;

  constructor(client: SimKafkaClient, kind: Kind, { id = '', isStatic = false }) {
    this.#client = client;
    this.#kind = kind;
    this.#id = kind === 'consumer' ? id : '';
    this.#instanceId = isStatic ? id : null;
  }

  get #claim() {
    return {
      groupId,
      memberId: this.#id,
      groupInstanceId: this.#instanceId,
      generationId: this.#epoch,
    };
  }

  async step(): Promise<number> {
    if (this.#kind === 'consumer') return await this.#beat(this.#epoch);
    const code = this.#mustJoin
      ? await this.#join()
      : (await this.#client.call(Heartbeat, 3, this.#claim)).errorCode;
    this.#mustJoin ||= code !== K.NONE;
    return code;
  }

  async commit(): Promise<number> {
    const topics = [{ name: topic, partitions: [{ partitionIndex: this.owned[0]! }] }];
    const request = { ...this.#claim, generationIdOrMemberEpoch: this.#epoch, topics };
    const version = this.#kind === 'consumer' ? 9 : 7;
    return (await this.#client.call(OffsetCommit, version, request)).topics[0]!.partitions[0]!
      .errorCode;
  }

  async leave(): Promise<void> {
    if (this.#kind === 'consumer') await this.#beat(this.#instanceId === null ? -1 : -2);
    else if (this.#instanceId === null) await this.#client.call(LeaveGroup, 0, this.#claim);
  }

  async #beat(memberEpoch: number): Promise<number> {
    const response = await this.#client.call(ConsumerGroupHeartbeat, 1, {
      ...this.#claim,
      memberEpoch,
      instanceId: this.#instanceId,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: [topic],
      topicPartitions:
        this.owned.length === 0 ? [] : [{ topicId: this.#topicId, partitions: this.owned }],
    });
    if (response.errorCode !== K.NONE) return response.errorCode;
    const { topicId = '', partitions = [] } = response.assignment?.topicPartitions[0] ?? {};
    this.#epoch = response.memberEpoch;
    this.#topicId = topicId;
    this.owned = partitions;
    return K.NONE;
  }

  async #join(): Promise<number> {
    if (this.#kind === 'eager') this.owned = [];
    const writer = new KafkaWriter({ version: 0, isFlexible: false });
    SUBSCRIPTION.write(writer, {
      version: 1,
      topics: [topic],
      owned: [{ topic, partitions: this.owned }],
    });
    const joined = await this.#client.call(JoinGroup, 5, {
      ...this.#claim,
      sessionTimeoutMs: 60_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: [{ name: this.#kind, metadata: concatBytes(writer.parts()) }],
    });
    // A classic group stores a member only from its first generation on.
    if (joined.errorCode === K.UNKNOWN_MEMBER_ID && this.#epoch === 0) {
      this.#id = '';
      return K.MEMBER_ID_REQUIRED;
    }
    this.#id ||= joined.memberId;
    if (joined.errorCode !== K.NONE) return joined.errorCode;
    this.#epoch = joined.generationId;
    const synced = await this.#client.call(SyncGroup, 3, {
      ...this.#claim,
      assignments: assign(joined.members),
    });
    if (synced.errorCode !== K.NONE) return synced.errorCode;
    const assigned = decodeAssignment(synced.assignment)[0]?.partitions ?? [];
    this.#mustJoin = this.owned.some((each) => !assigned.includes(each));
    this.owned = assigned;
    return K.NONE;
  }
}

/** Round robin, without the partitions that another member still has. */
function assign(members: readonly { memberId: string; metadata: Uint8Array }[]) {
  const owned = members.map(
    ({ metadata }) => decodeConsumerSubscription(metadata).owned[0]!.partitions,
  );
  return members.map(({ memberId }, at) => {
    const taken = owned.toSpliced(at, 1).flat();
    const partitions = PARTITIONS.filter(
      (each) => each % members.length === at && !taken.includes(each),
    );
    return { memberId, assignment: encodeAssignment([{ topic, partitions }]) };
  });
}

const RETRIED: number[] = [
  K.NONE,
  K.REBALANCE_IN_PROGRESS,
  K.MEMBER_ID_REQUIRED,
  K.NOT_COORDINATOR,
];

async function run(world: ConfiguredCluster, members: Member[], stepCount: number): Promise<void> {
  const codes: number[] = [];
  for (let step = 0; step < stepCount; step += 1) {
    const member = members[step % members.length]!;
    if (!member.isBusy) {
      member.isBusy = true;
      void member.step().then((code) => {
        codes.push(code);
        member.isBusy = false;
      });
    }
    await world.run(100);
    const owned = members.flatMap((each) => each.owned);
    expect(owned).toEqual([...new Set(owned)]);
  }
  expect(codes.filter((code) => !RETRIED.includes(code))).toEqual([]);
}

/** Makes the node restore the group from the metadata, as a new coordinator would. */
async function failOver(world: ConfiguredCluster): Promise<void> {
  const { epoch: expectedEpoch, nodeId } = world.metadata.coordinators.get(groupId)!;
  const { metadata } = world.cluster.machines[0]!.parts!;
  await world.wait(
    metadata.propose({ type: 'NameCoordinator', group: groupId, nodeId, expectedEpoch }),
  );
}

test.each([
  ['eager', false],
  ['cooperative', false],
  ['eager', true],
  ['cooperative', true],
] as const)(
  '%s members (static: %s) switch protocols and back, with one owner throughout',
  async (classic, isStatic) => {
    const world = new ConfiguredCluster(1);
    await world.start();
    await world.create({}, { numPartitions: PARTITIONS.length });
    const start = (kind: Kind, at: number): Member =>
      new Member(world.connect(0), kind, { id: `m${at}`, isStatic });
    const members = [0, 1, 2].map((at) => start(classic, at));
    await run(world, members, 90);
    const types: string[] = [];
    for (const kind of ['consumer', classic] as const) {
      for (const at of members.keys()) {
        await world.wait(members[at]!.leave());
        await run(world, members.toSpliced(at, 1), 3);
        members[at] = start(kind, at);
        await run(world, members, 6);
        await failOver(world);
        await run(world, members, 45);
        for (const member of members)
          expect([member.owned.length, await world.wait(member.commit())]).toEqual([2, K.NONE]);
        types.push(groupTypeOf(world.metadata, groupId));
      }
    }
    expect([types.indexOf('classic'), world.cluster.bugs]).toEqual([5, []]);
  },
);
