import { expect, test } from '@jest/globals';
import { SILENT } from '../../../base/system/log.ts';
import { WalrusError } from '../../../base/errors.ts';
import { TURN_MS, WorkTurns } from '../../../base/scheduling/workTurns.ts';
import { SeededRandom, between } from '../../../base/system/random.ts';
import { installEncoders, recompress } from '../../../protocol/compression/recompress.ts';
import type { RecordFacts } from '../../../protocol/producedBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { nativeEncoders } from '../../io/threads/encoders.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { Route } from './heldBatches.ts';
import { Inspection } from './inspection.ts';

installEncoders(nativeEncoders(SILENT));

const FACTS: RecordFacts = { largestBytes: 1, lacksKey: false, latestMs: 5 };
const SMALL = batchOf(10);
/** Eight of them are all that may wait for the thread. */
const LARGE = batchOf(150_000);

function batchOf(sizeBytes: number): Uint8Array {
  const random = new SeededRandom(1);
  const builder = new RecordBatchBuilder({ maxBytes: 200_000 });
  const value = Uint8Array.from({ length: sizeBytes }, () => between(random, 0, 255));
  builder.appendValue(value, 5);
  return recompress(builder.finish(), 'lz4');
}

/** An inspection whose thread answers only in a turn, and then in reverse. */
function setUp() {
  const answers: ((facts: RecordFacts | null) => void)[] = [];
  const topics = new Map([['a', { topicId: 1 }]]);
  const deferred: (() => void)[] = [];
  const clock = {
    nowMs: 0,
    monotonicMs: () => clock.nowMs,
    defer: (run: () => void) => deferred.push(run),
  };
  const context = {
    clock,
    turns: new WorkTurns(clock),
    inspector: { inspect: () => new Promise((resolve) => answers.push(resolve)) },
    limits: {},
    metadata: { state: { topics } },
  };
  const inspection = new Inspection(context as unknown as ServerContext<'metadata'>);
  const passed: string[] = [];
  const send = (name: string, batch: Uint8Array, route: Partial<Route> = {}): void => {
    const batches = batch.slice();
    inspection.inspect({ topic: 'a', partition: 0, batches, ...route }, (result) => {
      if ('facts' in result && result.facts === null) clock.nowMs += TURN_MS;
      if (result instanceof WalrusError) passed.push(`${name} ${result.code}`);
      else if (Buffer.compare(result.batches, batch) !== 0) passed.push(`${name} changed`);
      else passed.push(`${name} ${result.facts ? 'inspected' : 'unchecked'}`);
    });
    batches.fill(0);
  };
  const runTurn = async (facts: RecordFacts | null): Promise<void> => {
    for (const run of deferred.splice(0)) run();
    for (const answer of answers.splice(0).reverse()) answer(facts);
    await new Promise(setImmediate);
  };
  const finish = async (): Promise<void> => {
    await runTurn(FACTS);
    expect(inspection.held.isIdle).toBe(true);
  };
  return { inspection, topics, passed, send, runTurn, finish };
}

test("a partition's batches keep their order, and other partitions do not wait", async () => {
  const { passed, send, finish } = setUp();
  send('1', SMALL);
  send('2', LARGE);
  send('3', SMALL);
  send('4', LARGE);
  send('other', SMALL, { partition: 1 });
  expect(passed.splice(0)).toEqual(['1 unchecked', 'other unchecked']);
  await finish();
  expect(passed).toEqual(['2 inspected', '3 unchecked', '4 inspected']);
});

test('while the thread is at its bound, the event loop gets the batches at once', async () => {
  const { passed, send, finish } = setUp();
  for (let partition = 0; partition <= 8; partition += 1)
    send(`${partition}`, LARGE, { partition });
  expect(passed.splice(0)).toEqual(['8 unchecked']);
  await finish();
  expect(passed.splice(0)).toHaveLength(8);
  send('later', LARGE);
  await finish();
  expect(passed).toEqual(['later inspected']);
});

test('the thread gets no batch with a wrong CRC', () => {
  const { passed, send } = setUp();
  send('damaged', LARGE.with(-1, LARGE.at(-1)! ^ 1));
  expect(passed).toEqual(['damaged unchecked']);
});

test('partitions take turns at the costly batches that the thread has given up on', async () => {
  const { passed, send, runTurn } = setUp();
  send('other', LARGE, { partition: 1 });
  for (const name of ['1', '2', '3']) send(name, LARGE);
  const turns = [];
  for (let count = 0; count < 4; count += 1) {
    await runTurn(null);
    turns.push(passed.splice(0).join());
  }
  expect(turns).toEqual(['1 unchecked', 'other unchecked', '2 unchecked', '3 unchecked']);
});

test('a batch still waits when only the first of those before it has been passed on', async () => {
  const { passed, send, runTurn, finish } = setUp();
  send('1', LARGE);
  send('2', LARGE);
  await runTurn(null);
  expect(passed.splice(0)).toEqual(['1 unchecked']);
  send('3', SMALL);
  await runTurn(null);
  await finish();
  expect(passed).toEqual(['2 unchecked', '3 unchecked']);
});

test('a held batch fails when its node stops', async () => {
  const { inspection, passed, send, finish } = setUp();
  send('1', LARGE);
  inspection.held.stop(new WalrusError('SHUTTING_DOWN', 'The node is stopping'));
  await finish();
  expect(passed).toEqual(['1 SHUTTING_DOWN']);
});

test('U4: a held batch of a Kafka client that was sent away is not passed on', async () => {
  const { inspection, passed, send, finish } = setUp();
  send('kafka', LARGE, { isKafka: true });
  send('library', SMALL);
  inspection.held.release();
  send('retry', SMALL, { isKafka: true });
  await finish();
  expect(passed).toEqual(['kafka METADATA_UNAVAILABLE', 'library unchecked', 'retry unchecked']);
});

test('a held batch does not reach a new topic of the same name', async () => {
  const { topics, passed, send, finish } = setUp();
  send('1', LARGE);
  topics.set('a', { topicId: 2 });
  await finish();
  expect(passed).toEqual(['1 TOPIC_NOT_FOUND']);
});
