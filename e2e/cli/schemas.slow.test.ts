/** `walrus schema`, encoded records and mirrored schemas, against real nodes. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { dispatch } from '../../cli/dispatch.ts';
import { startCluster } from '../../cli/dev/index.ts';
import type { TestCluster } from '../../cli/dev/index.ts';
import { runChecked, waitForOutput, walrus } from './walrus.ts';

jest.setTimeout(120_000);

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-schemas-'));
let east: TestCluster;
let west: TestCluster;
beforeAll(async () => {
  east = await startCluster({ nodes: 1 });
  west = await startCluster({ nodes: 1 });
});
afterAll(async () => {
  await Promise.all([east.stop(), west.stop()]);
  fs.rmSync(directory, { recursive: true });
});

const run = (line: string, exitCode = 0) => runChecked(east.bootstrapServers, line, exitCode);
const runWest = (line: string, exitCode = 0) => runChecked(west.bootstrapServers, line, exitCode);

function file(name: string, content: unknown): string {
  const target = path.join(directory, name);
  fs.mkdirSync(path.dirname(target), { recursive: true });
  fs.writeFileSync(target, typeof content === 'string' ? content : JSON.stringify(content));
  return target;
}

function order(...more: object[]): string {
  const fields = [{ name: 'id', type: 'long' }, ...more];
  return file('order.avsc', { type: 'record', name: 'Order', fields });
}

const PROMOTE = 'mirror promote --quiet-period 5s';
const NOTE = { name: 'note', type: 'string', default: '' };

test('a schema is checked, registered, shown and configured', async () => {
  expect((await run(`schema check orders-value ${order()}`)).out).toContain('has no version yet');
  await run(`schema check orders-value ${file('bad.avsc', '{"type": "record"}')}`, 2);
  expect((await run(`schema register orders-value ${order()}`)).out).toMatch(
    /^Registered version 1/,
  );
  expect((await run(`schema register orders-value ${order()}`)).out).toMatch(/^Already/);

  const breaking = order({ name: 'note', type: 'string' });
  expect((await run(`schema check orders-value ${breaking}`, 5)).out).toMatch(/note.*default/);
  await run(`schema register orders-value ${breaking}`, 5);
  await run('schema config orders-value --compatibility NONE');
  await run(`schema check orders-value ${breaking}`);
  const reset = await run('schema config orders-value --compatibility default');
  expect(reset.out).toBe("BACKWARD (the registry's default)\n");

  await run(`schema register orders-value ${order(NOTE)} --registry ${east.schemaRegistryUrl}`);
  expect((await run('schema show orders-value')).out).toBe(
    `${fs.readFileSync(breaking, 'utf8')}\n`,
  );
  expect(JSON.parse((await run('schema list orders-value --json')).out)).toMatchObject([
    { version: 1 },
    { version: 2 },
  ]);
  await run('schema show orders-value --version 3', 3);
});

test('a permanent deletion needs confirmation on a terminal', async () => {
  await run(`schema register scratch ${order()}`);
  await run('schema delete scratch --yes');
  expect((await run('schema list scratch --deleted')).out).toContain('1 (deleted)');
  const line = 'schema delete scratch --permanent';
  expect((await walrus(east.bootstrapServers, line, () => Promise.resolve('n'))).code).toBe(1);
  expect((await walrus(east.bootstrapServers, line, () => Promise.resolve('y'))).code).toBe(0);
  await run('schema list scratch --deleted', 3);
});

test('what consume decodes, produce encodes into the same bytes', async () => {
  file('proto/shop/money.proto', 'syntax = "proto3"; package shop; message Money { int64 c = 1; }');
  const sale = file(
    'proto/sale.proto',
    '\ufeffsyntax = "proto3";\r\n// import "no.proto";\r\nimport "shop/money.proto"; import "google/protobuf/timestamp.proto"; message Sale { shop.Money price = 1; google.protobuf.Timestamp at = 2; }',
  );
  await run(`schema check sales-value ${sale}`);
  await run(`schema check sales-value ${sale} --registry ${east.schemaRegistryUrl}`, 3);
  await run(`schema register sales-value ${sale}`);
  await run(`schema register code ${file('code.json', { type: 'string', maxLength: 3 })}`);
  const key = file('key.json', { properties: { shop: { $ref: 'code.json' } } });
  await run(`schema register sales-key ${key} --reference code.json=code`);
  for (const topic of ['sales', 'copy']) await run(`topic create ${topic}`);

  const value = '{"price":{"c":"9007199254740993"},"at":"2026-01-31T12:00:00Z"}';
  const input = file('in', `{"shop": "osl"}|${value}\r\n\r\n{"shop":"ber"}|-`);
  await run(`produce sales ${input} --encode --encode-keys --key-separator | --null-marker -`);
  const decode = 'consume sales --decode --decode-keys';
  expect((await run(`${decode} --format key-value --registry ${east.schemaRegistryUrl}`)).out).toBe(
    `{"shop":"osl"}\t${value}\n{"shop":"ber"}\t\n`,
  );

  const records = file('records', (await run(`${decode} --json`)).out);
  expect((await run(`produce copy ${records} --format json`, 2)).err).toContain('give --encode');
  await run(`produce copy ${records} --format json --encode --encode-keys`);
  const bytesOf = async (topic: string) =>
    (await run(`consume ${topic} --json`)).out.replaceAll(topic, '');
  expect(await bytesOf('copy')).toBe(await bytesOf('sales'));
});

test('a record that does not fit is named, and those before it count', async () => {
  await run('topic create orders');
  const input = file('in', '{"id": 1}\n{"id": 9007199254740993}\n{"id": "x"}\n{"id": 4}\n');
  expect((await run(`produce orders ${input} --encode`, 1)).err).toMatch(
    /Line 3 of .*: field id: expected an integer of 64 bits, not "x"; 2 records are acknowledged/,
  );
  await run(`produce orders ${file('in', 'plain')}`);
  const line = 'consume orders --decode --group g';
  expect((await run(`${line} -n 1`)).out).toBe('{"id":1,"note":""}\n');
  const { out, err } = await run(line, 1);
  expect(out).toBe('{"id":"9007199254740993","note":""}\n');
  expect(err).toContain('value at offset 2 of orders/0: it does not begin with a schema id');
  expect((await run(line, 1)).out).toBe('');
});

test('a GUID in a header names the schema', async () => {
  const shown = await run('schema show orders-value --version 1 --json');
  const { guid } = JSON.parse(shown.out) as { guid: string };
  const base64 = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex').toString('base64');
  const record = { value: '\u000e', headers: { __value_schema_id: { base64 } } };
  await run(`produce orders ${file('in', record)} --format json`);
  expect((await run('consume orders --decode --from 3')).out).toBe('{"id":7}\n');
});

/** @returns a function that stops the worker, and returns what it has written. */
function startWorker(flags: string, destination = west): () => Promise<string> {
  const controller = new AbortController();
  let text = '';
  const write = (content: string | Uint8Array): void => void (text += String(content));
  const running = dispatch(`mirror run ${flags}`.split(' '), {
    streams: { out: write, err: write },
    signal: controller.signal,
    addresses: destination.addresses,
  });
  return async () => {
    controller.abort();
    await running;
    return text;
  };
}

describe('a mirror', () => {
  const from = (registryUrl: string): string => {
    const lines = [
      `bootstrap.servers=${east.bootstrapServers}`,
      `schema.registry.url=${registryUrl}`,
    ];
    return `--from-config ${file('client.properties', lines.join('\n'))}`;
  };
  const broken = (): string => from(`${east.schemaRegistryUrl}/nothing`);

  test('copies records although its registry fails, and shows that', async () => {
    const stop = startWorker(`${broken()} --topics sales`);
    try {
      await waitForOutput(west.bootstrapServers, 'mirror status sales', 'schemas are not copied');
      await waitForOutput(west.bootstrapServers, 'consume sales --json', '"offset":1');
    } finally {
      await stop();
    }
    expect(await stop()).toContain('Cannot copy schemas');
    expect((await runWest('mirror failover sales', 2)).err).toContain('schemas are not copied');
  });

  test("follows its topics' subjects with their references, and no others", async () => {
    const flags = `${from(east.schemaRegistryUrl)} --topics sales`;
    expect((await runWest(`mirror check ${flags}`)).out).toMatch(
      /copied with their ids[^]*sales-key/,
    );
    const stop = startWorker(flags);
    try {
      await waitForOutput(west.bootstrapServers, 'consume sales --decode', '9007199254740993');
      await run('schema config sales-key --compatibility NONE');
      await run(`schema register sales-key ${file('key.json', { type: 'object' })}`);
      await waitForOutput(west.bootstrapServers, 'schema list', /sales-key +2/);
      await waitForOutput(west.bootstrapServers, 'schema config sales-key', 'NONE');
    } finally {
      await stop();
    }
    expect((await runWest('schema list')).out).toMatch(
      /^SUBJECT.*\ncode .*\nsales-key +2 .*\nsales-value .*\nshop\/money.proto .*\n$/,
    );
    expect((await runWest('mirror failover sales', 2)).err).toContain('sales-key up to version 2');
  });

  test('is promoted only after a last pass', async () => {
    await run(`schema register sales-key ${file('key.json', { title: 'last' })}`);
    const rejected = await runWest(`${PROMOTE} sales ${broken()} --wait 0s`, 1);
    expect(rejected.out).toContain('its schemas are not copied');
    await runWest(`${PROMOTE} sales ${from(east.schemaRegistryUrl)}`);
    expect((await runWest('schema show sales-key')).out).toContain('last');
    const added = await runWest(`schema register sales-key ${file('key.json', {})} --json`);
    expect((JSON.parse(added.out) as { id: number }).id).toBeGreaterThan(1_000_000);
  });

  test("needs the destination's registry only if the flag names the source's", async () => {
    await using off = await startCluster({ nodes: 1, settings: { schemaRegistry: false } });
    const check = `mirror check ${from(east.schemaRegistryUrl)} --topics orders`;
    expect((await runChecked(off.bootstrapServers, check)).out).toContain('Schemas stay');
    await runChecked(off.bootstrapServers, `${check} --from-registry ${east.schemaRegistryUrl}`, 1);
    const stop = startWorker(`${broken()} --topics orders`, off);
    await waitForOutput(off.bootstrapServers, 'consume orders --json', '"offset":3').finally(stop);
    const promote = `${PROMOTE} orders ${broken()} --exclude-groups g --wait 0s`;
    await runChecked(off.bootstrapServers, promote);
  });

  test('leaves room for an import of the rest', async () => {
    const { out } = await runWest(`schema import --from ${east.schemaRegistryUrl}`);
    expect(out).toMatch(/^Imported 2 versions.*\nComplete: 8 of 8 versions in 5 subjects/);
    expect((await runWest('schema list orders-value')).out).toBe(
      (await run('schema list orders-value')).out,
    );
  });
});

test('a standby of a Walrus cluster gets its schemas without being told', async () => {
  await using source = await startCluster({
    nodes: 1,
    users: [{ name: 'ann', password: 'secret' }],
    settings: { accessControl: 'on', superUsers: 'ann' },
  });
  await using standby = await startCluster({ nodes: 1 });
  const runThere = (line: string) =>
    runChecked(
      source.bootstrapServers,
      `${line} --user ann --password-file ${file('pw', 'secret')}`,
    );
  const runHere = (line: string, exitCode = 0) =>
    runChecked(standby.bootstrapServers, line, exitCode);
  await runThere('topic create events');
  const subjects = ['events-shop.Paid', 'events-value', 'other-value', 'shop.Refunded'];
  for (const [at, subject] of subjects.entries())
    await runThere(`schema register ${subject} ${file('s.json', { maxLength: at })}`);
  const properties = [
    `bootstrap.servers=${source.bootstrapServers}`,
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=SCRAM-SHA-256',
    'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="ann" password="secret";',
  ];
  const flags = `--from-config ${file('ann.properties', properties.join('\n'))}`;
  expect((await runHere(`mirror check ${flags}`)).out).toMatch(/copied with their ids[^]*Refunded/);
  const stop = startWorker(flags, standby);
  await waitForOutput(standby.bootstrapServers, 'schema list', 'shop.Refunded').finally(stop);
  expect((await runHere('schema delete events-shop.Paid --yes', 2)).err).toContain('is a mirror');
  await runThere(`schema register shop.Late ${file('s.json', { maxLength: 9 })}`);
  await runHere(`${PROMOTE} events ${flags}`);
  expect((await runHere('schema list')).out).toMatch(
    /^SUBJECT.*\nevents-shop.Paid .*\nevents-value .*\nshop.Late .*\nshop.Refunded .*\n$/,
  );
});

test("records of an unknown registry are not decoded with this cluster's schemas", async () => {
  await using source = await startCluster({ nodes: 1, settings: { schemaRegistry: false } });
  await using used = await startCluster({ nodes: 1 });
  const runHere = (line: string, exitCode = 0) => runChecked(used.bootstrapServers, line, exitCode);
  await runHere('topic create mine');
  await runHere(`schema register mine-value ${file('mine.avsc', '"int"')}`);
  await runChecked(source.bootstrapServers, 'topic create theirs');
  await runChecked(source.bootstrapServers, `produce theirs ${file('r', '\0\0\0\0\x01\x02\n')}`);
  const flags = `--from ${source.bootstrapServers}`;
  const stop = startWorker(flags, used);
  await waitForOutput(used.bootstrapServers, 'consume theirs --json', '"offset":0').finally(stop);
  const decoded = await walrus(used.bootstrapServers, 'consume theirs --decode');
  expect(decoded.out + decoded.err).toMatch(/^\D+offset 0.*comes from another cluster/);
  const { out } = await runHere(`${PROMOTE} theirs ${flags} --wait 0s`, 1);
  expect(out).toContain('its records name schema 1, which this cluster lacks');
  await runHere(`${PROMOTE} theirs ${flags} --from-registry none`);
  const added = await runHere(`schema register theirs-value ${order()} --json`);
  expect((JSON.parse(added.out) as { id: number }).id).toBeGreaterThan(100_000_000);
});

test('a changed import or a whole folder gets a verdict, and nothing is registered', async () => {
  await using cluster = await startCluster({ nodes: 1 });
  const runHere = (line: string, exitCode = 0) =>
    runChecked(cluster.bootstrapServers, line, exitCode);
  const proto = (name: string, body: string): string =>
    file(`ci/${name}.proto`, `syntax = "proto3"; ${body}`);
  const item = (...more: object[]): string =>
    file('ci/avro/Item.avsc', { type: 'record', name: 'Item', fields: more });
  proto('shop/unit', 'message Unit { int64 count = 1; }');
  proto('shop/line', 'import "shop/unit.proto"; message Line { Unit unit = 1; }');
  const sales = proto('sales-value', 'import "shop/line.proto"; message Sale { Line line = 1; }');
  const carts = file('ci/avro/carts-value.avsc', { type: 'array', items: 'Item' });
  await runHere(`schema register sales-value ${sales}`);
  await runHere(`schema register Item ${item()}`);
  await runHere(`schema register carts-value ${carts} --reference Item=Item`);
  const before = (await runHere('schema list')).out;
  const folder = `schema check ${path.dirname(sales)}`;

  proto('shop/unit', 'message Unit { int64 count = 1; string name = 2; }');
  item(NOTE);
  await runHere(`schema check sales-value ${sales}`);
  expect((await runHere(folder)).out.match(/^Compatible with/gm)).toHaveLength(5);
  proto('shop/unit', 'message Unit { string count = 1; }');
  item({ name: 'sku', type: 'int' });
  expect((await runHere(`schema check sales-value ${sales}`, 5)).out).toContain('shop/unit.proto');
  expect((await runHere(folder, 5)).out).toMatch(/Incompatible with carts-value:\n.*sku/);
  expect((await runHere('schema list')).out).toBe(before);
});

test('a lenient policy lets an open object gain a property, and is imported', async () => {
  await using source = await startCluster({ nodes: 1 });
  await using copy = await startCluster({ nodes: 1 });
  const open = (properties: object): string => file('open.json', { type: 'object', properties });
  await runChecked(source.bootstrapServers, `schema register s ${open({ a: { type: 'string' } })}`);
  const added = `schema check s ${open({ a: { type: 'string' }, b: { type: 'string' } })}`;
  expect((await runChecked(source.bootstrapServers, added, 5)).out).toContain('LENIENT');
  await runChecked(source.bootstrapServers, 'schema config s --policy lenient');
  await runChecked(copy.bootstrapServers, `schema import --from ${source.schemaRegistryUrl}`);
  await runChecked(copy.bootstrapServers, added);
  await runChecked(copy.bootstrapServers, `schema check s ${open({ a: { type: 'null' } })}`, 5);
  await runChecked(copy.bootstrapServers, 'schema config s --compatibility default');
  expect((await runChecked(copy.bootstrapServers, 'schema config s')).out).not.toContain('LENIENT');
});

test('an import that meets a taken id says how to free it', async () => {
  await using source = await startCluster({ nodes: 1 });
  await using used = await startCluster({ nodes: 1 });
  await runChecked(source.bootstrapServers, `schema register theirs ${order()}`);
  const runHere = (line: string, exitCode = 0) => runChecked(used.bootstrapServers, line, exitCode);
  await runHere(`schema register mine ${file('mine.avsc', '"int"')}`);
  const line = `schema import --from ${source.schemaRegistryUrl}`;
  expect((await runHere(line, 2)).err).toMatch(/subject mine.*schema delete .* --permanent/);
  await runHere('schema delete mine --version 1 --permanent --yes');
  await runHere(line);
});

test('an outside registry takes a CA and credentials from files', async () => {
  await using secured = await startCluster({
    nodes: 1,
    tls: true,
    users: [{ name: 'ann', password: 'se:cret' }],
    settings: { accessControl: 'on', superUsers: 'ann' },
  });
  const line = `schema register a ${order()} --registry ${secured.schemaRegistryUrl}`;
  const trusting = `${line} --registry-ca-file ${secured.caFile ?? ''}`;
  expect((await walrus('', line)).err).toContain('TLS_FAILED');
  const wrong = await walrus('', `${trusting} --registry-auth-file ${file('auth', 'ann:guess')}`);
  expect(wrong.err).toContain('AUTHENTICATION_FAILED');
  await runChecked('', `${trusting} --registry-auth-file ${file('auth', 'ann:se:cret\r\n')}`);
  const properties = [
    `schema.registry.url=${secured.schemaRegistryUrl},https://unused.invalid`,
    `schema.registry.ssl.truststore.location=${secured.caFile ?? ''}`,
    'basic.auth.credentials.source=USER_INFO',
    'basic.auth.user.info=ann:se:cret',
  ];
  const config = file('client.properties', properties.join('\n'));
  const checked = await runWest(
    `mirror check --from ${east.bootstrapServers} --from-config ${config} --topics copy`,
  );
  expect(checked.out).toMatch(/copied with their ids.*\n +- a\n/);
  const inUrl = await runChecked('', line.replace('://', '://ann:guess@'), 2);
  expect(wrong.err + inUrl.err).not.toContain('guess');
});
