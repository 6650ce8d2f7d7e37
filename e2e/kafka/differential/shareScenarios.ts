/** Share groups, request by request. */
import { assertDefined } from '../../../base/assert.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { type Request, Wire } from '../wire.ts';
import { batchOf } from '../batches.ts';
import { configureGroup, describeEachWay } from './consumerScenarios.ts';
import type { Scenario } from './scenario.ts';
import { type Session, TIMEOUT_MS, scripted } from './session.ts';

const ACCEPT = 1;
const RELEASE = 2;
const REJECT = 3;
const RENEW = 4;
const RECORD_LIMIT_MODE = 1;

/** The first offset, the last one, and the types. */
type Ack = readonly [number, number, ...number[]];

/** One member's share session with the leader of partition 0. */
class Worker {
  epoch = 0;
  readonly wire = new Wire();
  readonly #session: Session;
  readonly #place: { readonly address: string; readonly topicId: string };
  readonly #claim: { readonly groupId: string; readonly memberId: string };

  constructor(session: Session, memberId: string, place: { address: string; topicId: string }) {
    this.#session = session;
    this.#place = place;
    this.#claim = { groupId: session.prefix, memberId };
  }

  /** Kafka assigns a partition only after it has initialized it. */
  async join(): Promise<void> {
    const group = this.#claim.groupId;
    let memberEpoch = 0;
    await waitFor('a partition is assigned', TIMEOUT_MS, async () => {
      const response = await this.#session.send(
        'ShareGroupHeartbeat',
        { ...this.#claim, memberEpoch, subscribedTopicNames: [group] },
        { group },
      );
      ({ memberEpoch } = response);
      return response.assignment?.topicPartitions.length === 1;
    });
  }

  async beat(memberEpoch: number): Promise<void> {
    await this.#session.observe(
      'ShareGroupHeartbeat',
      { ...this.#claim, memberEpoch },
      { group: this.#claim.groupId },
    );
  }

  #requestOf(acks: readonly Ack[]) {
    const acknowledgementBatches = acks.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }));
    return {
      ...this.#claim,
      shareSessionEpoch: this.epoch,
      topics: [{ topicId: this.#place.topicId, partitions: [{ acknowledgementBatches }] }],
    };
  }

  /** Compares records one by one, since both systems may cut their ranges anywhere. */
  async fetch(shown: string, request: Request<'ShareFetch'>, ...acks: Ack[]): Promise<void> {
    const sent = {
      ...this.#requestOf(acks),
      maxWaitMs: TIMEOUT_MS / 2,
      minBytes: 1,
      batchSize: 500,
      shareAcquireMode: RECORD_LIMIT_MODE,
      ...request,
    };
    const response = await this.wire.send(this.#place.address, 'ShareFetch', 2, sent);
    if (response.errorCode === 0) this.epoch += 1;
    const {
      acquiredRecords = [],
      errorCode = 0,
      acknowledgeErrorCode = 0,
    } = response.responses[0]?.partitions[0] ?? {};
    const records = acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
      Array.from(
        { length: lastOffset + 1 - firstOffset },
        (_, at) => `${firstOffset + at} x${deliveryCount}`,
      ),
    );
    const view = (): unknown => ({
      ...response,
      responses: { errorCode, acknowledgeErrorCode, records },
    });
    this.#session.record('ShareFetch', sent, response, { shown, view });
  }

  async acknowledge(
    shown: string,
    request: Request<'ShareAcknowledge'>,
    ...acks: Ack[]
  ): Promise<void> {
    const sent = { ...this.#requestOf(acks), ...request };
    const response = await this.wire.send(this.#place.address, 'ShareAcknowledge', 2, sent);
    if (response.errorCode === 0) this.epoch += 1;
    this.#session.record('ShareAcknowledge', sent, response, { shown });
  }
}

function withWorkers(
  name: string,
  script: (session: Session, a: Worker, b: Worker) => Promise<void>,
): Scenario {
  return scripted(name, async (session) => {
    await configureGroup(session, {
      'share.auto.offset.reset': 'earliest',
      'share.delivery.count.limit': '2',
      'share.record.lock.duration.ms': '60000',
    });
    const records = batchOf(Array.from({ length: 8 }, () => ({ timestampMs: 1, value: 'v' })));
    await session.send('Produce', {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name, partitionData: [{ records }] }],
    });
    await session.settle();
    const {
      topics: [topic],
      brokers,
    } = await session.send('Metadata', { topics: [{ name }] });
    const { host, port } = assertDefined(
      brokers.find(({ nodeId }) => nodeId === topic?.partitions[0]?.leaderId),
      'There is a leader',
    );
    const place = { address: `${host}:${port}`, topicId: topic?.topicId ?? '' };
    const a = new Worker(session, 'a', place);
    const b = new Worker(session, 'b', place);
    try {
      await a.join();
      await script(session, a, b);
    } finally {
      a.wire.close();
      b.wire.close();
    }
  });
}

async function locks(_: Session, a: Worker, b: Worker): Promise<void> {
  await b.join();
  await a.fetch('without a session', { shareSessionEpoch: 1, maxRecords: 1 });
  await a.fetch('opens with an acknowledgement', { maxRecords: 1 }, [0, 0, ACCEPT]);
  await a.acknowledge('cannot open', {});
  await a.fetch('the first records', { maxRecords: 4 });
  await b.fetch('the next records', { maxRecords: 4 });
  await a.fetch('a wrong epoch', { shareSessionEpoch: 7, maxRecords: 1 });
  await a.fetch('everything is locked', { maxRecords: 4, maxWaitMs: 100 });
  await a.acknowledge("another member's record", {}, [3, 4, ACCEPT]);
  await a.acknowledge('out of order', {}, [2, 2, ACCEPT], [1, 1, ACCEPT]);
  await a.acknowledge('too few types', {}, [0, 2, ACCEPT, ACCEPT]);
  await a.acknowledge('an unknown type', {}, [0, 0, 9]);
  await a.acknowledge('a renewal that is not announced', {}, [0, 0, RENEW]);
  await a.acknowledge('a renewal', { isRenewAck: true }, [0, 0, RENEW]);
  await a.acknowledge('one by one', {}, [0, 3, ACCEPT, RELEASE, REJECT, ACCEPT]);
  await a.acknowledge('again', {}, [0, 0, ACCEPT]);
  await a.acknowledge('a released record', {}, [1, 1, ACCEPT]);
  await b.fetch('acknowledges, and gets the released record', { maxRecords: 4 }, [4, 5, ACCEPT]);
  await b.acknowledge('the last release', {}, [1, 1, RELEASE]);
  await a.fetch('nothing beyond the delivery limit', { maxRecords: 4, maxWaitMs: 100 });
  await b.acknowledge('closes', { shareSessionEpoch: -1 }, [6, 6, ACCEPT]);
  await b.acknowledge('after closing', {}, [7, 7, ACCEPT]);
  await a.fetch('what the closed session had', { maxRecords: 4 });
}

async function administration(session: Session, a: Worker, b: Worker): Promise<void> {
  const { prefix: group } = session;
  const offsets = (): Promise<unknown> =>
    session.observe(
      'DescribeShareGroupOffsets',
      { groups: [{ groupId: group, topics: null }] },
      { group, version: 1 },
    );
  const topics = [group, 'no-such-topic'].map((topicName) => ({
    topicName,
    partitions: [{ startOffset: 6 }],
  }));
  const change = async (): Promise<void> => {
    await session.observe('AlterShareGroupOffsets', { groupId: group, topics }, { group });
    await offsets();
    await session.observe('DeleteShareGroupOffsets', { groupId: group, topics }, { group });
    await offsets();
    await session.observe('DeleteGroups', { groupsNames: [group] }, { group });
  };
  await configureGroup(session, { 'share.auto.offset.reset': 'never' });
  await configureGroup(session, { 'no.such.config': '1' });
  await a.fetch('some records', { maxRecords: 4 });
  await a.acknowledge('all but the first', {}, [1, 3, ACCEPT]);
  await describeEachWay(session);
  await a.beat(99);
  await b.beat(1);
  await b.beat(0);
  await session.observe(
    'OffsetCommit',
    { groupId: group, topics: [{ name: group, partitions: [{}] }] },
    { group, version: 9 },
  );
  await change();
  await a.beat(-1);
  await describeEachWay(session);
  await session.observe(
    'JoinGroup',
    {
      groupId: group,
      sessionTimeoutMs: 6000,
      protocolType: 'consumer',
      protocols: [{ name: 'range' }],
    },
    { group },
  );
  await session.observe(
    'ConsumerGroupHeartbeat',
    {
      groupId: group,
      memberId: 'c',
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: [group],
      topicPartitions: [],
    },
    { group },
  );
  await change();
  await describeEachWay(session);
}

export const SHARE_SCENARIOS: readonly Scenario[] = [
  withWorkers('share-locks', locks),
  withWorkers('share-admin', administration),
];
