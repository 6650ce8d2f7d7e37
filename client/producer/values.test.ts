import { describe, expect, test } from '@jest/globals';
import { maxTimestampOf } from '../../protocol/recordBatch.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import { bytesOf, numbered } from '../testing/records.ts';

const BATCH_BYTES = 512;

async function started(partitions = 1) {
  const cluster = new FakeCluster(3, 1);
  cluster.addTopic('t', partitions);
  const options = { topic: 't', batchBytes: BATCH_BYTES, maxBufferedBytes: 4096 };
  return { cluster, producer: await cluster.until(cluster.client().producer(options)) };
}

describe('lists of values', () => {
  test('are stored in order, across batches, and with one timestamp', async () => {
    const { cluster, producer } = await started();
    const texts = ['', 'gr\u00fcn', ...numbered(200), 'x'.repeat(2 * BATCH_BYTES), 'last'];
    const values = Object.freeze(texts.map((text, i) => (i % 2 === 0 ? text : bytesOf(text))));
    const nowMs = cluster.world.clock.wallMs();
    void producer.sendValues([]);
    void producer.sendValues(values);
    await cluster.run(100); // without a flush
    expect(cluster.log('t').values()).toEqual(texts);
    const times = cluster.log('t').batches.map(({ bytes }) => maxTimestampOf(bytes));
    expect([...new Set(times)]).toEqual([nowMs]);
    expect(producer.bufferedBytes).toBe(0);
  });

  test('go to all partitions, and signal backpressure when the buffer is full', async () => {
    const { cluster, producer } = await started(3);
    const backpressure = producer.sendValues(numbered(500));
    expect(backpressure).toBeInstanceOf(Promise);
    await cluster.until(Promise.all([backpressure, producer.close()]));
    const logs = [0, 1, 2].map((partition) => cluster.log('t', partition).values());
    expect(Math.min(...logs.map(({ length }) => length))).toBeGreaterThan(100);
    expect(logs.flat().sort()).toEqual(numbered(500).sort());
    expect(() => producer.sendValues(['late'])).toThrow('The producer is closed');
  });

  test.each([
    ['abc', 'must be a list of strings or bytes, not "abc"'],
    [bytesOf('abc'), 'must be a list of strings or bytes'],
    [['a', { b: 1 }], 'write JSON.stringify(value)'],
    [['a', null], 'not null'],
    [new Array<string>(2).fill('a', 0, 1), 'not undefined'],
    [['a', '\ud800'], 'half a character'],
    [['a', new Uint8Array(2 ** 27)], `Cannot send a record of ${2 ** 27} bytes`],
  ])('are rejected as a whole: %#', async (values, message) => {
    const { cluster, producer } = await started();
    expect(() => producer.sendValues(values as string[])).toThrow(message);
    await cluster.until(producer.close());
    expect(cluster.log('t').values()).toEqual([]);
  });

  test('name the value that is rejected', async () => {
    const { producer } = await started();
    const send = (): unknown => producer.sendValues(['a', 'b', new Uint8Array(2 ** 27)]);
    expect(send).toThrow('At index 2 of the list');
    const details = expect.objectContaining({ index: 2, recordBytes: 2 ** 27 });
    expect(send).toThrow(expect.objectContaining({ code: 'TOO_LARGE', details }));
  });

  test('are rejected with the reason after an abort', async () => {
    const { cluster, producer } = await started();
    const delivered = producer.deliver({ value: 'a' }).catch(String);
    producer.abort();
    expect(await cluster.until(delivered)).toContain('The producer is closed');
    expect(() => producer.sendValues(['b'])).toThrow('The producer is closed');
  });
});
