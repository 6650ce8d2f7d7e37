import { expect, test } from '@jest/globals';
import { EmbeddedWorld } from '../storage/testing/embeddedWorld.ts';
import type { EmbeddedCursor } from './cursor.ts';

const FAILURE = new Error('The database is down');

async function filled(): Promise<{ world: EmbeddedWorld; cursor: EmbeddedCursor }> {
  const world = new EmbeddedWorld();
  const topic = world.open().topic('t');
  await world.settle(topic.appendAll(['a', 'b', 'c', 'd']));
  return { world, cursor: topic.cursor('c') };
}

/** Runs a loop that fails at offset 2, after a last action. */
async function failAtTwo(cursor: EmbeddedCursor, action?: () => unknown): Promise<void> {
  const loop = async (): Promise<void> => {
    for await (const { offset } of cursor) {
      if (offset !== 2) continue;
      action?.();
      throw FAILURE;
    }
  };
  await expect(loop()).rejects.toBe(FAILURE);
}

test('a loop that throws puts its record back, and a later commit leaves it out', async () => {
  const { world, cursor } = await filled();
  await failAtTwo(cursor);
  await world.settle(cursor.commit());
  expect([cursor.committedOffset, cursor.peek()?.offset]).toEqual([2, 2]);
  expect(world.logged.filter((line) => line.includes('put it back'))).toHaveLength(1);
});

test('a record is not put back after a commit or a seek within the loop', async () => {
  const { cursor } = await filled();
  await failAtTwo(cursor, () => cursor.commit());
  expect(cursor.position).toBe(3);
  cursor.seek(0);
  await failAtTwo(cursor, () => cursor.seek(4));
  expect(cursor.position).toBe(4);
});

test('a commit of earlier records does not keep the failed one', async () => {
  const { cursor } = await filled();
  await failAtTwo(cursor, () => cursor.commit(2));
  expect(cursor.position).toBe(2);
});

test('a loop that its signal ends has finished its record', async () => {
  const { cursor } = await filled();
  const stop = new AbortController();
  for await (const { offset } of cursor.follow({ signal: stop.signal }))
    if (offset === 1) stop.abort();
  expect(cursor.position).toBe(2);
});

test('loops that keep ending at one record cause one warning', async () => {
  const { world, cursor } = await filled();
  for (let run = 0; run < 5; run += 1) await failAtTwo(cursor);
  expect(world.logged.filter((line) => line.includes('loops in a row'))).toEqual([
    expect.stringContaining('offset 2 of topic'),
  ]);
});

test('consume() does not commit the list of a handler that returns at its signal', async () => {
  const { world, cursor } = await filled();
  const stop = new AbortController();
  const consuming = cursor.consume(
    (records, { signal }) => {
      for (const { offset } of records) {
        if (signal.aborted) return;
        if (offset === 1) stop.abort();
      }
    },
    { signal: stop.signal },
  );
  await world.settle(consuming);
  expect(cursor.committedOffset).toBe(0);
});

test('a next() while another is pending is rejected, and the position passes no record', async () => {
  const world = new EmbeddedWorld();
  const topic = world.open().topic('t');
  const cursor = topic.cursor('c');
  const records = cursor.follow();
  const abandoned = records.next();
  await expect(records.next()).rejects.toMatchObject({ code: 'INVALID_CONFIG' });
  await world.settle(topic.append('a'));
  expect([(await abandoned).done, cursor.position]).toEqual([true, 0]);
});
