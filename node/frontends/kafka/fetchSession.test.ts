/** Incremental fetch sessions, and reads from the consumer's zone. */
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { SeededRandom } from '../../../base/system/random.ts';
import { offset } from '../../../base/units.ts';
import { Client } from '../../../client/client.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { FetchForwarder } from '../../log/read/fetchForwarder.ts';
import { LogReader } from '../../log/read/logReader.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { SimClock, SimProcess } from '../../sim/simProcess.ts';
import { KafkaCluster, TOPIC } from '../../testing/kafkaCluster.ts';
import { RECHECK_MS } from './fetchSession.ts';
import { REDIRECT_INTERVAL_MS } from './rackRedirects.ts';
import { keepClients } from '../../testing/keepClients.ts';

const { CreatePartitions, DeleteTopics, Fetch } = KAFKA_APIS;
const WAIT_MS = 400;
let stage: KafkaCluster;

beforeEach(async () => {
  stage = new KafkaCluster();
  for (const machine of stage.machines) machine.location = { zone: `z${machine.nodeId}`, host: '' };
  await stage.start(1);
});
afterEach(() => void jest.restoreAllMocks());

/** The members of partition 0's open segment, the advertised leader first. */
function members(): Machine[] {
  const open = stage.segments().findLast(({ partition }) => partition === 0)!;
  return open.ensemble.map(({ nodeId }) => stage.node(nodeId));
}

function at(fetchOffset: number, numbers = [0], topic = TOPIC): SentBy<typeof Fetch> {
  const partitions = numbers.map((partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 1e5,
  }));
  return { topics: [{ topic, partitions }] };
}

/** One connection, which continues its session as a client does. */
class Consumer {
  readonly client: SimKafkaClient;
  sessionId = 0;
  sessionEpoch = 0;

  constructor(machine: Machine) {
    this.client = new SimKafkaClient(stage.clients.streams, clientAddressOf(machine));
  }

  async send(request: SentBy<typeof Fetch> = {}, version = 12) {
    const { sessionId, sessionEpoch } = this;
    const startMs = stage.cluster.scheduler.nowMs;
    const usual = { sessionId, sessionEpoch, minBytes: 1, maxWaitMs: WAIT_MS };
    const response = await this.client.call(Fetch, version, { ...usual, ...request });
    if (response.errorCode === 0) {
      this.sessionId = response.sessionId;
      this.sessionEpoch = response.sessionId === 0 ? 0 : sessionEpoch + 1;
    }
    return {
      errorCode: response.errorCode,
      hasWaited: stage.cluster.scheduler.nowMs - startMs > 0.9 * WAIT_MS,
      news: response.responses
        .flatMap(({ partitions }) => partitions)
        .map((each) => {
          if (each.errorCode !== 0) return `error ${each.errorCode}`;
          if (each.records!.length > 0) return `records, end ${each.highWatermark}`;
          return each.preferredReadReplica < 0
            ? `end ${each.highWatermark}`
            : `node ${each.preferredReadReplica}`;
        }),
    };
  }

  fetch(request?: SentBy<typeof Fetch>, version?: number) {
    return stage.cluster.settled(this.send(request, version));
  }

  async idle(request: SentBy<typeof Fetch> = {}): Promise<this> {
    await this.fetch({ ...at(1), ...request });
    expect(await this.fetch(request)).toEqual({ errorCode: 0, hasWaited: true, news: [] });
    return this;
  }
}

function cutOff(follower: Machine): void {
  const { leader } = stage.segments().at(-1)!;
  stage.cluster.network.cut(stage.node(leader.nodeId).address, follower.address);
}

describe('a fetch session', () => {
  test('returns only what has changed, and ends with its last partition', async () => {
    await stage.call(CreatePartitions, { topics: [{ name: TOPIC, count: 2, assignments: null }] });
    const consumer = new Consumer(stage.node());
    expect((await consumer.fetch(at(0, [0, 1]))).news).toEqual(['records, end 1', 'end 0']);
    expect((await consumer.fetch()).news).toEqual(['records, end 1']);
    expect((await consumer.fetch(at(1))).news).toEqual([]);
    await consumer.fetch({ forgottenTopicsData: [{ topic: TOPIC, partitions: [0] }] });
    await stage.produce(1);
    expect((await consumer.fetch()).news).toEqual([]);
    await consumer.fetch({ forgottenTopicsData: [{ topic: TOPIC, partitions: [1] }] });
    expect(consumer.sessionId).toBe(0);
  });

  test('rejects a wrong epoch, a change to topic ids, and another connection', async () => {
    const consumer = await new Consumer(stage.node()).idle();
    const { sessionId, sessionEpoch } = consumer;
    expect(
      [
        await consumer.fetch({ sessionEpoch: 9 }),
        await consumer.fetch({}, 13),
        await new Consumer(stage.node()).fetch({ sessionId, sessionEpoch }),
        await consumer.fetch(),
      ].map(({ errorCode }) => errorCode),
    ).toEqual([
      KAFKA_ERROR.INVALID_FETCH_SESSION_EPOCH,
      KAFKA_ERROR.FETCH_SESSION_TOPIC_ID_ERROR,
      KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND,
      0,
    ]);
  });

  test('does not read an idle partition, until the client seeks or the topic is deleted', async () => {
    const consumer = await new Consumer(members()[1]!).idle();
    const reads = jest.spyOn(LogReader.prototype, 'readHere');
    expect(await consumer.fetch()).toMatchObject({ hasWaited: true, news: [] });
    expect(reads.mock.calls.length).toBe(0);
    expect((await consumer.fetch(at(0))).news).toEqual(['records, end 1']);
    await consumer.idle();
    await stage.call(DeleteTopics, { topics: [{ name: TOPIC }], timeoutMs: 1000 });
    expect((await consumer.fetch()).news).toEqual([
      `error ${KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION}`,
    ]);
  });

  test.each([0, 1])(
    'wakes for a record on every node, at isolation level %d',
    async (isolationLevel) => {
      const consumers = stage.machines.map((machine) => new Consumer(machine));
      const sendAll = (request = {}) =>
        Promise.all(consumers.map((each) => each.send({ isolationLevel, ...request })));
      for (const end of [1, 2, 4, 5]) {
        if (end === 4) await stage.produce(1); // rolls the segment over
        await stage.cluster.run(100);
        await stage.cluster.settled(sendAll(at(end)));
        await stage.cluster.settled(sendAll());
        const polls = sendAll();
        await stage.cluster.run(50);
        await stage.produce(1);
        for (const poll of await stage.cluster.settled(polls)) {
          expect(poll).toMatchObject({ hasWaited: false, news: [`records, end ${end + 1}`] });
        }
      }
    },
  );

  test('returns the record of an idle partition while it waits for another', async () => {
    await stage.call(CreatePartitions, { topics: [{ name: TOPIC, count: 2, assignments: null }] });
    const consumer = await new Consumer(members()[0]!).idle();
    const poll = consumer.send(at(0, [1]));
    await stage.cluster.run(50);
    await stage.produce(1);
    const { hasWaited, news } = await stage.cluster.settled(poll);
    expect([hasWaited, news.toSorted()]).toEqual([false, ['end 0', 'records, end 2']]);
  });

  test('on a distant follower, responds as soon as the record is there', async () => {
    const distanceMs = 30;
    const follower = members()[2]!;
    const consumer = await new Consumer(follower).idle();
    stage.cluster.network.distancesMs.set(follower.address, distanceMs);
    await stage.produce(1);
    expect((await consumer.fetch()).news).toEqual(['records, end 2']);

    const poll = consumer.send(at(2));
    await stage.cluster.run(3 * distanceMs);
    await stage.produce(1);
    const acknowledgedMs = stage.cluster.scheduler.nowMs;
    expect((await stage.cluster.settled(poll)).news).toEqual(['records, end 3']);
    expect(stage.cluster.scheduler.nowMs - acknowledgedMs).toBeLessThan(2 * distanceMs);
  });

  test('does not stay silent on a replica that is cut off', async () => {
    const follower = members()[2]!;
    const consumer = await new Consumer(follower).idle();
    keepClients(follower);
    stage.cluster.network.isolate(follower.address);
    await stage.cluster.run(RECHECK_MS);
    expect((await consumer.fetch()).news).toEqual([`error ${KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER}`]);
  });

  test('is not opened or grown beyond the memory limit, which a disconnect frees', async () => {
    const large = at(0, [...Array(700).keys()], 'x'.repeat(30_000));
    const first = new Consumer(stage.node());
    const second = new Consumer(stage.node());
    await first.fetch(large);
    expect((await second.fetch(large)).news).toHaveLength(700);
    expect([first.sessionId, second.sessionId]).toEqual([1, 0]);
    await second.fetch(at(0));
    expect((await second.fetch(large)).errorCode).toBe(KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND);
    first.client.stream.end();
    await stage.cluster.run(100);
    await second.fetch({ ...large, sessionEpoch: 0 });
    expect(second.sessionId).toBe(2);
  });
});

describe('a consumer with a zone', () => {
  const near = (machine: Machine, from = 0) => ({ ...at(from), rackId: machine.location.zone });

  test('is redirected without a wait, and served if it comes back', async () => {
    const [leader, follower] = members() as [Machine, Machine];
    const consumer = new Consumer(leader);
    const redirected = { hasWaited: false, news: [`node ${follower.nodeId}`] };
    expect(await consumer.fetch(near(follower, 1))).toMatchObject(redirected);
    expect((await consumer.fetch(near(follower))).news).toEqual(['records, end 1']);
    await stage.cluster.run(REDIRECT_INTERVAL_MS);
    expect(await consumer.fetch(near(follower))).toMatchObject(redirected);
  });

  test('is not redirected by a follower, within its zone, or to a node without a replica', async () => {
    const [leader, follower, other] = members() as [Machine, Machine, Machine];
    const outsider = stage.machines.find((machine) => !members().includes(machine))!;
    for (const [to, home] of [
      [follower, other],
      [leader, leader],
      [leader, outsider],
    ] as const) {
      expect((await new Consumer(to).fetch(near(home))).news).toEqual(['records, end 1']);
    }
  });

  test('is not redirected to a replica that lags', async () => {
    for (let i = 0; i < 4; i += 1) await stage.produce(1); // now another member leads the segment
    const [advertised, ...others] = members() as [Machine, Machine, Machine];
    const lagging = others.find(({ nodeId }) => nodeId !== stage.segments().at(-1)!.leader.nodeId)!;
    cutOff(lagging);
    await stage.produce(1, advertised);
    expect((await new Consumer(advertised).fetch(near(lagging))).news).toEqual(['records, end 6']);
  });

  test('waits for a replica that trails a little, but not for one that lags', async () => {
    const [leader, , follower] = members() as [Machine, Machine, Machine];
    const consumer = new Consumer(follower);
    const forwarded = jest.spyOn(FetchForwarder.prototype, 'forward');
    const local = jest.spyOn(follower.parts!.host, 'highWatermark').mockReturnValue(offset(0));
    expect((await consumer.fetch(near(follower))).news).toEqual(['records, end 1']);
    expect(forwarded.mock.calls.length).toBe(1);
    leader.clock!.setTimer(40, () => local.mockRestore());
    expect((await consumer.fetch(near(follower))).news).toEqual(['records, end 1']);
    expect(forwarded.mock.calls.length).toBe(1);
  });

  test('gets a sealed segment from a replica in the zone of its node', async () => {
    const holders = members();
    const outsider = stage.machines.find((machine) => !holders.includes(machine))!;
    for (let i = 0; i < 4; i += 1) await stage.produce(1);
    stage.cluster.kill(outsider);
    outsider.location = holders[2]!.location;
    stage.cluster.start(outsider);
    await stage.cluster.run(3000);
    const reads = holders.map(({ parts }) => jest.spyOn(parts!.host, 'read'));
    expect((await new Consumer(outsider).fetch(at(0))).news).toEqual(['records, end 5']);
    expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 1]);
  });

  test('reads from that replica with the library, and from the leader once it is lost', async () => {
    const [leader, , follower] = members() as [Machine, Machine, Machine];
    const clock = new SimClock(stage.cluster.scheduler, new SimProcess(), { offsetMs: 0 });
    const world = {
      clock,
      random: new SeededRandom(1),
      network: stage.clients.streams.network(null),
    };
    const client = new Client(world, { addresses: [clientAddressOf(leader)] });
    const reads = members().map(({ parts }) => jest.spyOn(parts!.host, 'read'));
    const consumer = await stage.cluster.settled(
      client.consumer({ topic: TOPIC, zone: follower.location.zone }),
    );
    const records = consumer[Symbol.asyncIterator]();
    expect((await stage.cluster.settled(records.next())).value).toMatchObject({ offset: 0 });
    expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 1]);
    stage.cluster.network.isolate(follower.address);
    await stage.produce(1, leader);
    expect((await stage.cluster.settled(records.next(), 15_000)).value).toMatchObject({
      offset: 1,
    });
    client.abort();
  });
});
