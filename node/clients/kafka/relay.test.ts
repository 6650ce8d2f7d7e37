import { expect, test } from '@jest/globals';
import { concatBytes } from '../../../base/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { offset, segmentId } from '../../../base/units.ts';
import type { ProduceRequest } from '../../../protocol/client/produce.ts';
import { maxTimestampOf } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { RELAY_MS_MAX, Relay } from './relay.ts';

type Answer = ErrorCode | 'stored';

/** Its time tells the batches of a test apart. */
function batchOf(index: number, isIdempotent: boolean): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 });
  builder.appendValue(new Uint8Array(1), index);
  const producer = { producerId: 1, producerEpoch: 0, baseSequence: index };
  return builder.finish(isIdempotent ? producer : undefined);
}

/**
 * Sends the batches in one turn: the first is a round of its own, the others wait for it.
 * @param answerTo - Gets the index of a batch, and how many attempts it has had before.
 */
async function relayAll(
  batches: readonly Uint8Array[],
  answerTo: (index: number, attemptsCount: number) => Answer,
  timeoutMs = 30_000,
) {
  const clock = new ManualClock();
  const attempts: number[] = [];
  const stored: number[] = [];
  const produce = (request: ProduceRequest) => {
    const index = maxTimestampOf(request.batches);
    const answer = answerTo(index, attempts.filter((each) => each === index).length);
    attempts.push(index);
    if (answer !== 'stored') return Promise.reject(new WalrusError(answer, 'Refused'));
    stored.push(index);
    return Promise.resolve({ batches: [], logStartOffset: offset(0) });
  };
  const router = { leadership: () => ({ segment: { segmentId: segmentId(1) } }) };
  const relay = new Relay({ produce: { produce }, router }, clock);
  const answers = batches.map((bytes) => {
    const request = {
      topic: 't',
      partition: 0,
      acks: 'quorum',
      timeoutMs,
      batches: bytes,
    } as const;
    const answer = relay.produce(request).then(
      () => 'stored',
      (error: unknown) => (error as WalrusError).code,
    );
    bytes.fill(0); // the buffer of a request is used again
    return answer;
  });
  await clock.advanceSettled(Math.min(timeoutMs, RELAY_MS_MAX) + 500);
  expect(clock.timerCount).toBe(0);
  return { answers: await Promise.all(answers), stored };
}

const ALL_STORED = { answers: ['stored', 'stored', 'stored'], stored: [0, 1, 2] };

test.each<[string, boolean, Answer[], object]>([
  ['keeps later batches behind a repeat', false, ['NOT_LEADER', 'stored', 'stored'], ALL_STORED],
  ['repeats in order', false, ['stored', 'SEGMENT_SEALED', 'NOT_LEADER'], ALL_STORED],
  ['repeats what the log would know', true, ['TIMED_OUT', 'stored', 'TIMED_OUT'], ALL_STORED],
  [
    'repeats what came too early',
    true,
    ['stored', 'NOT_LEADER', 'OUT_OF_ORDER_SEQUENCE'],
    ALL_STORED,
  ],
  [
    'tells of a true gap',
    true,
    ['stored', 'stored', 'OUT_OF_ORDER_SEQUENCE'],
    { answers: ['stored', 'stored', 'OUT_OF_ORDER_SEQUENCE'], stored: [0, 1] },
  ],
  [
    'stores nothing behind a later batch',
    false,
    ['stored', 'NOT_LEADER', 'stored'],
    { answers: ['stored', 'NOT_LEADER', 'stored'], stored: [0, 2] },
  ],
  [
    'repeats neither what might be stored twice, nor what came before it',
    false,
    ['stored', 'NOT_LEADER', 'CONNECTION_FAILED'],
    { answers: ['stored', 'NOT_LEADER', 'CONNECTION_FAILED'], stored: [0] },
  ],
  [
    'tells of a lasting problem at once',
    true,
    ['stored', 'stored', 'DISK_FULL'],
    { answers: ['stored', 'stored', 'DISK_FULL'], stored: [0, 1] },
  ],
])('Relay %s', async (_, isIdempotent, firstAnswers, expected) => {
  const batches = firstAnswers.map((__, index) => batchOf(index, isIdempotent));
  const outcome = await relayAll(batches, (index, attemptsCount) =>
    attemptsCount === 0 ? firstAnswers[index]! : 'stored',
  );
  expect(outcome).toEqual(expected);
});

test('Relay does not repeat several batches, of which some may be stored', async () => {
  const both = concatBytes([batchOf(0, false), batchOf(1, false)]);
  const { answers } = await relayAll([both], (_, count) => (count === 0 ? 'NOT_LEADER' : 'stored'));
  expect(answers).toEqual(['NOT_LEADER']);
});

test.each([100, 30_000])('Relay gives up in time, for a time-out of %d ms', async (timeoutMs) => {
  const { answers } = await relayAll([batchOf(0, true)], () => 'NOT_LEADER', timeoutMs);
  expect(answers).toEqual(['NOT_LEADER']);
});

test('Relay does not say "not stored" after an attempt that may have stored', async () => {
  const answerTo = (_: number, count: number): Answer => (count === 0 ? 'TIMED_OUT' : 'NOT_LEADER');
  expect((await relayAll([batchOf(0, true)], answerTo)).answers).toEqual(['TIMED_OUT']);
});
