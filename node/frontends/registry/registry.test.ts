import { beforeEach, describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { SCHEMA_BYTES_MAX } from '../../../base/schemas/limits.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { SchemaVersion } from '../../../base/schemas/types.ts';
import { FIRST_DRAWN_ID, MARGIN_IDS } from '../../state/schemas/idRanges.ts';
import { MONEY, PRICED, RegistryCluster, avro } from '../../testing/registryCluster.ts';
import { REGISTRY_BODY_BYTES_MAX } from './registryApi.ts';

const VERSIONS = '/subjects/orders-value/versions';

let node: RegistryCluster;
beforeEach(async () => {
  node = await new RegistryCluster('off').start();
});

describe('registering', () => {
  test('a schema is found by id, GUID, version and text', async () => {
    const { schema } = avro('id');
    const registered = await node.get(`POST ${VERSIONS}?normalize=False`, { schema });
    // Stored fingerprints and GUIDs freeze this value.
    const found = {
      id: 1,
      guid: '932e0c54-c8d2-2a46-c330-6fdd77932847',
      schemaType: 'AVRO',
      schema,
    };
    const version = { subject: 'orders-value', version: 1, ...found };
    expect(registered).toEqual(version);
    expect(await node.get('GET /schemas/ids/1')).toEqual(found);
    expect(await node.get(`GET /schemas/guids/${found.guid.toUpperCase()}`)).toEqual(found);
    expect(await node.get(`GET ${VERSIONS}/latest`)).toEqual(version);
    expect(await node.get('POST /subjects/orders-value', { schema })).toEqual(version);
    expect(await node.get(`GET ${VERSIONS}/1/schema`)).toEqual(JSON.parse(schema));
    expect(await node.get('GET //schemas/')).toEqual([version]);
  });

  test('another spelling writes nothing, and another subject shares the id', async () => {
    await node.register('orders-value', { schema: '{"type":"array","items":"int"}' });
    const { changedAt } = node.metadata.schemas.subjects.get('orders-value')!;
    const respelled = {
      schema: '{ "items": {"type": "int"}, "type": "array" }',
      id: -1,
      version: 0,
    };
    expect(await node.register('orders-value', respelled)).toBe(1);
    expect(node.metadata.schemas.changedAt('orders-value')).toBe(changedAt);
    expect(await node.register('a/b', respelled)).toBe(1);
    expect(await node.get('GET /schemas/ids/1/versions')).toEqual([
      { subject: 'a/b', version: 1 },
      { subject: 'orders-value', version: 1 },
    ]);
  });

  test('metadata is a part of the identity, in any order', async () => {
    const register = (metadata: unknown) => node.register('s', { ...avro('id'), metadata });
    expect(await register({ tags: {}, properties: null })).toBe(1);
    expect(await register({ properties: { a: '1', b: '2' } })).toBe(2);
    expect(await register({ properties: { b: '2', a: '1' }, sensitive: [] })).toBe(2);
    expect(await node.get('GET /schemas/ids/2')).toMatchObject({
      metadata: { properties: { a: '1', b: '2' } },
    });
  });

  test('the binary protocol carries the same requests', async () => {
    await node.register('orders-value', avro('id'));
    const request = { method: 'GET', url: '/subjects', body: '' };
    expect(await node.wait(node.binary().call(APIS.CallSchemaRegistry, request))).toEqual({
      status: 200,
      body: '["orders-value"]',
    });
  });

  test.each([
    ['POST /associations', undefined, 404],
    ['PUT /subjects', {}, 405],
    ['GET /schemas/ids/7', undefined, 40403],
    ['GET /schemas/ids/x', undefined, 40403],
    ['GET /subjects/none/versions/latest', undefined, 40401],
    [`GET ${VERSIONS}/2`, undefined, 40402],
    [`GET ${VERSIONS}/0`, undefined, 42202],
    ['POST /subjects/none', avro('id'), 40401],
    ['POST /subjects/orders-value', avro('other'), 40403],
    ['GET /subjects/%ff/versions', undefined, 400],
    ['POST /subjects/:.team:s/versions', avro('id'), 42208],
    ['POST /subjects/a%00/versions', avro('id'), 42208],
    [`POST ${VERSIONS}`, encodeUtf8('{"schema":'), 400],
    [`POST ${VERSIONS}`, [], 422],
    [`POST ${VERSIONS}`, { schema: { type: 'int' } }, 42201],
    [`POST ${VERSIONS}`, { schema: '"nothing"' }, 42201],
    [`POST ${VERSIONS}`, { ...avro('id'), schemaType: 'XML' }, 42201],
    [`POST ${VERSIONS}`, PRICED, 42201],
    [`POST ${VERSIONS}`, { schema: `"int"${' '.repeat(SCHEMA_BYTES_MAX)}` }, 42209],
    [`POST ${VERSIONS}`, { ...avro('id'), ruleSet: { domainRules: [{ type: 'ENCRYPT' }] } }, 42210],
    [`POST ${VERSIONS}`, { ...avro('id'), ruleSet: { domainRules: [] } }, 200],
    [`POST ${VERSIONS}`, { ...avro('id'), id: 9 }, 42205],
    ['PUT /config', { compatibility: 'SOMETIMES' }, 42203],
    ['PUT /config', { compatibility: 'FULL', defaultRuleSet: { domainRules: [{}] } }, 42203],
    ['PUT /mode', { mode: 'OTHER' }, 42204],
    ['GET /config/orders-value', undefined, 40408],
    ['GET /config/orders-value?defaultToGlobal=True', undefined, 200],
  ])('%s, case %#', async (line, body, code) => {
    await node.register('orders-value', avro('id'));
    expect(await node.code(line, body)).toBe(code);
  });

  test('a schema that exceeds the limit of a body gets advice about schemas', async () => {
    const schema = ' '.repeat(REGISTRY_BODY_BYTES_MAX);
    expect(await node.call(`POST ${VERSIONS}`, { schema })).toMatchObject({
      status: 413,
      body: { message: expect.stringContaining('move parts of it into references') },
    });
  });
});

describe('compatibility', () => {
  // Version 1 has {a}, and version 2 has {a?, b?}.
  const CANDIDATES = [avro('a?', 'b?', 'c?'), avro('a', 'b'), avro('b?'), avro('a?', 'b?', 'c')];

  test.each([
    ['NONE', [true, true, true, true]],
    ['BACKWARD', [true, true, true, false]],
    ['BACKWARD_TRANSITIVE', [true, false, true, false]],
    ['FORWARD', [true, true, true, true]],
    ['FORWARD_TRANSITIVE', [true, true, false, true]],
    ['FULL', [true, true, true, false]],
    ['FULL_TRANSITIVE', [true, false, false, false]],
  ])('%s', async (compatibility, verdicts) => {
    await node.get('PUT /config', { compatibility });
    for (const [at, candidate] of CANDIDATES.entries()) {
      await node.register(`s${at}`, avro('a'));
      await node.register(`s${at}`, avro('a?', 'b?'));
      const check = await node.get(`POST /compatibility/subjects/s${at}/versions`, candidate);
      expect(check).toEqual({ is_compatible: verdicts[at] });
      expect(await node.code(`POST /subjects/s${at}/versions`, candidate)).toBe(
        verdicts[at] ? 200 : 409,
      );
    }
  });

  test('a rejection names the field, and its remedy works', async () => {
    await node.register('orders-value', avro('id'));
    const { body } = await node.call(`POST ${VERSIONS}`, avro('id', 'total'));
    expect(body).toEqual({
      error_code: 409,
      message: expect.stringMatching(/version 1, at Order.total: .* To fix it, .*default/),
    });
    expect(await node.register('orders-value', avro('id', 'total?'))).toBe(2);
  });

  test("a subject's level overrides the global one until it is deleted", async () => {
    await node.get('PUT /config/orders-value', { compatibility: 'none' });
    await node.register('orders-value', avro('a'));
    await node.register('orders-value', avro('b'));
    expect(await node.get('DELETE /config/orders-value')).toEqual({ compatibilityLevel: 'NONE' });
    expect(await node.code(`POST ${VERSIONS}`, avro('c'))).toBe(409);
  });
});

describe('deleting', () => {
  test('a soft-deleted id resolves, and registering it again gives a visible version', async () => {
    await node.register('orders-value', avro('id'));
    expect(await node.code('DELETE /subjects/orders-value?permanent=true')).toBe(40405);
    expect(await node.get('DELETE /subjects/orders-value')).toEqual([1]);
    expect(await node.code('DELETE /subjects/orders-value')).toBe(40404);
    expect(await node.get('GET /subjects')).toEqual([]);
    expect(await node.get('GET /subjects?deleted=true')).toEqual(['orders-value']);
    expect(await node.code('GET /schemas/ids/1')).toBe(200);
    expect(await node.get(`GET ${VERSIONS}/1?deleted=true`)).toMatchObject({ deleted: true });
    expect(await node.get(`POST ${VERSIONS}`, avro('id'))).toMatchObject({ id: 1, version: 2 });
    expect(await node.get(`GET ${VERSIONS}`)).toEqual([2]);
  });

  test('a permanent deletion frees the space, and never the id', async () => {
    await node.register('orders-value', avro('id'));
    expect(await node.code(`DELETE ${VERSIONS}/1?permanent=true`)).toBe(40407);
    expect(await node.get(`DELETE ${VERSIONS}/latest`)).toBe(1);
    expect(await node.get(`DELETE ${VERSIONS}/1?permanent=true`)).toBe(1);
    expect(node.metadata.schemas.sizeBytes).toBe(0);
    expect(await node.code('GET /schemas/ids/1')).toBe(40403);
    expect(await node.register('orders-value', avro('other'))).toBe(2);
  });

  test('a referenced version stays', async () => {
    await node.register('shop/money', MONEY);
    await node.register('orders-value', PRICED);
    const money = '/subjects/shop%2Fmoney';
    expect(await node.get(`GET ${money}/versions/1/referencedby`)).toEqual([2]);
    expect(await node.code(`DELETE ${money}`)).toBe(42206);
    await node.get('DELETE /subjects/orders-value');
    await node.get(`DELETE ${money}`);
    expect(await node.code(`POST /subjects/other/versions`, PRICED)).toBe(42201);
    expect(await node.code(`DELETE ${money}?permanent=true`)).toBe(42206);
    await node.get('DELETE /subjects/orders-value?permanent=true');
    await node.get(`DELETE ${money}?permanent=true`);
  });

  test('a GUID is not reused when a reference has other content', async () => {
    const guidAfter = async (money: { schema: string }) => {
      await node.register('shop/money', money);
      const { guid } = (await node.get(`POST ${VERSIONS}`, PRICED)) as { guid: string };
      for (const subject of ['orders-value', 'shop%2Fmoney'])
        for (const query of ['', '?permanent=true'])
          await node.get(`DELETE /subjects/${subject}${query}`);
      return guid;
    };
    expect(await guidAfter(MONEY)).not.toBe(
      await guidAfter({ schema: MONEY.schema.replace('8', '4') }),
    );
  });
});

test('a setting without an effect is rejected, and no topic has associations', async () => {
  const settings = [{ validateRules: true }, { compatibilityPolicy: 'LOOSE' }];
  for (const each of settings)
    expect(await node.code('PUT /config', { compatibility: 'FULL', ...each })).toBe(42203);
  expect(await node.get('GET /config')).toEqual({ compatibilityLevel: 'BACKWARD' });
  expect(await node.get('GET /associations/resources/-/orders?resourceType=topic')).toEqual([]);
});

describe('importing', () => {
  const GUID = '01234567-89ab-cdef-0123-456789abcdef';
  const VERSION = { subject: 'orders-value', version: 3, id: 40, guid: GUID, ...avro('id') };
  const importing = (...versions: object[]) => node.call('POST /walrus/import', { versions });

  test('keeps ids, GUIDs and versions, and can be repeated', async () => {
    const invalidDefault = { schema: avro('id?').schema.replace('0', '"none"') };
    const versions = [
      VERSION,
      { ...VERSION, version: 1, id: 7, guid: undefined, ...invalidDefault, deleted: true },
      { ...VERSION, subject: 'twin', id: 41 },
    ];
    expect((await importing(...versions)).body).toEqual({ imported: 3, unchanged: 0 });
    expect((await importing(...versions)).body).toEqual({ imported: 0, unchanged: 3 });
    expect(await node.get(`GET ${VERSIONS}/latest`)).toMatchObject(VERSION);
    expect(await node.register('twin', avro('id'))).toBe(41);
    expect(await node.code('POST /subjects/new/versions', invalidDefault)).toBe(42201);
    const added = (await node.get(`POST ${VERSIONS}`, avro('id?'))) as SchemaVersion;
    expect(added.version).toBe(4);
    expect(added.id).toBeGreaterThanOrEqual(FIRST_DRAWN_ID);
  });

  test.each([
    ['id', { subject: 'other', guid: undefined, ...avro('other') }],
    ['GUID', { subject: 'other', id: 41, ...avro('other') }],
    ['version', { id: 41, guid: undefined, ...avro('other') }],
  ])('stops at a conflicting %s', async (_, difference) => {
    await importing(VERSION);
    expect(await importing({ ...VERSION, ...difference })).toMatchObject({
      status: 409,
      body: { error_code: 40901 },
    });
  });

  test("moves new ids away from another registry's, once", async () => {
    const reserve = async (throughId: number): Promise<number> =>
      ((await node.get('POST /walrus/ids', { throughId })) as { nextId: number }).nextId;
    const first = await reserve(40);
    expect(first).toBeGreaterThanOrEqual(FIRST_DRAWN_ID);
    expect(await node.register('orders-value', avro('id'))).toBe(first);
    expect([await reserve(41), await reserve(first)]).toEqual([first + 1, first + 1]);
    expect(Math.abs((await reserve(first + 5)) - first)).toBeGreaterThan(MARGIN_IDS);
  });

  test('IMPORT mode takes only schemas with ids, and READONLY none', async () => {
    await node.get('PUT /mode', { mode: 'IMPORT' });
    expect(await node.code(`POST ${VERSIONS}`, avro('id'))).toBe(42205);
    expect(await node.get(`POST ${VERSIONS}`, { ...avro('id'), id: 9 })).toMatchObject({
      id: 9,
      version: 1,
    });
    await node.get('PUT /mode', { mode: 'READONLY' });
    expect(await node.register('orders-value', avro('id'))).toBe(9);
    expect(await node.code(`POST ${VERSIONS}`, avro('id?'))).toBe(42205);
    expect(await node.code('DELETE /subjects/orders-value')).toBe(42205);
    await node.get('PUT /mode/orders-value', { mode: 'READWRITE' });
    expect(await node.register('orders-value', avro('id?'))).toBeGreaterThan(MARGIN_IDS);
  });
});
