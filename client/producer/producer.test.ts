/**
 * The producer against a scripted cluster: nothing lost, nothing twice, nothing out of order,
 * nothing unbounded.
 */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { SeededRandom, chance, pick } from '../../base/system/random.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { BATCH_FIELD, recordsCountOf } from '../../protocol/recordBatch.ts';
import type { OutgoingRecord } from '../../protocol/outgoingRecord.ts';
import { PIPELINE_WINDOW_MAX } from '../../protocol/producerPipeline.ts';
import { RecordIterator } from '../../protocol/recordIterator.ts';
import { EXPIRY_CHECK_MS, LEADERLESS_BACK_OFF_MAX_MS } from './partitionSender.ts';
import type { Producer } from './producer.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import type { Fate, Seen } from '../testing/fakeSession.ts';
import { bytesOf, numbered, sendNumbered } from '../testing/records.ts';

/** A record more than one batch holds of these. */
const BATCH_BYTES = 512;

function failure(code: ErrorCode): WalrusError {
  return new WalrusError(code, `Scripted ${code}`);
}

/** Gives the Produce requests these fates, one after the other; later ones are served. */
function scriptProduce(cluster: FakeCluster, fates: readonly Fate[]): void {
  let at = 0;
  cluster.onRequest = ({ call }) => (call.name === 'Produce' ? fates[at++] : undefined);
}

async function started(
  options: Partial<Parameters<ReturnType<FakeCluster['client']>['producer']>[0]> = {},
  { nodesCount = 3, partitions = 1, seed = 1 } = {},
): Promise<{ cluster: FakeCluster; producer: Producer }> {
  const cluster = new FakeCluster(nodesCount, seed);
  cluster.addTopic('t', partitions);
  const client = cluster.client();
  const producer = await cluster.until(
    client.producer({ topic: 't', batchBytes: BATCH_BYTES, ...options }),
  );
  return { cluster, producer };
}

async function sendAndClose(
  cluster: FakeCluster,
  producer: Producer,
  count: number,
): Promise<void> {
  await cluster.until(sendNumbered(producer, count));
  await cluster.until(producer.close(), 200_000);
}

describe('retries store each record once, in order', () => {
  const scripts: Record<string, readonly Fate[]> = {
    'no failure': [],
    'a lost request': ['CloseBefore'],
    'a lost reply': ['CloseAfter'],
    'a lost reply in the middle of the window': [undefined, undefined, 'CloseAfter'],
    'replies lost again and again': ['CloseAfter', 'CloseAfter', 'CloseBefore', 'CloseAfter'],
    'a sealed segment': [failure('SEGMENT_SEALED')],
    'one refused, those behind it not': [undefined, failure('NOT_ENOUGH_REPLICAS')],
    'an unknown outcome': [undefined, failure('TIMED_OUT'), undefined, failure('TIMED_OUT')],
    'an overload': [failure('OVERLOADED'), failure('OVERLOADED')],
    'no answer at all': ['Silence'],
  };
  test.each(Object.entries(scripts))('%s', async (_, fates) => {
    const { cluster, producer } = await started();
    scriptProduce(cluster, fates);
    await sendAndClose(cluster, producer, 20);
    expect(cluster.log('t').values()).toEqual(numbered(20));
    expect(producer.counts).toMatchObject({ acknowledgedRecords: 20, failedRecords: 0 });
    expect(producer.bufferedBytes).toBe(0);
  });

  test('a retry keeps its sequence number', async () => {
    const { cluster, producer } = await started();
    scriptProduce(cluster, ['CloseAfter']);
    await sendAndClose(cluster, producer, 1);
    const sent = cluster.seen.flatMap(({ call }) =>
      call.name === 'Produce' ? [Buffer.from(call.request.batches).toString('hex')] : [],
    );
    expect(sent).toHaveLength(2);
    expect(sent[1]).toBe(sent[0]);
  });

  test.each(testSeeds(8))('under random faults, seed %d', async (seed) => {
    const { cluster, producer } = await started();
    const random = new SeededRandom(seed);
    const codes: readonly Fate[] = [
      'CloseBefore',
      'CloseAfter',
      'Silence',
      failure('NOT_LEADER'),
      failure('SEGMENT_SEALED'),
      failure('TIMED_OUT'),
    ];
    cluster.onRequest = ({ call }: Seen) => {
      if (call.name !== 'Produce') return undefined;
      if (chance(random, 0.1)) cluster.setLeader('t', 0, random.uint32() % 3);
      return chance(random, 0.3) ? pick(random, codes) : undefined;
    };
    await cluster.until(sendNumbered(producer, 60));
    await cluster.run(50_000);
    cluster.onRequest = () => undefined;
    await cluster.until(producer.close(), 200_000);
    expect(cluster.log('t').values()).toEqual(numbered(60));
    expect(producer.counts).toMatchObject({ acknowledgedRecords: 60, failedRecords: 0 });
  });
});

describe('the leader', () => {
  test('batches go straight to it, and to its successor after NOT_LEADER', async () => {
    const { cluster, producer } = await started();
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    cluster.setLeader('t', 0, 2);
    const startMs = cluster.scheduler.nowMs;
    await cluster.until(producer.deliver({ value: bytesOf('1') }));
    expect(cluster.scheduler.nowMs - startMs).toBeLessThan(500);
    const nodes = cluster.seen.flatMap(({ node, call }) =>
      call.name === 'Produce' ? [node.id] : [],
    );
    expect(nodes[0]).toBe(1);
    expect(nodes.at(-1)).toBe(3);
    expect(cluster.log('t').values()).toEqual(['0', '1']);
  });

  test.each([
    ['at once if it has a successor', 2, true],
    ['after a pause if it has none yet', 0, false],
  ])('a batch that it rejects is sent again %s', async (_, successor, isPrompt) => {
    const { cluster, producer } = await started();
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    const atMs: number[] = [];
    cluster.onRequest = ({ call }) => {
      if (call.name !== 'Produce' || atMs.push(cluster.scheduler.nowMs) > 1) return undefined;
      cluster.setLeader('t', 0, successor);
      return failure('NOT_LEADER');
    };
    await cluster.until(producer.deliver({ value: bytesOf('1') }));
    const shortestPauseMs = 10;
    expect(atMs).toHaveLength(2);
    expect(atMs[1]! - atMs[0]! < shortestPauseMs).toBe(isPrompt);
  });

  test('batches that wait for the route to change never overtake one that failed', async () => {
    const { cluster, producer } = await started({ lingerMs: 0 });
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    // The first batch of a new producer: in doubt at the old leader while the new one takes over.
    const second = await cluster.until(
      cluster.client().producer({ topic: 't', batchBytes: BATCH_BYTES }),
    );
    let isFirst = true;
    cluster.onRequest = ({ call }) => {
      if (call.name !== 'Produce' || !isFirst) return undefined;
      isFirst = false;
      cluster.setLeader('t', 0, 1);
      return 'CloseBefore';
    };
    await sendAndClose(cluster, second, 10);
    expect(cluster.log('t').values()).toEqual(['0', ...numbered(10)]);
  });

  test('nothing goes to a new leader until requests to the old one complete or are abandoned', async () => {
    const { cluster, producer } = await started({ requestTimeoutMs: 5000 });
    cluster.onRequest = ({ node, call }) =>
      call.name === 'Produce' && node.id === 1 ? 'Silence' : undefined;
    void producer.sendValue(bytesOf('0'));
    await cluster.run(1500);
    cluster.setLeader('t', 0, 1);
    for (const text of ['1', '2']) {
      void producer.sendValue(bytesOf(text));
      await cluster.run(100);
    }
    const toNew = cluster.seen.filter(({ node, call }) => call.name === 'Produce' && node.id === 2);
    expect(toNew).toEqual([]);
    await cluster.until(producer.close());
    expect(cluster.log('t').values()).toEqual(numbered(3));
    const sequences = cluster.seen.flatMap(({ node, call }) =>
      call.name === 'Produce' && node.id === 2
        ? [Buffer.from(call.request.batches).readInt32BE(BATCH_FIELD.BASE_SEQUENCE)]
        : [],
    );
    expect(sequences).toEqual([0, 1, 2]);
  });

  test('a node that is down is skipped', async () => {
    const { cluster, producer } = await started();
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    cluster.crash(0);
    const sending = producer.deliver({ value: bytesOf('1') });
    await cluster.run(300);
    cluster.setLeader('t', 0, 1);
    await cluster.until(sending, 3000);
    expect(cluster.log('t').values()).toEqual(['0', '1']);
  });
});

describe('the producer id', () => {
  test('an unknown producer continues under a new id', async () => {
    const { cluster, producer } = await started();
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    cluster.log('t').forgetProducers();
    await cluster.until(producer.deliver({ value: bytesOf('1') }));
    expect(cluster.count('InitProducer')).toBe(2);
    expect(cluster.log('t').values()).toEqual(['0', '1']);
  });

  test('is kept if later batches reach the log before the first one', async () => {
    const { cluster, producer } = await started();
    // The first is in doubt, the others come to a log that does not know their producer.
    scriptProduce(cluster, [failure('TIMED_OUT')]);
    await sendAndClose(cluster, producer, 5);
    expect(cluster.log('t').values()).toEqual(numbered(5));
    expect(cluster.count('InitProducer')).toBe(1);
  });

  test('is replaced if the only batch in flight is out of order', async () => {
    const { cluster, producer } = await started();
    scriptProduce(cluster, [failure('OUT_OF_ORDER_SEQUENCE')]);
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    expect(cluster.count('InitProducer')).toBe(2);
    expect(cluster.log('t').values()).toEqual(['0']);
  });
});

describe('a leader change', () => {
  test.each([1, 2, 3, 4, 5, 6])(
    'a leader that is cut off does not block records, seed %d',
    async (seed) => {
      const { cluster, producer } = await started({}, { seed });
      await cluster.until(producer.deliver({ value: bytesOf('0') }));
      let isCutOff = true;
      cluster.onRequest = ({ node }) => (isCutOff && node.id === 1 ? 'Silence' : undefined);
      const sent = Promise.all(
        ['1', '2', '3'].map((text) => producer.deliver({ value: bytesOf(text) })),
      );
      await cluster.run(1500);
      cluster.setLeader('t', 0, 2);
      const ledFromMs = cluster.scheduler.nowMs;
      await cluster.until(sent);
      expect(cluster.scheduler.nowMs - ledFromMs).toBeLessThan(3500);
      isCutOff = false;
      await cluster.until(producer.close());
      expect(cluster.log('t').values()).toEqual(['0', '1', '2', '3']);
    },
  );

  test('batches that wait for it are not overtaken by newer ones', async () => {
    const { cluster, producer } = await started({ lingerMs: 0 });
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    const serve = cluster.serve.bind(cluster);
    const late: (() => void)[] = [];
    let hasNewLeader = false;
    cluster.serve = (node, call) => {
      if (call.name === 'Metadata' && hasNewLeader) {
        // The client knows; a little later the old leader answers.
        cluster.world.clock.setTimer(EXPIRY_CHECK_MS / 2, () => late.forEach((each) => each()));
      }
      if (call.name !== 'Produce' || node.id !== 1) return serve(node, call);
      const answer = cluster.log('t').append(call.request.batches);
      return new Promise((resolve) => late.push(() => resolve(answer)));
    };
    await cluster.run(1500);
    void producer.sendValue(bytesOf('1')); // answered late, by the old leader
    await cluster.run(500);
    cluster.setLeader('t', 0, 1);
    hasNewLeader = true;
    for (let i = 2; i <= 30; i += 1) {
      void producer.sendValue(bytesOf(String(i)));
      void producer.flush(); // each a batch of its own
      await cluster.run(50);
    }
    await cluster.until(producer.close());
    const sequences = cluster.seen.flatMap(({ call }) =>
      call.name === 'Produce'
        ? [Buffer.from(call.request.batches).readInt32BE(BATCH_FIELD.BASE_SEQUENCE)]
        : [],
    );
    expect(sequences).toEqual(sequences.map((_, i) => i));
    expect(cluster.log('t').values()).toEqual(numbered(31));
  });
});

describe('flush and close', () => {
  test('flush waits only for records sent before it', async () => {
    const { cluster, producer } = await started();
    const state = { isFlushed: false };
    void producer.sendValue(bytesOf('0'));
    void producer.flush().then(() => {
      state.isFlushed = true;
    });
    for (let i = 1; i <= 200 && !state.isFlushed; i += 1) {
      void producer.deliver({ value: bytesOf(String(i)) });
      await cluster.run(1);
    }
    expect(state.isFlushed).toBe(true);
    expect(producer.bufferedBytes).toBeGreaterThan(0);
  });

  test('close rejects further records', async () => {
    const { cluster, producer } = await started();
    void producer.sendValue(bytesOf('0'));
    const closing = producer.close();
    expect(() => producer.sendValue(bytesOf('1'))).toThrow('closed');
    await cluster.until(closing);
    expect(cluster.log('t').values()).toEqual(['0']);
  });
});

describe('options', () => {
  test.each([
    { partition: 0.5 },
    { partition: Number.NaN },
    { lingerMs: Number.NaN },
    { lingerMs: -1 },
    { batchBytes: 512.5 },
    { maxBufferedBytes: Number.POSITIVE_INFINITY },
    { requestTimeoutMs: 0.5 },
    { deliveryTimeoutMs: Number.NaN },
  ])('%p is rejected', async (options) => {
    const code = 'partition' in options ? 'PARTITION_NOT_FOUND' : 'INVALID_CONFIG';
    await expect(started(options)).rejects.toMatchObject({ code });
  });
});

/** What the only partition holds, as text. */
function stored(cluster: FakeCluster): unknown[] {
  const text = (bytes: Uint8Array | null): string | null =>
    bytes === null ? null : Buffer.from(bytes).toString();
  return cluster.log('t').batches.flatMap(({ bytes }) => {
    const found: unknown[] = [];
    for (const records = new RecordIterator(bytes); records.next();) {
      const headers = records.headers().map(({ key, value }) => [key, text(value)]);
      found.push([text(records.key()), text(records.value()), headers]);
    }
    return found;
  });
}

describe('record arguments', () => {
  test('strings are stored as UTF-8: values, keys and headers', async () => {
    const { cluster, producer } = await started();
    void producer.sendValue('gr\u00fcn');
    void producer.send({ key: 'k', value: Buffer.from('bytes') });
    void producer.send({ key: '', value: null, headers: [{ key: 'none', value: null }] });
    const headers = [{ key: 'trace', value: '7' }];
    await cluster.until(producer.deliver({ key: 'k', value: 'hello', headers }));
    expect(stored(cluster)).toEqual([
      [null, 'gr\u00fcn', []],
      ['k', 'bytes', []],
      ['', null, [['none', null]]],
      ['k', 'hello', [['trace', '7']]],
    ]);
  });

  test('a key goes to the same partition as a string and as bytes', async () => {
    const { cluster, producer } = await started({}, { partitions: 16 });
    for (const key of numbered(20)) {
      const asText = await cluster.until(producer.deliver({ key, value: 'a' }));
      const asBytes = await cluster.until(producer.deliver({ key: bytesOf(key), value: 'b' }));
      expect(asBytes.partition).toBe(asText.partition);
    }
  });

  test('a record that was consumed can be sent as it is', async () => {
    const { cluster, producer } = await started();
    const consumed = { topic: 'u', partition: 5, offset: 9, timestampMs: 1, key: null, value: 'a' };
    await cluster.until(producer.deliver(consumed));
    expect(cluster.log('t').values()).toEqual(['a']);
  });

  test.each([
    ['text', 'deliver() takes an object, not "text": write deliver({ value: "text" })'],
    [undefined, 'deliver() takes an object, not undefined: write deliver({ value: ... })'],
    [Buffer.from('text'), 'deliver() takes an object, not a Buffer'],
    [{ key: 'k' }, 'has no value: give a string, bytes, or null for a tombstone'],
    [{ valeu: 'a' }, 'Unknown field "valeu" of the record for deliver(): did you mean "value"?'],
    [{ value: 'a', timestamp: 5 }, 'did you mean "timestampMs"?'],
    [{ value: 5 }, 'The value of a record must be a string or bytes (Buffer, Uint8Array), not 5'],
    [{ value: { id: 1 } }, 'not an object: write JSON.stringify(value)'],
    [{ value: 'a', key: 5 }, 'The key of a record must be'],
    [
      { value: 'a', headers: new Map([['trace', '7']]) },
      'must be a plain object or a list of headers, not a Map',
    ],
    [{ value: 'a', headers: [{ key: 'trace', value: 7 }] }, 'The value of a header must be'],
    [{ value: 'a', headers: [{ value: '7' }] }, 'The key of a header must be'],
    [{ value: 'a', headers: [{ kye: 'a', value: '7' }] }, 'header: did you mean "key"?'],
    [{ value: 'a', headers: [{ key: 'a', vaule: '7' }] }, 'header: did you mean "value"?'],
    [{ value: 'a', timestampMs: new Date(5) }, 'not a Date: write value.getTime()'],
    [{ value: 'a', timestampMs: NaN }, 'must be a whole number from 0 to'],
    [{ value: 'a', timestampMs: -1 }, 'must be a whole number from 0 to'],
  ])('%j is rejected before it is stored', async (record, message) => {
    const { cluster, producer } = await started();
    await expect(producer.deliver(record as OutgoingRecord)).rejects.toMatchObject({
      code: 'INVALID_CONFIG',
      message: expect.stringContaining(message),
    });
    expect(producer.bufferedBytes).toBe(0);
    await cluster.until(producer.close());
    expect(cluster.count('Produce')).toBe(0);
  });

  test.each([
    [-1, 2],
    [0, 4],
    [2, 2],
    [0.5, 1],
  ])('a range that is not within its source is rejected: %d, %d', async (start, length) => {
    const { producer } = await started();
    expect(() => producer.sendRange(bytesOf('abc'), start, length)).toThrow('of sendRange() must');
  });
});

describe('closing with a timeout', () => {
  test('says how many records are not acknowledged, and why', async () => {
    const { cluster, producer } = await started();
    cluster.onRequest = ({ call }) =>
      call.name === 'Produce' ? failure('NOT_ENOUGH_REPLICAS') : undefined;
    for (const text of numbered(3)) void producer.sendValue(text);
    const delivery = producer.deliver({ value: '3' });
    const refused = expect(delivery).rejects.toBeInstanceOf(WalrusError);
    const closing = producer.close({ timeoutMs: 1000 });
    await expect(cluster.until(closing, 1000 + 2 * EXPIRY_CHECK_MS)).rejects.toMatchObject({
      message: expect.stringMatching(/^4 records were not acknowledged: .*NOT_ENOUGH_REPLICAS/),
      details: { failedRecords: 4 },
    });
    await refused;
  });

  test('takes no longer than it must, and a later call can shorten it', async () => {
    const { cluster, producer } = await started();
    void producer.sendValue('0');
    await cluster.until(producer.close({ timeoutMs: 60_000 }), 1000);
    const stuck = await cluster.until(cluster.client().producer({ topic: 't' }));
    cluster.onRequest = () => 'Silence';
    void stuck.sendValue('1');
    const first = expect(stuck.close()).rejects.toMatchObject({ details: { failedRecords: 1 } });
    const second = stuck.close({ timeoutMs: 500 });
    await expect(cluster.until(second, 1000)).rejects.toMatchObject({ code: 'TIMED_OUT' });
    await first;
    expect(cluster.log('t').values()).toEqual(['0']);
  });
});

/**
 * The longest pause between the attempts of a record that fails in the same way for five seconds.
 */
async function longestPauseMs(code: ErrorCode): Promise<number> {
  const { cluster, producer } = await started({ deliveryTimeoutMs: 5000 });
  const atMs: number[] = [];
  cluster.onRequest = ({ call }) => {
    if (call.name !== 'Produce') return undefined;
    atMs.push(cluster.scheduler.nowMs);
    return failure(code);
  };
  const failing = producer.deliver({ value: bytesOf('late') });
  const toldAs = code === 'NOT_LEADER' ? 'TIMED_OUT' : code;
  await expect(cluster.until(failing, 10_000)).rejects.toMatchObject({ code: toldAs });
  return Math.max(...atMs.slice(1).map((ms, index) => ms - atMs[index]!));
}

describe('retry backoff', () => {
  const LATENCY_MS_MAX = 10;

  test.each(['NOT_LEADER', 'METADATA_UNAVAILABLE', 'NOT_ENOUGH_REPLICAS'] as const)(
    'stays short while there is no leader: %s',
    async (code) => {
      const longestMs = await longestPauseMs(code);
      expect(longestMs).toBeLessThan(LEADERLESS_BACK_OFF_MAX_MS + LATENCY_MS_MAX);
    },
  );

  test('grows when the node is overloaded', async () => {
    expect(await longestPauseMs('OVERLOADED')).toBeGreaterThan(2 * LEADERLESS_BACK_OFF_MAX_MS);
  });
});

describe('the delivery timeout', () => {
  test('applies to every record, also under backpressure', async () => {
    const deliveryTimeoutMs = 1000;
    const { cluster, producer } = await started({ batchBytes: 65_536, deliveryTimeoutMs });
    cluster.onRequest = ({ call }) => (call.name === 'Produce' ? 'Silence' : undefined);
    const waitedMs: number[] = [];
    for (const text of numbered(400)) {
      const sentMs = cluster.scheduler.nowMs;
      producer.deliver({ value: bytesOf(text) }).catch((error: unknown) => {
        expect(error).toMatchObject({ code: 'TIMED_OUT' });
        waitedMs.push(cluster.scheduler.nowMs - sentMs);
      });
      await cluster.run(10); // longer than a batch waits for more
    }
    await cluster.run(deliveryTimeoutMs + EXPIRY_CHECK_MS);
    expect(waitedMs).toHaveLength(400);
    expect(Math.max(...waitedMs)).toBeLessThanOrEqual(deliveryTimeoutMs + EXPIRY_CHECK_MS);
    expect(Math.min(...waitedMs)).toBeGreaterThanOrEqual(deliveryTimeoutMs / 2);
  });

  test('an expired record fails with the cause, and the next one continues', async () => {
    const { cluster, producer } = await started({ deliveryTimeoutMs: 2000 });
    cluster.onRequest = ({ call }) =>
      call.name === 'Produce' ? failure('NOT_ENOUGH_REPLICAS') : undefined;
    const failing = producer.deliver({ value: bytesOf('lost') });
    await expect(cluster.until(failing, 5000)).rejects.toMatchObject({
      code: 'NOT_ENOUGH_REPLICAS',
    });
    cluster.onRequest = () => undefined;
    await cluster.until(producer.deliver({ value: bytesOf('1') }));
    expect(cluster.log('t').values()).toEqual(['1']);
    expect(producer.counts).toMatchObject({ acknowledgedRecords: 1, failedRecords: 1 });
  });

  test('a full disk is reported, whatever other errors occur before the timeout', async () => {
    const { cluster, producer } = await started({ deliveryTimeoutMs: 2000 });
    const noise = ['NOT_LEADER', 'SEGMENT_SEALED', 'METADATA_UNAVAILABLE'] as const;
    scriptProduce(cluster, [failure('DISK_FULL')]);
    const scripted = cluster.onRequest;
    let count = 0;
    cluster.onRequest = (request) => {
      if (request.call.name !== 'Produce') return undefined;
      count += 1;
      return scripted(request) ?? failure(noise[count % noise.length]!);
    };
    const failing = producer.deliver({ value: bytesOf('lost') });
    await expect(cluster.until(failing, 5000)).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect(count).toBeGreaterThan(noise.length);
  });

  test('a full disk is reported within TIMED_OUT if the record may have been stored', async () => {
    const { cluster, producer } = await started({ deliveryTimeoutMs: 2000 });
    scriptProduce(cluster, [failure('DISK_FULL'), failure('TIMED_OUT')]);
    const scripted = cluster.onRequest;
    cluster.onRequest = (request) =>
      request.call.name === 'Produce'
        ? (scripted(request) ?? failure('METADATA_UNAVAILABLE'))
        : undefined;
    const failing = producer.deliver({ value: bytesOf('lost') });
    await expect(cluster.until(failing, 5000)).rejects.toMatchObject({
      code: 'TIMED_OUT',
      message: expect.stringMatching(/^The outcome is unknown: /),
      details: { cause: 'DISK_FULL' },
    });
  });

  test('a failure that nobody waits for is thrown by flush, once', async () => {
    const { cluster, producer } = await started();
    scriptProduce(cluster, [failure('CORRUPT_BATCH')]);
    void producer.sendValue(bytesOf('0'));
    await expect(cluster.until(producer.flush())).rejects.toMatchObject({ code: 'CORRUPT_BATCH' });
    await cluster.until(producer.flush());
  });

  test('an unreadable response does not prove that nothing was stored', async () => {
    const { cluster, producer } = await started();
    let isFirst = true;
    const serve = cluster.serve.bind(cluster);
    cluster.serve = (node, call) => {
      const answer = serve(node, call);
      if (call.name !== 'Produce' || !isFirst) return answer;
      isFirst = false;
      return { batches: [], logStartOffset: 0 };
    };
    await cluster.until(producer.deliver({ value: bytesOf('0') }));
    expect(cluster.log('t').values()).toEqual(['0']);
  });
});

describe('batches', () => {
  test('grow while nodes are slow, instead of waiting one behind the other', async () => {
    const { cluster, producer } = await started({ batchBytes: 65_536, requestTimeoutMs: 300 });
    scriptProduce(cluster, Array<Fate>(5).fill('Silence'));
    const delivered: Promise<unknown>[] = [];
    for (const text of numbered(100)) {
      delivered.push(producer.deliver({ value: bytesOf(text) }));
      await cluster.run(10); // longer than a batch waits for more
    }
    await cluster.until(Promise.all(delivered), 200_000);
    expect(cluster.log('t').values()).toEqual(numbered(100));
    const requests = cluster.seen.filter(({ call }) => call.name === 'Produce').length;
    expect(requests).toBeLessThan(70);
  });

  test('set no timers under backpressure, and are sent when a response frees capacity', async () => {
    const { cluster, producer } = await started({ requestTimeoutMs: 60_000 });
    const answers: (() => void)[] = [];
    const serve = cluster.serve.bind(cluster);
    cluster.serve = (node, call) => {
      if (call.name !== 'Produce') return serve(node, call);
      return new Promise((resolve) => answers.push(() => resolve(serve(node, call))));
    };
    // The fake nodes would wait for a change with timers of their own.
    cluster.onRequest = ({ call }) => (call.name === 'AwaitTopic' ? 'Silence' : undefined);
    for (const text of numbered(PIPELINE_WINDOW_MAX + 1)) {
      void producer.sendValue(bytesOf(text));
      await cluster.run(20); // longer than a batch waits for more
    }
    expect(cluster.count('Produce')).toBe(PIPELINE_WINDOW_MAX);
    const { clock } = cluster.world;
    const setTimer = clock.setTimer.bind(clock);
    let timersCount = 0;
    clock.setTimer = (...timer) => {
      timersCount += 1;
      return setTimer(...timer);
    };
    await cluster.run(2000);
    // Each check has a timer, and two for its question about the leader. Each of the two
    // connections has eight ticks and a ping.
    expect(timersCount).toBeLessThanOrEqual((3 * 2000) / EXPIRY_CHECK_MS + 2 * 9);
    answers.shift()?.();
    await cluster.run(10);
    expect(cluster.count('Produce')).toBe(PIPELINE_WINDOW_MAX + 1);
    for (let i = 0; i < PIPELINE_WINDOW_MAX; i += 1) answers.shift()?.();
    await cluster.until(producer.close());
    expect(cluster.log('t').values()).toEqual(numbered(PIPELINE_WINDOW_MAX + 1));
  });
});

describe('records without a key', () => {
  test.each([0, 1])('avoid a stalled partition: %d', async (dead) => {
    const { cluster, producer } = await started({ batchBytes: 65_536 }, { partitions: 2 });
    cluster.onRequest = ({ call }) =>
      call.name === 'Produce' && call.request.partition === dead
        ? failure('NOT_ENOUGH_REPLICAS')
        : undefined;
    for (const text of numbered(300)) {
      void producer.sendValue(bytesOf(text));
      await cluster.run(10); // longer than a batch waits for more
    }
    // The dead one has got its window, one at each attempt, and one batch that waits for room.
    const storedMin = 300 - 2 * (PIPELINE_WINDOW_MAX + 1);
    expect(cluster.log('t', 1 - dead).values().length).toBeGreaterThanOrEqual(storedMin);
    cluster.onRequest = () => undefined;
    await cluster.until(producer.close());
    const stored = [0, 1].flatMap((partition) => cluster.log('t', partition).values());
    expect(stored.sort((a, b) => Number(a) - Number(b))).toEqual(numbered(300));
  });

  test.each([0, 1])(
    'go to the first partition that has capacity again, not to %d',
    async (dead) => {
      const options = { batchBytes: 65_536, requestTimeoutMs: 60_000 };
      const { cluster, producer } = await started(options, { partitions: 2 });
      const serve = cluster.serve.bind(cluster);
      let release: () => void = () => undefined;
      const released = new Promise<void>((resolve) => {
        release = resolve;
      });
      cluster.serve = async (node, call) => {
        if (call.name !== 'Produce') return await serve(node, call);
        await (call.request.partition === dead ? new Promise(() => undefined) : released);
        return await serve(node, call);
      };
      // Both partitions have as much as they take, and one of them holds a batch.
      for (const text of numbered(2 * PIPELINE_WINDOW_MAX + 2)) {
        void producer.sendValue(bytesOf(text));
        await cluster.run(20);
      }
      release();
      await cluster.run(20);
      const before = cluster.log('t', 1 - dead).values().length;
      for (const text of numbered(100)) {
        void producer.sendValue(bytesOf(text));
        await cluster.run(20);
      }
      expect(cluster.log('t', 1 - dead).values().length - before).toBe(100);
      producer.abort(failure('CONNECTION_FAILED'));
    },
  );
});

describe('memory', () => {
  test('send makes its caller wait when the buffer is full', async () => {
    const maxBufferedBytes = 4096;
    const { cluster, producer } = await started({ maxBufferedBytes });
    cluster.onRequest = ({ call }) =>
      call.name === 'Produce' ? failure('NOT_ENOUGH_REPLICAS') : undefined;
    let backpressure: Promise<void> | undefined;
    let count = 0;
    while (backpressure === undefined && count < 1000) {
      backpressure = producer.sendValue(bytesOf(String(count)));
      count += 1;
    }
    expect(backpressure).toBeDefined();
    expect(producer.bufferedBytes).toBeLessThan(maxBufferedBytes + BATCH_BYTES);
    let hasCapacity = false;
    void backpressure?.then(() => {
      hasCapacity = true;
    });
    await cluster.run(5000);
    expect(hasCapacity).toBe(false);
    cluster.onRequest = () => undefined;
    await cluster.until(backpressure as Promise<void>);
    await cluster.until(producer.close());
    expect(cluster.log('t').values()).toEqual(numbered(count));
  });

  test('a deliver that fails while the buffer is full rejects, and nothing is left behind', async () => {
    const { cluster, producer } = await started({
      maxBufferedBytes: 2048,
      deliveryTimeoutMs: 1000,
    });
    cluster.onRequest = ({ call }) => (call.name === 'Produce' ? failure('DISK_FULL') : undefined);
    const outcomes = Promise.allSettled(
      Array.from({ length: 500 }, () => producer.deliver({ value: bytesOf('x'.repeat(100)) })),
    );
    const settled = await cluster.until(outcomes, 10_000);
    expect(settled.every(({ status }) => status === 'rejected')).toBe(true);
    expect(producer.bufferedBytes).toBe(0);
  });
});

/** A cluster whose nodes take no more, as `--max-frame-bytes` has it. */
async function limited(maxFrameBytes: number): Promise<FakeCluster> {
  const cluster = new FakeCluster(1);
  cluster.addTopic('t');
  Object.assign(cluster.node(0), { maxFrameBytes, maxBatchBytes: maxFrameBytes - 100 });
  await cluster.run(0);
  return cluster;
}

test.each([
  ['0', 'Option "partition" of producer() must be a number, not "0": write 0'],
  [5, 'There is no partition 5 of t: it has 1'],
])('partition %j is rejected', async (partition, message) => {
  const cluster = await limited(1024);
  const opening = cluster.client().producer({ topic: 't', partition: partition as number });
  await expect(cluster.until(opening)).rejects.toThrow(message);
});

describe("the nodes' limits", () => {
  test('batches are no larger than the nodes accept', async () => {
    const cluster = await limited(1024);
    const producer = await cluster.until(cluster.client().producer({ topic: 't' }));
    await sendAndClose(cluster, producer, 300);
    expect(cluster.log('t').values()).toEqual(numbered(300));
    expect(cluster.node(0).connectionsCount).toBe(1);
  });

  test('a record larger than a batch is a batch of its own, in its place', async () => {
    const { cluster, producer } = await started({ batchBytes: BATCH_BYTES });
    const large = 'x'.repeat(5000);
    void producer.sendValue(bytesOf('0'));
    void producer.sendValue(bytesOf(large));
    const delivered = producer.deliver({ value: bytesOf(`${large}y`), key: bytesOf('k') });
    void producer.sendValue(bytesOf('3'));
    expect(await cluster.until(delivered)).toEqual({ partition: 0, offset: 2 });
    await cluster.until(producer.close());
    expect(cluster.log('t').values()).toEqual(['0', large, `${large}y`, '3']);
    expect(producer.counts).toMatchObject({ acknowledgedRecords: 4, failedRecords: 0 });
    expect(producer.bufferedBytes).toBe(0);
  });

  test('a record that can never fit is rejected at once, with the remedy', async () => {
    const cluster = await limited(4096);
    const client = cluster.client();
    const producer = await cluster.until(client.producer({ topic: 't', batchBytes: 1_000_000 }));
    const value = new Uint8Array(5000);
    const sentBefore = cluster.seen.length;
    const told =
      /record of 50\d\d bytes: the nodes accept up to 3871; split it, or raise the topic's limit/;
    expect(() => producer.sendValue(value)).toThrow(told);
    expect(() => producer.send({ value })).toThrow(told);
    await expect(producer.deliver({ value })).rejects.toMatchObject({ code: 'TOO_LARGE' });
    expect(cluster.seen.length).toBe(sentBefore);
    // What follows is not held up, and the largest that was told does fit.
    await cluster.until(producer.deliver({ value: new Uint8Array(producer.maxValueBytes) }));
    await cluster.until(client.close(), 1000);
  });

  test('a frame over the limit is never sent, and requests in flight continue', async () => {
    const cluster = await limited(4096);
    cluster.node(0).maxBatchBytes = 100_000; // said wrongly
    const client = cluster.client();
    const producer = await cluster.until(client.producer({ topic: 't' }));
    const large = producer.deliver({ value: new Uint8Array(5000) });
    const flushed = producer.flush(); // the next one is in a batch of its own
    const small = producer.deliver({ value: bytesOf('1') });
    await expect(cluster.until(large, 1000)).rejects.toMatchObject({
      code: 'TOO_LARGE',
      details: { limitBytes: 4096 },
    });
    await cluster.until(Promise.all([small, flushed]), 1000);
    expect(cluster.node(0).connectionsCount).toBe(1);
  });
});

describe('close', () => {
  test('ends within the delivery timeout when no node responds', async () => {
    const cluster = new FakeCluster(3);
    cluster.addTopic('t');
    const client = cluster.client();
    const options = { topic: 't', deliveryTimeoutMs: 5000 };
    const producer = await cluster.until(client.producer(options));
    for (const index of [0, 1, 2]) cluster.crash(index);
    void producer.sendValue(bytesOf('0'));
    await expect(cluster.until(client.close(), 6000)).rejects.toMatchObject({ code: 'TIMED_OUT' });
  });
});

describe('how long a batch lingers', () => {
  /** For each Produce from now on: when its node got it, and its number of records. */
  async function warm(options: Parameters<typeof started>[0]) {
    const { cluster, producer } = await started(options);
    await cluster.until(producer.deliver({ value: 'first' }));
    const startMs = cluster.scheduler.nowMs;
    const batches: [number, number][] = [];
    cluster.onRequest = ({ call }) => {
      if (call.name !== 'Produce') return undefined;
      batches.push([cluster.scheduler.nowMs - startMs, recordsCountOf(call.request.batches)]);
      return undefined;
    };
    return { cluster, producer, batches };
  }

  // The way to a node takes 1 ms, and so does the way back.
  test.each([
    ['deliver', {}, 1],
    ['deliver', { lingerMs: 5 }, 6],
    ['send', {}, 6],
    ['send', { lingerMs: 0 }, 1],
  ] as const)('two calls of %s with %j arrive together at %d ms', async (call, options, atMs) => {
    const { cluster, producer, batches } = await warm(options);
    void producer[call]({ value: 'a' });
    void producer[call]({ value: 'b' });
    await cluster.run(100);
    expect(batches).toEqual([[atMs, 2]]);
  });

  test('awaited records are collected while a batch is in flight, and follow its response', async () => {
    const { cluster, producer, batches } = await warm({});
    for (const atMs of [0, 0.5, 1.5]) {
      cluster.scheduler.schedule(atMs, () => void producer.deliver({ value: 'a' }));
    }
    await cluster.run(100);
    expect(batches).toEqual([
      [1, 1],
      [3, 2],
    ]);
  });
});

test('a stream goes to a new leader at once, although the old one would forward it', async () => {
  const { cluster, producer } = await started({ lingerMs: 0 });
  const serve = cluster.serve.bind(cluster);
  let leader = cluster.node(0);
  cluster.serve = (node, call) => serve(call.name === 'Produce' ? leader : node, call);
  const stream = async (durationMs: number): Promise<void> => {
    for (let atMs = 0; atMs < durationMs; atMs += 0.5) {
      void producer.sendValue('a');
      await cluster.run(0.5);
    }
  };
  await stream(30);
  cluster.setLeader('t', 0, 2);
  leader = cluster.node(2);
  await stream(30);
  expect(cluster.seen.findLast(({ call }) => call.name === 'Produce')?.node).toBe(leader);
});

test.each([
  [500_000, 16],
  [50_000, 32],
])('a stream of batches of %i bytes has %i in flight', async (valueBytes, count) => {
  const { cluster, producer } = await started({ batchBytes: valueBytes + 100 });
  await cluster.until(producer.deliver({ value: 'first' }));
  const before = cluster.seen.length;
  cluster.onRequest = ({ call }) => (call.name === 'Produce' ? 'Silence' : undefined);
  for (let i = 0; i < count + 4; i += 1) void producer.sendValue(new Uint8Array(valueBytes));
  await cluster.run(100);
  const sent = cluster.seen.slice(before).filter(({ call }) => call.name === 'Produce');
  expect(sent).toHaveLength(count);
});
