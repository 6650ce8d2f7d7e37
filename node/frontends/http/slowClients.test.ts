import { expect, jest, test } from '@jest/globals';
import { KIB, MIB } from '../../../base/units.ts';
import { HttpCluster } from '../testing/httpCluster.ts';
import { HTTP_IDLE_MS_MAX } from './message.ts';

const POST = 'POST /topics/orders/values';
const GET = 'GET /topics/orders/records?limit=1';
const VALUE = new Uint8Array(200 * KIB).fill(120);
const limits = { maxNodeInFlightBytes: 2 * MIB };

test('slow readers stay connected, and leave memory for a prompt one', async () => {
  const http = await new HttpCluster('off', { limits }).start();
  const prompt = { connection: {} };
  await http.ok(POST, VALUE);
  await http.ok(GET, {}, prompt);
  const sending = { isStalled: true, sendProgress: () => http.nowMs };
  const slow = Array.from({ length: 40 }, () => http.open(GET, {}, sending));
  await http.run(1000);
  expect(new Set(slow.map(({ status }) => status))).toEqual(new Set([200, 429]));
  const servedCount = slow.filter(({ status }) => status === 200).length;
  expect(servedCount).toBe(Math.ceil((1.25 * limits.maxNodeInFlightBytes) / VALUE.length));
  await http.ok(GET, {}, prompt);
  await http.ok(`${GET}&truncate=10`);
  await http.ok('GET /topics');
  await http.run(2 * HTTP_IDLE_MS_MAX);
  const ends = slow.map(({ ended }) => ended.promise);
  expect(await Promise.race([...ends, Promise.resolve('open')])).toBe('open');
});

test('slow bodies take turns, and a prompt one passes them', async () => {
  const http = await new HttpCluster('off', { limits }).start();
  const headers = { 'content-length': String(VALUE.length) };
  const prompt = { headers, connection: {} };
  await http.ok(POST, VALUE, prompt);
  const rest = Promise.withResolvers<undefined>();
  const slow = Array.from({ length: 20 }, () =>
    http.open(POST, VALUE, { headers, lastByte: rest.promise }),
  );
  await http.run(5000);
  await http.ok(POST, VALUE, prompt);
  rest.resolve(undefined);
  await http.run(2000);
  expect(slow.map(({ status }) => status)).toEqual(slow.map(() => 200));
});

test('bytes that are only announced hold nobody up', async () => {
  const http = await new HttpCluster('off', { limits }).start();
  const lastByte = new Promise(() => undefined);
  for (let i = 0; i < 30; i += 1) {
    const headers = { 'content-length': String(VALUE.length) };
    http.open(POST, new Uint8Array(2), { headers, lastByte });
  }
  await http.run(2000);
  const startMs = http.nowMs;
  await http.ok(POST, VALUE);
  await http.ok(GET);
  expect(http.nowMs - startMs).toBeLessThan(500);
});

test('slow tails take turns within the limit, miss nothing, and let new clients pass', async () => {
  const http = await new HttpCluster('off', { limits }).start();
  for (let i = 0; i < 3; i += 1) await http.ok(`${POST}?partition=0`, VALUE);
  const line = 'GET /topics/orders/tail?from=earliest&limit=1';
  const unsent: (() => void)[] = [];
  const tails = Array.from({ length: 30 }, () => {
    const tail = http.open(line, {}, { sendProgress: () => http.nowMs });
    jest.spyOn(tail, 'write').mockImplementation((bytes, onSent) => {
      tail.written.push(bytes);
      if (bytes.length < VALUE.length) onSent();
      else unsent.push(onSent);
    });
    return tail;
  });
  await http.run(2 * HTTP_IDLE_MS_MAX);
  await http.ok(GET);
  const small = http.open(`${line}&truncate=10`);
  await http.run(200);
  expect(small.events).toHaveLength(3);
  // These still wait, and must take no memory after they have left.
  for (const tail of tails.splice(-12)) tail.abort();
  while (unsent.length > 0) {
    expect((unsent.length - 1) * VALUE.length).toBeLessThan(limits.maxNodeInFlightBytes);
    for (const onSent of unsent.splice(0)) onSent();
    await http.run(2000);
  }
  for (const { events } of tails)
    expect(events.flatMap(({ page }) => page.records.map(({ offset }) => offset))).toEqual([
      0, 1, 2,
    ]);
});
