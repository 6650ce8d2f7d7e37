import { expect, test } from '@jest/globals';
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
  await http.ok(GET, {}, prompt);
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
