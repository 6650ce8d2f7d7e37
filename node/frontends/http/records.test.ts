/** Producing, reading, searching and tailing over HTTP, on three nodes. */
import { beforeAll, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { MIB, offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { Page, Produced } from '../../../protocol/http/records.ts';
import { partitionOf } from '../../../protocol/partitioner.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';
import { HTTP_IDLE_MS_MAX } from './message.ts';
import { SCAN_BYTES_MAX } from './records/pageBuilder.ts';

let http: HttpCluster;
beforeAll(async () => {
  http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
    limits: { maxNodeInFlightBytes: 16 * MIB },
  }).start();
});

async function fill(
  name: string,
  records: readonly object[],
  topic: object = {},
): Promise<Produced> {
  await http.ok('POST /topics', { name, ...topic });
  return await http.ok(`POST /topics/${name}/records`, records);
}

/** Reads to the end, each page from another node. */
async function pagesOf(name: string, query: string): Promise<Page[]> {
  const line = `GET /topics/${name}/records?${query}`;
  const pages = [await http.ok<Page>(line)];
  for (const { remaining, cursor } of pages) {
    if (remaining > 0)
      pages.push(await http.ok(`${line}&cursor=${cursor}`, {}, { node: pages.length % 3 }));
  }
  return pages;
}

const valuesIn = (pages: readonly Page[]) =>
  pages.flatMap(({ records }) => records.map(({ value }) => value));
const valuesOf = async (name: string, query = '') => valuesIn(await pagesOf(name, query));
const numbered = (count: number) =>
  Array.from({ length: count }, (_, i) => ({
    key: `k${i}`,
    value: `v${i}`,
    timestampMs: 1000 * i,
  }));

test('text, JSON, bytes and tombstones come back as they were sent', async () => {
  const values = ['\ufeffgrüß 🦭\n', '', null, { base64: '/wA=' }];
  await fill(
    'kinds',
    [...values, { json: { a: [1] } }].map((value) => ({ value })),
  );
  expect(await valuesOf('kinds')).toEqual([...values, '{"a":[1]}']);
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
  await http.ok('POST /topics/kinds/values', bytes);
  expect(await http.ok('GET /topics/kinds/partitions/0/records/5/value')).toEqual(bytes);
  expect((await http.ok<Page>('GET /topics/kinds/records?truncate=6')).records[0]).toMatchObject({
    value: '\ufeffgr',
    isTruncated: true,
  });
});

test('pages have each record once, where the producer was told, and starve no partition', async () => {
  const sent = numbered(60);
  const { results } = await fill('paged', sent, { partitions: 5 });
  expect(results.map(({ partition }) => partition)).toEqual(
    sent.map(({ key }) => partitionOf(encodeUtf8(key), 5)),
  );
  const read = (await pagesOf('paged', 'limit=2')).flatMap(({ records }) => records);
  expect(read.slice(0, 5).map(({ partition }) => partition)).toEqual([0, 1, 2, 3, 4]);
  expect(read.sort((a, b) => a.timestampMs - b.timestampMs)).toMatchObject(
    sent.map((each, i) => ({ ...each, ...results[i] })),
  );
});

test('a read begins at an offset, a time or before the end, and skips deleted records', async () => {
  await fill('timed', numbered(5));
  for (const from of [
    '3',
    '-2',
    '1970-01-01T00:00:02.5Z',
    '1970-01-01T09:00:03+09:00',
    '1970-01-01%2000:00:03',
  ])
    expect(await valuesOf('timed', `from=${from}`)).toEqual(['v3', 'v4']);
  const { cursor } = await http.ok<Page>('GET /topics/timed/records?limit=1');
  await http.wait(
    http
      .binary()
      .call(APIS.DeleteRecords, { topic: 'timed', partition: 0, beforeOffset: offset(4) }),
  );
  expect(await valuesOf('timed', `cursor=${cursor}`)).toEqual(['v4']);
  await http.ok('DELETE /topics/timed');
  await fill('timed', numbered(5));
  expect((await http.send(`GET /topics/timed/records?cursor=${cursor}`)).status).toBe(400);
});

test('a search looks at keys, values and headers', async () => {
  await fill('found', [
    { key: 'a né', value: '1' },
    { value: 'né' },
    { value: '3', headers: [{ key: 'h', value: 'né' }] },
    { value: '4', headers: [{ key: 'né', value: null }] },
    { key: 'n', value: 'é' },
  ]);
  expect(await valuesOf('found', 'search=né&limit=1')).toEqual(['1', 'né', '3', '4']);
  expect(await valuesOf('found', 'search=né&in=key')).toEqual(['1']);
  expect(await valuesOf('found', 'search=né&in=value')).toEqual(['né']);
  expect(await valuesOf('found', 'search=né&in=headers')).toEqual(['3', '4']);
  expect(await valuesOf('found', 'search=NÉ')).toEqual([]);
  expect(await valuesOf('found', 'search=nÉ&ignoreCase=true')).toEqual(['1', 'né', '3', '4']);
});

test('a body may have a byte-order mark, headers as an object, and configs as numbers', async () => {
  await fill('lenient', [], { configs: { 'retention.ms': 86_400_000 } });
  expect(await http.ok('GET /topics/lenient/configs')).toEqual({
    configs: expect.arrayContaining([
      expect.objectContaining({ name: 'retention.ms', value: '86400000' }),
    ]),
  });
  await http.ok(
    'POST /topics/lenient/records',
    encodeUtf8('\ufeff{"value":"a","headers":{"h":"b"}}\r\n'),
  );
  expect(await http.ok('GET /topics/lenient/records?from=1970-01-01')).toMatchObject({
    records: [{ value: 'a', headers: [{ key: 'h', value: 'b' }] }],
  });
});

test('a read shows only committed records, and counts those behind an open transaction', async () => {
  await fill('atomic', []);
  const client = http.library({});
  const sent = Promise.withResolvers<null>();
  const decided = Promise.withResolvers<null>();
  await http.wait(client.transaction(async (tx) => tx.send('atomic', { value: 'committed' })));
  const aborted = client
    .transaction(async (tx) => {
      await tx.send('atomic', { value: 'aborted' });
      sent.resolve(null);
      await decided.promise;
    })
    .catch(String);
  await http.wait(sent.promise);
  await http.run(500);
  expect(await valuesOf('atomic')).toEqual(['committed']);
  expect(await http.ok('POST /topics/atomic/records', { value: 'plain' })).toMatchObject({
    results: [{ offset: 3 }],
  });
  const held = await http.ok<Page>('GET /topics/atomic/records');
  expect([valuesIn([held]), held.remaining]).toEqual([['committed'], 2]);
  decided.reject(new Error('Abort'));
  await http.wait(aborted);
  await http.run(500);
  expect(await valuesOf('atomic', 'limit=1')).toEqual(['committed', 'plain']);
  client.abort();
});

test('a page says how many records were deleted before they were read', async () => {
  await fill('trimmed', numbered(5));
  const line = 'GET /topics/trimmed/records?limit=1';
  const first = await http.ok<Page>(line);
  const client = http.library({});
  await http.wait(client.admin.deleteRecords('trimmed', 0, 3));
  await http.run(500);
  client.abort();
  const pages = [first];
  for (const query of [`&cursor=${first.cursor}`, '&from=0', ''])
    pages.push(await http.ok(line + query));
  expect(pages.map(({ skipped }) => skipped)).toEqual([undefined, 2, 3, undefined]);
  expect(valuesIn(pages)).toEqual(['v0', 'v3', 'v3', 'v3']);
});

test('each step of a search is bounded, and unread responses are', async () => {
  await fill('large', [], { replicationFactor: 1 });
  for (let i = 0; i < 19; i += 1) await http.ok('POST /topics/large/values', new Uint8Array(1e6));
  await http.ok('POST /topics/large/records', { value: 'needle' });
  const pages = await pagesOf('large', 'search=needle');
  expect(valuesIn(pages)).toEqual(['needle']);
  expect(pages[0]!.scanned).toBeLessThanOrEqual(Math.ceil(SCAN_BYTES_MAX / 1e6));
  expect(pages[0]!.scanned + pages[0]!.remaining).toBe(20);

  const stalled = Array.from({ length: 10 }, () =>
    http.open('GET /topics/large/records', {}, { isStalled: true }),
  );
  await http.run(2000);
  const { responses, spillFile } = http.clients.servers.get(http.cluster.machines[0]!)!.shared
    .memory;
  expect(responses.usedBytes).toBeLessThanOrEqual(responses.capacityBytes);
  expect(spillFile.usedBytes).toBeGreaterThan(0);
  for (const each of stalled) each.abort();
  await http.ok('GET /topics/large/records');
});

test('a tail resumes on another node without a gap or a duplicate, and finds new partitions', async () => {
  await fill('tailed', [{ value: 'old' }]);
  const first = http.open('GET /topics/tailed/tail');
  await http.run(200);
  await http.ok('POST /topics/tailed/records', { value: 'a\n\nid: 1' });
  await http.run(200);
  first.abort();
  await http.ok('POST /topics/tailed/records', { value: 'b' });
  const second = http.open(
    'GET /topics/tailed/tail',
    {},
    { node: 1, headers: { 'last-event-id': first.events.at(-1)!.id } },
  );
  await http.ok('PATCH /topics/tailed', { partitions: 2 });
  await http.ok('POST /topics/tailed/records', { value: 'c', partition: 1 });
  await http.run(6000);
  second.abort();
  expect(valuesIn([...first.events, ...second.events].map(({ page }) => page))).toEqual([
    'a\n\nid: 1',
    'b',
    'c',
  ]);
});

test('a reader that stalls holds one event, and is disconnected only once tails are scarce', async () => {
  await fill('stalled', numbered(10));
  const tail = http.open('GET /topics/stalled/tail?from=earliest&limit=1', {}, { isStalled: true });
  await http.run(HTTP_IDLE_MS_MAX + 1000);
  expect(await Promise.race([tail.ended.promise, Promise.resolve('open')])).toBe('open');
  const others = Array.from({ length: 50 }, () => http.open('GET /topics/stalled/tail'));
  expect([await http.wait(tail.ended.promise), tail.written.length]).toEqual(['aborted', 1]);
  for (const each of others) each.abort();
});

test.each<[string, unknown, number]>([
  ['body[1].vaule is unknown', [{ value: 'a' }, { vaule: 'b' }], 400],
  ['no partition 7', [{ value: 'a' }, { value: 'b', partition: 7 }], 404],
  ['Record 1: Cannot batch', [{ value: 'a' }, { value: 'b'.repeat(2 * MIB) }], 413],
  ['larger than 8', new Uint8Array(9 * MIB), 413],
  ['base64', { value: { base64: 'a-b' } }, 400],
  ['wrap other JSON', { value: { total: 1 } }, 400],
  [
    'more than 1000',
    { value: '', headers: Object.fromEntries(numbered(1001).map(({ key }) => [key, ''])) },
    400,
  ],
  ['is truncated', { value: 'a', offset: 0, isTruncated: true }, 400],
  ['topic is unknown', { value: 'a', topic: 'other' }, 400],
  ['give either', { value: 'a', valueBase64: '' }, 400],
  ['JSON values', encodeUtf8('['.repeat(MIB)), 413],
  ['not JSON', encodeUtf8('{'), 400],
])('a bad produce stores nothing, and says: %s', async (message, body, status) => {
  expect(await http.send('POST /topics/orders/records', body)).toMatchObject({
    status,
    body: { message: expect.stringContaining(message) },
  });
  expect(await valuesOf('orders')).toEqual([]);
});

test('a produce takes read records and those of the CLI, and keeps digits', async () => {
  await fill('copied', [], { partitions: 1 });
  const produce = (body: unknown) => http.ok('POST /topics/copied/records', body);
  const read = async () => (await http.ok<Page>('GET /topics/copied/records')).records;
  const json = '[99999999999999.99,1.0,1234567890123456789]';
  await produce(
    encodeUtf8(
      `{"topic":"a","partition":7,"offset":3,"timestamp":"1970-01-01T00:00:01.000Z","keyBase64":"/w==","value":{"json":${json}},"headers":[{"name":"h","valueBase64":"AA=="}]}`,
    ),
  );
  await produce(await read());
  const headers = [{ key: 'h', value: { base64: 'AA==' } }];
  const record = { timestampMs: 1000, key: { base64: '/w==' }, value: json, headers };
  expect(await read()).toMatchObject([record, record]);
});

test.each([
  ['POST /topics/orders/values?key=%ff', 'v'],
  ['DELETE /topics/orders', { dryRun: true }],
])('%s with %j is rejected, not partly honored', async (line, body) => {
  expect((await http.send(line, body)).status).toBe(400);
});

test('a produce that fails in one partition says which records are stored', async () => {
  await fill('keyed', [], { partitions: 2, configs: { 'cleanup.policy': 'compact' } });
  expect(
    await http.send('POST /topics/keyed/records', [
      { value: 'a', partition: 0 },
      { key: 'k', value: 'b', partition: 1 },
    ]),
  ).toMatchObject({
    status: 207,
    body: { results: [{ error: { retriable: false } }, { offset: 0 }] },
  });
});

test('invalid records fail alone, each for its own reason', async () => {
  const configs = { 'cleanup.policy': 'compact', 'message.timestamp.after.max.ms': '1000' };
  await fill('strict', [], { partitions: 1, configs });
  const good = { key: 'k', value: 'v' };
  const records = [good, { value: 'v' }, { ...good, timestampMs: 2 ** 50 }, good];
  const failed = (word: string) => ({ error: { message: expect.stringContaining(word) } });
  expect(await http.send('POST /topics/strict/records', records)).toMatchObject({
    status: 207,
    body: { results: [{ offset: 0 }, failed('key'), failed('timestamp'), { offset: 1 }] },
  });
});

test('a reset has a preview, and works for any group id', async () => {
  await fill('read', numbered(5));
  const reset = 'POST /groups/-/reset?group=..';
  await http.ok(reset, { topic: 'read', to: '1' });
  expect(await http.ok(reset, { topic: 'read', to: 'latest', dryRun: true })).toMatchObject({
    offsets: [{ previous: 1, offset: 5 }],
  });
  expect((await http.send(reset, { topic: 'read', to: '6' })).status).toBe(416);
  expect(await http.ok('GET /groups/-?group=..')).toMatchObject({ name: '..', lag: 4 });
});

test('a group that has never committed is listed, with the records that await it', async () => {
  await fill('unread', [{ value: 'a', partition: 1 }], { partitions: 2 });
  const client = http.library({});
  const member = await http.wait(
    client.subscribe({ group: 'stuck', topics: ['unread'], autoCommit: false }),
  );
  await http.wait(member[Symbol.asyncIterator]().next());
  expect(await http.ok('GET /groups?search=stuck')).toEqual({
    total: 1,
    groups: [{ name: 'stuck', lag: null, memberCount: 1, topics: ['unread'] }],
  });
  expect(await http.ok('GET /groups/stuck')).toMatchObject({
    uncommitted: [{ topic: 'unread', partition: 1, recordCount: 1 }],
  });
  await http.wait(member.close());
  expect(await http.wait(client.admin.listGroups())).not.toContain('stuck');
  client.abort();
});

test('a search finds text that JSON has escaped', async () => {
  // As Python, .NET and PHP write it.
  const values = ['"M\\u00fcller \\ud83e\\uddad"', '"M\\u00DCLLER"', '"a\\/b"', '"M\\\\u00fcller"'];
  await fill(
    'escaped',
    values.map((value) => ({ value })),
  );
  const found = (text: string, more = '') =>
    valuesOf('escaped', `search=${encodeURIComponent(text)}${more}`);
  expect(await found('Müller 🦭')).toEqual([values[0]]);
  expect(await found('müller', '&ignoreCase=true')).toEqual(values.slice(0, 2));
  expect(await found('a/b')).toEqual([values[2]]);
  expect(await found('\\u00DC')).toEqual([values[1]]);
});

test('paging back returns each record once, while records and partitions are added', async () => {
  await fill('older', numbered(40), { partitions: 3 });
  const seen = [];
  for (let before: string | undefined = ''; before !== undefined;) {
    const pages = await pagesOf('older', `from=-4&limit=5${before && `&before=${before}`}`);
    seen.push(...valuesIn(pages));
    if (before === '') await http.ok('PATCH /topics/older', { partitions: 4 });
    else expect((await http.send(`GET /topics/orders/records?before=${before}`)).status).toBe(400);
    await http.ok(
      'POST /topics/older/records',
      [0, 3].map((partition) => ({ partition, value: 'new' })),
    );
    before = pages[0]!.previous;
  }
  expect(seen).toHaveLength(40);
  expect(new Set(seen)).toEqual(new Set(numbered(40).map(({ value }) => value)));
});

test('a search finds a header as name=value, a long, and on request records with a schema', async () => {
  await fill('shown', [
    { value: 'a', headers: { source: 'web' } },
    { value: 'source', headers: { other: 'web' } },
    { key: { base64: 'AAAAAAAAACo=' }, value: 'b' },
    { value: { base64: 'AAAAAAECBA==' } },
  ]);
  const found = async (query: string) =>
    (await pagesOf('shown', query)).flatMap(({ records }) => records.map((each) => each.offset));
  expect([
    await found('search=source%3Dweb'),
    await found('search=42'),
    await found('search=PAID'),
    await found('search=PAID&orEncoded=true'),
  ]).toEqual([[0], [2], [], [3]]);
});
