import fs from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { INCOMPATIBILITY_COUNT_MAX, SCHEMA_DEPTH_MAX } from '../../base/schemas/limits.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { testSeed } from '../../base/testing/seeds.ts';
import { generatePair } from '../document/testing/choices.ts';
import { corrupt } from '../document/testing/corrupt.ts';
import type { Direction } from '../format.ts';
import { AVRO_FORMAT } from './index.ts';
import type { AvroSchema } from './index.ts';
import { generateAvro } from './testing/generator.ts';
import { judge, parseAvro, RECORDED_VERDICTS, withoutReason } from './testing/verdicts.ts';

function parse(json: unknown, references: object = {}, isLenient = false): AvroSchema {
  return AVRO_FORMAT.parse({
    text: JSON.stringify(json),
    references: Object.entries(references).map(([name, each]) => {
      return { name, text: JSON.stringify(each) };
    }),
    isLenient,
  });
}

function record(name: string, ...fields: object[]): object {
  return { type: 'record', name, fields };
}

function order(type: unknown, rest: object = {}): object {
  return record('Order', { name: 'f', type, ...rest });
}

function state(symbols: string[], rest: object = {}): object {
  return { type: 'enum', name: 'State', symbols, ...rest };
}

function logical(type: string, logicalType: string): object {
  return { type, logicalType };
}

function decimal(precision: number, scale: number): object {
  return { ...logical('bytes', 'decimal'), precision, scale };
}

function compare(newJson: unknown, oldJson: unknown, direction: Direction = 'backward'): string[] {
  return AVRO_FORMAT.findIncompatibilities(parse(newJson), parse(oldJson), direction).map(
    ({ path, problem, remedy }) => `${path}: ${problem}; ${remedy}`,
  );
}

function readRows(file: string): string[][] {
  const lines = fs.readFileSync(file, 'utf8').trimEnd().split('\n');
  return lines.map((line) => line.split('\t'));
}

function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

describe('parse()', () => {
  test.each<[unknown, string]>([
    [order('strng'), 'at Order.f: the type strng is not defined; did you mean string?'],
    [order('shop.Money'), 'shop.Money is not defined; define it before its first use, or add a'],
    [order('array', { items: 'int' }), '"array" needs an object of its own'],
    [order([null, 'int']), 'null is not a type; write "null" in quotes'],
    [order(['int', { type: 'int', logicalType: 'date' }]), 'the union has int twice'],
    [order({ type: 'array', items: [['int']] }), 'at Order.f[]: a union cannot directly contain'],
    [order({ type: 'map' }), '"values" is missing'],
    [order(record('Order')), 'Order is already defined; refer to it by its name'],
    [order(state(['A', 'A'])), 'the enum has the symbol A twice'],
    [order({ type: 'fixed', name: 'F', size: -1 }), 'a fixed type needs "size"'],
    [record('int'), 'int is a primitive type'],
    [record('R', { name: 'a', type: 'int' }, { name: 'a', type: 'int' }), 'at R.a: the record has'],
    [{ name: 'R', fields: [] }, 'at (root): "type" is missing'],
  ])('rejects %j', (json, message) => {
    expect(() => parse(json)).toThrow(message);
  });

  test.each<[unknown, string]>([
    [order('int', { default: null }), 'at Order.f: the default null is not a valid int'],
    [order('int', { default: 2 ** 31 }), 'is not a valid int'],
    [order(['null', 'int'], { default: 'a' }), 'is not a valid [null, int]'],
    [order('Order', { default: {} }), 'is not a valid record Order'],
    [order('int', { order: 'up' }), '"order" must be'],
    [state(['A'], { default: 'B' }), "the enum's default B is not among its symbols"],
    [state(['a-b']), 'the name a-b must start with a letter'],
    [record('my-db.Row'), 'the namespace my-db must'],
  ])('accepts %j only from a store or an import', (json, message) => {
    expect(() => parse(json)).toThrow(message);
    expect(parse(json, {}, true).text).toBe(JSON.stringify(json));
  });

  test.each([
    order(['null', 'string'], { default: 'any branch' }),
    order('double', { default: 'NaN' }),
    order({ type: 'string', logicalType: 'unknown' }),
    record('Größe', { name: '__proto__', type: record('constructor'), default: {} }),
  ])('accepts %j', (json) => {
    expect(compare(json, json)).toEqual([]);
  });

  test('checks the range of a long exactly', () => {
    const withDefault = (digits: string) =>
      JSON.stringify(order('long', { default: 0 })).replace(':0', `:${digits}`);
    expect(parseAvro(withDefault('9223372036854775807')).canonicalForm).toContain('775807');
    expect(() => parseAvro(withDefault('9223372036854775808'))).toThrow('not a valid long');
  });

  test('accepts or rejects corrupted schemas, and never crashes', () => {
    const random = new SeededRandom(testSeed());
    const verdicts = times(500, () => {
      const [text, other] = generatePair(random, generateAvro);
      return withoutReason(judge([corrupt(random, text), other]));
    });
    expect(new Set(verdicts)).toEqual(new Set(['invalid', 'compatible', 'incompatible']));
  });
});

describe('references', () => {
  const money = record('shop.Money', { name: 'cents', type: 'long' });

  test('may be the whole schema, or the branches of a top-level union', () => {
    const references = { 'shop.Money': money, Order: order('shop.Money') };
    expect(parse('Order', references).canonicalForm).toBe('"Order"');
    expect(parse(['Order', 'shop.Money'], references).canonicalForm).toBe('["Order","shop.Money"]');
  });

  test('count for compatibility, but not for the canonical form', () => {
    const narrow = record('shop.Money', { name: 'cents', type: 'int' });
    const [older, newer] = [money, narrow].map((each) => parse(order('shop.Money'), { m: each }));
    expect(newer!.canonicalForm).toBe(older!.canonicalForm);
    expect(AVRO_FORMAT.findIncompatibilities(newer!, older!, 'backward')).toMatchObject([
      { path: 'Order.f.cents' },
    ]);
  });

  test('may each contain a shared type, if the copies agree', () => {
    const refund = (type: object) => record('Refund', { name: 'f', type });
    const union = ['Order', 'Refund'];
    expect(() => parse(union, { Order: order(money), Refund: refund(money) })).not.toThrow();
    expect(() =>
      parse(union, { Order: order(money), Refund: refund(record('shop.Money')) }),
    ).toThrow('at Refund.f: shop.Money has two different definitions (in the reference Refund)');
  });
});

describe('the canonical form', () => {
  // Stored fingerprints depend on this text. It must never change.
  const FROZEN =
    '{"aliases":["old.Order","shop.Purchase"],"doc":"Café ☕","fields":[' +
    '{"name":"id","type":{"logicalType":"uuid","type":"string"}},' +
    '{"aliases":["n"],"default":5,"name":"count","type":"long"},' +
    '{"default":1,"doc":"kg","name":"weight","order":"descending","type":"double"},' +
    '{"name":"price","type":{"logicalType":"decimal","precision":9,"type":"bytes"}},' +
    '{"name":"state","type":{"default":"NEW","name":"shop.State","symbols":["NEW","PAID"],"type":"enum"}},' +
    '{"name":"hash","type":{"name":"util.Md5","size":16,"type":"fixed"}},' +
    '{"default":{},"name":"history","type":{"type":"map","values":{"items":"shop.State","type":"array"}}},' +
    '{"default":null,"name":"parent","pii":true,"type":["null","shop.Order"]}],' +
    '"name":"shop.Order","owner":{"team":"a","tier":1.5},"type":"record"}';

  test.each(readRows('schemas/avro/testdata/spellings.tsv'))('is frozen for %s', (_, text) => {
    expect(parseAvro(text)).toMatchObject({ text, canonicalForm: FROZEN });
  });

  test.each<[unknown, string]>([
    [{ type: 'string' }, '"string"'],
    [
      { type: 'string', 'avro.java.string': 'String' },
      '{"avro.java.string":"String","type":"string"}',
    ],
    [
      { type: 'error', name: 'E', namespace: '', doc: null, aliases: [], fields: [] },
      '{"fields":[],"name":"E","type":"error"}',
    ],
    [
      order({ type: 'Order' }, { order: 'IGNORE', aliases: ['b', 'a', 'b'], doc: '' }),
      '{"fields":[{"aliases":["a","b"],"name":"f","order":"ignore","type":"Order"}],"name":"Order","type":"record"}',
    ],
  ])('is frozen for %j', (json, form) => {
    expect(parse(json).canonicalForm).toBe(form);
  });

  test('differs in everything that a client can observe', () => {
    const schemas = [
      [{}, { default: 1 }, { default: 2 }, { doc: 'a' }, { aliases: ['g'] }, { pii: true }].map(
        (rest) => order('int', rest),
      ),
      [['int', 'null'], ['null', 'int'], ['int'], { type: 'int', logicalType: 'date' }].map(
        (type) => order(type),
      ),
      [state(['A', 'B']), state(['B', 'A']), state(['A', 'B'], { namespace: 'a' })],
    ].flat();
    expect(new Set(schemas.map((json) => parse(json).canonicalForm)).size).toBe(schemas.length);
  });
});

describe('findIncompatibilities()', () => {
  test("gives Apache Avro's recorded verdicts", () => {
    const rows = readRows(RECORDED_VERDICTS);
    expect(rows.length).toBeGreaterThan(100);
    expect(rows.map(([, ...texts]) => [withoutReason(judge(texts)), ...texts])).toEqual(rows);
  });

  test.each<[string, unknown, unknown, string]>([
    [
      'a field without a default',
      order({ type: 'array', items: record('Item', { name: 'sku', type: 'int' }) }),
      order({ type: 'array', items: record('Item') }),
      'Order.f[].sku: the new schema adds this field without a default; give the field a default',
    ],
    [
      'a narrower type',
      order('int'),
      order('long'),
      "Order.f: the new schema's int cannot read the old schema's long; keep long, or use a union",
    ],
    [
      'a lost branch',
      order(['null', 'int']),
      order(['null', 'int', 'string']),
      "[null, int] cannot read the old schema's string; add string to the union",
    ],
    [
      'a field within a branch',
      order(['null', record('Item', { name: 'sku', type: 'int' })]),
      order(['null', record('Item', { name: 'sku', type: 'string' })]),
      "Order.f.sku: the new schema's int cannot read",
    ],
    ['a lost symbol', state(['A']), state(['A', 'B']), 'enum lacks B; keep every symbol, or give'],
    ['a new name', record('a.New'), record('a.Old'), "or add a.Old to the type's aliases"],
    [
      'a new size',
      { type: 'fixed', name: 'F', size: 2 },
      { type: 'fixed', name: 'F', size: 1 },
      'F: the new schema changes the size from 1 to 2 bytes',
    ],
    [
      'a new scale',
      order(decimal(12, 4)),
      order(decimal(10, 2)),
      'Order.f: the new schema changes the logical type from decimal with scale 2 to decimal with scale 4',
    ],
    [
      'a new scale of a fixed',
      { ...decimal(9, 1), type: 'fixed', name: 'F', size: 4 },
      { ...decimal(9, 0), type: 'fixed', name: 'F', size: 4 },
      'keep decimal with scale 0, and add another field for decimal with scale 1',
    ],
    [
      'a new unit beside a branch that fits too',
      order(['double', logical('long', 'timestamp-micros')]),
      order(logical('long', 'timestamp-millis')),
      'from timestamp-millis to timestamp-micros',
    ],
    [
      'a promotion to another logical type',
      order(logical('long', 'time-micros')),
      order(logical('int', 'time-millis')),
      'from time-millis to time-micros',
    ],
    [
      'an ambiguous alias',
      order('int', { aliases: ['g'] }),
      record('Order', { name: 'f', type: 'int' }, { name: 'g', type: 'int' }),
      'Order.f: this field of the new schema matches several of the old schema: f, g',
    ],
  ])('explains %s', (_, newJson, oldJson, message) => {
    expect(compare(newJson, oldJson)).toEqual([expect.stringContaining(message)]);
    expect(compare(oldJson, newJson, 'forward')).toHaveLength(1);
  });

  test('lets a decimal gain digits, but not lose them', () => {
    expect(compare(decimal(12, 2), decimal(10, 2), 'backward')).toEqual([]);
    expect(compare(decimal(12, 2), decimal(10, 2), 'forward')).toEqual([]);
    expect(compare(decimal(8, 2), decimal(10, 2))).toEqual([
      '(root): the new schema changes the precision from 10 to 8 digits; keep the precision 10',
    ]);
  });

  test.each([
    ['long', logical('long', 'timestamp-millis')],
    [logical('long', 'date'), logical('long', 'timestamp-millis')],
    [logical('string', 'varchar'), logical('string', 'uuid')],
  ])('lets %j and %j replace each other', (one, other) => {
    expect([...compare(one, other), ...compare(other, one)]).toEqual([]);
  });

  test('explains a forward failure as a change of the new schema', () => {
    expect(compare(record('Order'), order('int'), 'forward')).toEqual([
      'Order.f: the new schema removes this field, which has no default in the old schema; ' +
        'keep the field until every reader has a default for it',
    ]);
  });

  test('does not keep a result that rests on a failed recursion', () => {
    const tree = (name: string, type: string) =>
      record(
        `${name}.Node`,
        { name: 'link', type: record(`${name}.Link`, { name: 'node', type: `${name}.Node` }) },
        { name: 'value', type },
      );
    const top = (node: unknown) =>
      record('Top', { name: 'node', type: node }, { name: 'link', type: 'a.Link' });
    expect(compare(top([tree('a', 'int'), tree('b', 'string')]), top(tree('a', 'string')))).toEqual(
      [expect.stringContaining('Top.link.node.value')],
    );
  });

  test('reports a bounded number of fields', () => {
    const wide = (type: string) => record('R', ...times(50, (i) => ({ name: `f${i}`, type })));
    expect(compare(wide('int'), wide('string'))).toHaveLength(INCOMPATIBILITY_COUNT_MAX);
  });
});

describe('extreme schemas', () => {
  function nest(depth: number): unknown {
    return depth === 0 ? 'int' : record(`R${depth}`, { name: 'f', type: nest(depth - 1) });
  }

  test('may be nested up to the limit', () => {
    expect(compare(nest(SCHEMA_DEPTH_MAX), nest(SCHEMA_DEPTH_MAX))).toEqual([]);
    expect(() => parse(nest(SCHEMA_DEPTH_MAX + 1))).toThrow('nested more than 100 levels deep');
  });

  test('may chain thousands of records that each use the previous one twice', () => {
    const chain = (leaf: string) => {
      const fields = (type: string) => ['a', 'b'].map((name) => ({ name, type }));
      const links = times(7000, (i) => record(`R${i}`, ...fields(i === 0 ? leaf : `R${i - 1}`)));
      return parse('R6999', { links });
    };
    expect(AVRO_FORMAT.findIncompatibilities(chain('long'), chain('int'), 'backward')).toEqual([]);
    const [first] = AVRO_FORMAT.findIncompatibilities(chain('long'), chain('int'), 'forward');
    expect(first?.path).toMatch(/^R6999\.a\.a.{150,200}$/);
  });

  test('may have a union of thousands of records, unless they share a name', () => {
    const distinct = times(10_000, (i) => record(`R${i}`));
    expect(compare(distinct, distinct.toReversed())).toEqual([]);
    const namesakes = times(3000, (i) => record(`n${i}.R`));
    expect(compare(namesakes, namesakes)).toEqual([
      expect.stringContaining('too many combinations'),
    ]);
  });

  test('cannot multiply a huge namespace', () => {
    expect(() => parse(record(`${'n'.repeat(1000)}.R`), {}, true)).toThrow('longer than 512');
  });

  test('cannot make the check of a default exponential', () => {
    const inner = record('B', { name: 'f', type: ['A', 'B'] });
    let value: unknown = 1;
    for (let depth = 0; depth < 60; depth += 1) value = { f: value };
    const json = record('A', { name: 'f', type: [inner, 'A'], default: value });
    expect(() => parse(json)).toThrow('at A.f: the default is too complex to check');
  });
});
