/** Streams on consumers that commit automatically, and the harmless cases that look alike. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { OPENS, type Reader, committed } from '../testing/groupReaders.ts';
import { SmallCluster, take } from '../testing/smallCluster.ts';

const node = new SmallCluster();
beforeAll(() => node.start());

interface Item {
  readonly offset: number;
  readonly value: unknown;
}
type Records = AsyncIterable<Item>;

const VALUES = ['a', 'b', 'c', 'd'];

/** Fails at its first write, by when a stream has buffered the other records. */
function failingSink(): Writable {
  return new Writable({
    objectMode: true,
    write: (_, __, done) => void node.sleep(100).then(() => done(new Error('The disk is full'))),
  });
}

function failingWebSink(): WritableStream<Item> {
  return Writable.toWeb(failingSink()) as WritableStream<Item>;
}

function collectingSink(values: string[]): Writable {
  return new Writable({
    objectMode: true,
    write: ({ value }: Item, _, done) => {
      values.push(String(value));
      done();
    },
  });
}

async function* dropFirst(records: Records): Records {
  for await (const record of records) if (record.offset > 0) yield record;
}

async function* afterPause(records: Records): Records {
  await node.sleep(10);
  for await (const record of records) yield record;
}

const PIPES: [string, (reader: Reader) => Promise<void>][] = [
  ['pipeline()', (reader) => pipeline(reader, failingSink())],
  ['pipeline() of batches', (reader) => pipeline(reader.batches(), failingSink())],
  ['pipeline() with a filter', (reader) => pipeline(reader, dropFirst, failingSink())],
  ['a generator that awaits first', (reader) => pipeline(afterPause(reader), failingSink())],
  ['Readable.from()', (reader) => pipeline(Readable.from(reader), failingSink())],
  ['pipeline() into a web stream', (reader) => pipeline(reader, failingWebSink())],
  ['ReadableStream.from()', (reader) => ReadableStream.from(reader).pipeTo(failingWebSink())],
];

describe.each(OPENS)('%s', (_, open) => {
  test.each(PIPES)('rejects %s, and commits no unwritten record', (__, pipe) =>
    node.program(async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      const failure: unknown = await pipe(reader).catch((error: unknown) => error);
      await reader.close();
      expect((await committed(client, topic)) ?? 0).toBe(0);
      expect(failure).toMatchObject({
        code: 'INVALID_CONFIG',
        message: expect.stringContaining('Cannot pipe a consumer that commits automatically'),
      });
    })(),
  );

  test.each([
    ['the tenth record', [10]],
    ['a record after thousands, which arrive over time', [900, 900, 900]],
  ])('rejects a stream behind a generator that awaits, and passes only %s', (__, counts) =>
    node.program(async (client) => {
      const topic = await node.topic(client, []);
      const reader = await open(client, topic);
      const wanted = counts.reduce((sum, count) => sum + count) - 1;
      async function* filtered(): Records {
        for await (const record of afterPause(reader)) if (record.offset === wanted) yield record;
      }
      const failing = pipeline(filtered, failingSink()).catch((error: unknown) => error);
      const producer = await client.producer({ topic });
      for (const count of counts) {
        await producer.sendValues(Array<string>(count).fill('a'));
        await node.sleep(2000);
      }
      await reader.close();
      expect(await committed(client, topic)).toBe(wanted);
      expect(await failing).toMatchObject({ code: 'INVALID_CONFIG' });
    })(),
  );

  test(
    'continues in a loop after it has rejected a stream',
    node.program(async (client) => {
      const reader = await open(client, await node.topic(client, VALUES));
      await expect(pipeline(afterPause(reader), failingSink())).rejects.toThrow('Cannot pipe');
      expect(await take(reader, VALUES.length)).toEqual(VALUES);
      await reader.close();
    }),
  );

  test(
    'can be piped without automatic commits',
    node.program(async (client) => {
      const reader = await open(client, await node.topic(client, VALUES), { autoCommit: false });
      expect(await take(Readable.from(reader), VALUES.length)).toEqual(VALUES);
      await reader.close();
    }),
  );

  test(
    'feeds a function at the end of a pipeline, which does not read ahead',
    node.program(async (client) => {
      const topic = await node.topic(client, VALUES);
      const reader = await open(client, topic);
      await pipeline(reader, async (records: Records) => {
        for await (const { offset } of records) if (offset === VALUES.length - 1) reader.stop();
      });
      await reader.close();
      expect(await committed(client, topic)).toBe(VALUES.length);
    }),
  );

  test(
    'runs a loop that awaits a pipeline for each record',
    node.program(async (client) => {
      const reader = await open(client, await node.topic(client, VALUES));
      const values: string[] = [];
      for await (const record of reader) {
        await pipeline([record], collectingSink(values));
        if (values.length === VALUES.length) reader.stop();
      }
      await reader.close();
      expect(values).toEqual(VALUES);
    }),
  );

  test(
    "runs a loop that begins in a stream's event",
    node.program(async (client) => {
      const reader = await open(client, await node.topic(client, VALUES));
      const values = await new Promise((resolve) => {
        const request = Readable.from(['body']).resume();
        request.on('end', () => resolve(take(reader, VALUES.length)));
      });
      await reader.close();
      expect(values).toEqual(VALUES);
    }),
  );
});

test(
  'a consumer without a group can be piped',
  node.program(async (client) => {
    const topic = await node.topic(client, VALUES);
    const values: string[] = [];
    await pipeline(await client.consumer({ topic, until: 'latest' }), collectingSink(values));
    expect(values).toEqual(VALUES);
  }),
);
