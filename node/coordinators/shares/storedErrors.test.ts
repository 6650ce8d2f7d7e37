/** No text of a record reaches the metadata with the reason for its failure. */
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { QueueCluster } from '../../testing/queueCluster.ts';
import { maskSharedWords } from './maskedText.ts';
import { ShareLog } from './shareLog.ts';
import { ERROR_WITHHELD } from './storedErrors.ts';

const REASON = `Unexpected token, "ann@example.com" of customer-4711 is not valid JSON`;
const MASKED = `Unexpected token, "***@***.***" of ***-*** is not valid JSON`;

test.each([
  ['..."n@example.c"... is bad', 'ann@example.com', '..."***@***.***"... is bad'],
  ['No user ANN', '{"name":"Ann"}', 'No user ***'],
  ['Cannot call 06 12 34', 'tel 06 12 34', 'Cannot call *** *** ***'],
  ['用户张三不存在', '{"name":"张三"}', '用户******不存在'],
  ['It is a timeout: 503', '{"list":"a b","id":"it"}', 'It is a timeout: 503'],
])('%s, for the record %s, becomes %s', (message, record, masked) => {
  expect(maskSharedWords(message, record)).toBe(masked);
});

describe('the metadata', () => {
  const world = new QueueCluster(1);
  beforeAll(() => world.start());
  afterEach(() => void jest.restoreAllMocks());

  /** Runs one job, and ends it. @returns the errors that are stored then. */
  async function errorsAfter(
    outcome: 'release' | 'postpone' | 'reject' | 'fail',
    beforeEnd = (): unknown => undefined,
  ): Promise<string[]> {
    const { name } = await world.create({});
    await world.configure(name, {
      'share.auto.offset.reset': 'earliest',
      'share.retry.backoff.ms': 60_000,
    });
    await world.produce(name, keyedBatch([{ key: 'customer-4711', value: 'ann@example.com' }]));
    const place = { group: name, topic: name, partition: 0 };
    const wanted = { ...place, maxRecords: 1, maxWaitMs: 1000, mayCreate: true };
    const { lockId } = await world.wait(world.ask(APIS.Receive, wanted));
    beforeEnd();
    const job = { from: 0, count: 1, lockId, reason: REASON, delayMs: 60_000 };
    await world.wait<unknown>(
      outcome === 'fail'
        ? world.ask(APIS.FailJob, { ...place, offset: 0, reason: REASON })
        : world.ask(APIS.Acknowledge, { ...place, acks: [{ ...job, outcome }] }),
    );
    await world.pass(1000);
    const stored = JSON.stringify(
      world.cluster.machines[0]!.parts!.metadata.state.shares.get(place),
    );
    return Array.from(
      stored.matchAll(/"(?:error|reason)":("(?:\\.|[^"])+")/g),
      ([, text = '']) => JSON.parse(text) as string,
    );
  }

  const evict = (): unknown =>
    jest.spyOn(ShareLog.prototype, 'cachedAt').mockReturnValue(undefined);

  test.each(['release', 'postpone', 'reject', 'fail'] as const)(
    "has the reason for a job's %s without the words of its record",
    async (outcome) => {
      expect(await errorsAfter(outcome)).toEqual([MASKED]);
    },
  );

  test('has it too if the record has left the cache', async () => {
    expect(await errorsAfter('release', evict)).toEqual([MASKED]);
  });

  test('has no reason if the record cannot be read in time', async () => {
    const errors = await errorsAfter('release', () => {
      evict();
      jest.spyOn(ShareLog.prototype, 'scan').mockReturnValue(new Promise(() => undefined));
    });
    expect(errors).toEqual([ERROR_WITHHELD]);
  });
});
