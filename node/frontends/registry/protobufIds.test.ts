/** Protobuf files that read records differently get different ids, also beside stored ones. */
import { beforeEach, expect, test } from '@jest/globals';
import { FORMATS } from '../../../schemas/formats.ts';
import { RegistryCluster } from '../../testing/registryCluster.ts';

const NESTED = 'message Paid {} message Refunded {}';
const MAP = 'map<string, string> tags = 1;';

function event(body: string): { schemaType: string; schema: string } {
  return { schemaType: 'PROTOBUF', schema: `syntax = "proto3"; message Event { ${body} }` };
}

function column(scale: number | null, isValueFirst = false): ReturnType<typeof event> {
  const fields = ['key: "scale"', `value: "${scale}"`];
  const meta = `{ params: [{ ${(isValueFirst ? fields.reverse() : fields).join()} }] }`;
  return event(`bytes total = 1${scale === null ? '' : ` [(confluent.field_meta) = ${meta}]`};`);
}

const MAP_FIRST = event(`${MAP} ${NESTED}`);
const MAP_LAST = event(`${NESTED} ${MAP}`);

let node: RegistryCluster;
beforeEach(async () => {
  node = await new RegistryCluster('off').start();
  node.engineOf(0).formats = FORMATS;
});

async function registerAll(schemas: readonly object[]): Promise<number[]> {
  const ids: number[] = [];
  for (const each of schemas) ids.push(await node.register('events-value', each));
  return ids;
}

/** Registers a schema with the fingerprint that 0.9.0 gave it. */
async function registerAsBefore(schema: object): Promise<void> {
  const { PROTOBUF } = FORMATS;
  const parse: typeof PROTOBUF.parse = (source) => {
    return { ...PROTOBUF.parse(source), undeclared: '', indexes: '' };
  };
  node.engineOf(0).formats = { ...FORMATS, PROTOBUF: { ...PROTOBUF, parse } };
  await node.register('events-value', schema);
  node.engineOf(0).formats = FORMATS;
}

test('the indexes of nested messages count', async () => {
  expect(await registerAll([MAP_LAST, MAP_FIRST, MAP_LAST, MAP_FIRST])).toEqual([1, 2, 1, 2]);
});

// Stored fingerprints freeze these values.
test.each([
  ['the indexes of nested messages', MAP_FIRST, '9b061483-7359-649e-a818-0ed7999dcd17'],
  ['undeclared options', column(2), '570938c5-62d2-993c-f818-2a5c760c4e15'],
])('the fingerprint of a schema with %s never changes', async (_, schema, guid) => {
  expect(await node.get('POST /subjects/events-value/versions', schema)).toMatchObject({ guid });
});

test('a lookup by text finds a file whose map Go has moved', async () => {
  await node.register('events-value', MAP_LAST);
  expect(await node.get('POST /subjects/events-value', MAP_FIRST)).toMatchObject({ id: 1 });
});

test("Confluent's options need no import, and count", async () => {
  const columns = [column(2), column(4), column(null), column(2, true)];
  expect(await registerAll(columns)).toEqual([1, 2, 3, 1]);
  expect(await node.code('POST /subjects/events-value', column(6))).toBe(40403);
  const other = event('bytes total = 1 [(shop.scale) = 2];');
  expect(await node.code('POST /subjects/other/versions', other)).toBe(42201);
});

test.each([
  ['a map', MAP_LAST, event(`/* again */ ${NESTED} ${MAP}`), MAP_FIRST],
  ['another option', column(2), column(2, true), column(4)],
  ['no option', column(2), column(2, true), column(null)],
])('a stored id keeps its schema, and is not shared: %s', async (_, stored, respelled, other) => {
  await registerAsBefore(stored);
  expect(await registerAll([other, stored, respelled, other])).toEqual([2, 1, 1, 2]);
});
