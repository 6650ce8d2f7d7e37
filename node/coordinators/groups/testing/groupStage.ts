/** A simulated cluster with the topics `t` and `u`, and the requests of Kafka's consumers. */
import { assert, assertDefined } from '../../../../base/assert.ts';
import { FEATURE_LEVEL_MAX } from '../../../../base/cluster/features.ts';
import { APIS } from '../../../../protocol/client/apis.ts';
import type { AnyKafkaApi } from '../../../../protocol/kafka/api.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import type { AnswerOf, SentBy } from '../../../../protocol/kafka/clientFrames.ts';
import { SimBinaryClient } from '../../../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../../../sim/simClients.ts';
import { SimCluster } from '../../../sim/simCluster.ts';
import type { Machine, SimClusterOptions } from '../../../sim/simCluster.ts';
import { SimKafkaClient } from '../../../sim/simKafkaClient.ts';

const { FindCoordinator, JoinGroup, SyncGroup, OffsetCommit, OffsetFetch, DescribeGroups } =
  KAFKA_APIS;
/** A ConsumerProtocolSubscription to the topic `t`. */
const SUBSCRIPTION = Uint8Array.of(0, 0, 0, 0, 0, 1, 0, 1, 0x74, 0, 0, 0, 0);
const SESSION_MS = 10_000;

/** Identifies a member in a request. */
export interface Claim {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}

type Committed = Omit<
  NonNullable<NonNullable<SentBy<typeof OffsetCommit>['topics']>[number]['partitions']>[number],
  'partitionIndex'
>;

export class GroupStage {
  readonly cluster: SimCluster;
  readonly #clients: SimClients;
  /** The group that requests are about. */
  groupId = 'g';
  /** The node that gets them. */
  nodeId = 1;

  constructor(options: Partial<SimClusterOptions> = {}) {
    this.cluster = new SimCluster({ seed: 1, nodeCount: 3, ...options });
    this.#clients = new SimClients(this.cluster);
  }

  async start(topics: readonly string[] = ['t', 'u']): Promise<void> {
    await this.cluster.startAll();
    const isReady = ({ parts }: Machine): boolean =>
      parts?.session.stayingNodeIds.size === this.cluster.machines.length &&
      parts.metadata.state.featureLevel === FEATURE_LEVEL_MAX;
    await this.cluster.runUntil(() => this.cluster.machines.every(isReady), 60_000);
    for (const name of topics) {
      await this.wait(
        this.binary().call(APIS.CreateTopic, { name, partitions: 2, ifNotExists: true }),
      );
    }
    await this.findCoordinator();
  }

  get machine(): Machine {
    return assertDefined(this.cluster.machines[this.nodeId - 1], 'The node must exist');
  }

  /** The claim of a non-member. */
  get outsider(): Claim {
    return { groupId: this.groupId, memberId: '', generationId: -1, groupInstanceId: null };
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.cluster.settled(promise);
  }

  binary(): SimBinaryClient {
    return new SimBinaryClient(this.#clients.streams, clientAddressOf(this.machine));
  }

  /** Sends a request on a new connection. */
  send<Api extends AnyKafkaApi>(
    api: Api,
    version: number,
    request: SentBy<Api>,
  ): Promise<AnswerOf<Api>> {
    const client = new SimKafkaClient(this.#clients.streams, clientAddressOf(this.machine));
    return client.call(api, version, request);
  }

  /** The same, and runs the cluster until the response arrives. */
  call<Api extends AnyKafkaApi>(
    api: Api,
    version: number,
    request: SentBy<Api>,
  ): Promise<AnswerOf<Api>> {
    return this.wait(this.send(api, version, request));
  }

  async findCoordinator(): Promise<void> {
    this.nodeId = (await this.call(FindCoordinator, 3, { key: this.groupId })).nodeId;
  }

  /** Fails the coordinator, and finds its successor. */
  async failOver(fault = (machine: Machine) => this.cluster.kill(machine)): Promise<void> {
    const old = this.nodeId;
    fault(this.machine);
    await this.cluster.run(4000);
    this.nodeId = (old % 3) + 1;
    await this.findCoordinator();
    assert(this.nodeId !== old, 'Another node must coordinate the group');
  }

  async join(member: Partial<Claim> = {}, { sessionTimeoutMs = SESSION_MS } = {}): Promise<Claim> {
    const claim = { ...this.outsider, ...member };
    const protocols = [{ name: 'range', metadata: SUBSCRIPTION }];
    const request = { ...claim, sessionTimeoutMs, protocolType: 'consumer', protocols };
    // Version 3 needs no second request for the member id.
    const joined = await this.send(JoinGroup, claim.groupInstanceId === null ? 3 : 9, request);
    assert(joined.errorCode === 0, `JoinGroup has failed with ${joined.errorCode}`);
    return { ...claim, memberId: joined.memberId, generationId: joined.generationId };
  }

  /** The leader assigns each member its index. @returns what each has received. */
  async sync(members: readonly Claim[]): Promise<readonly (number | undefined)[]> {
    const assignments = members.map(({ memberId }, at) => ({
      memberId,
      assignment: Uint8Array.of(at),
    }));
    const synced = members.map((member) => this.send(SyncGroup, 3, { ...member, assignments }));
    return (await this.wait(Promise.all(synced))).map(({ assignment }) => assignment[0]);
  }

  /** Commits in partition 0. @returns the error code. */
  async commit(claim: Claim, committed: Committed, name = 't'): Promise<number | undefined> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, ...committed }] }];
    const request = { ...claim, generationIdOrMemberEpoch: claim.generationId, topics };
    return (await this.call(OffsetCommit, 8, request)).topics[0]?.partitions[0]?.errorCode;
  }

  async committed(name = 't'): Promise<Committed | undefined> {
    const request = { groupId: this.groupId, topics: [{ name, partitionIndexes: [0] }] };
    return (await this.call(OffsetFetch, 7, request)).topics[0]?.partitions[0];
  }

  async describe(): Promise<AnswerOf<typeof DescribeGroups>['groups'][number] | undefined> {
    const request = { groups: [this.groupId], includeAuthorizedOperations: true };
    return (await this.call(DescribeGroups, 6, request)).groups[0];
  }
}
