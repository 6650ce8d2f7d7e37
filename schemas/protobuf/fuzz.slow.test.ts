/** Mutates the fixtures. Each result is rejected as invalid, or survives printing and parsing. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { WalrusError } from '../../base/errors.ts';
import { effort } from '../../base/testing/effort.ts';
import { describeFile } from './descriptors.ts';
import { PROTOBUF_FORMAT } from './index.ts';
import type { ProtobufSchema } from './index.ts';
import { INVALID_SCHEMAS } from './testing/invalidSchemas.ts';
import { FIXTURES, parse, readFixture } from './testing/sources.ts';

const RUN_COUNT = effort(600, 4000);
const TOKEN = /"(?:[^"\\\n]|\\.)*"|[\w]+|\S/g;

const TEXTS = FIXTURES.map((name) => readFixture(`${name}.proto`).replace(/^\s*\/[/*].*/gm, ''));
const DESCRIPTORS = FIXTURES.map((name) => [
  ...Buffer.from(readFixture(`${name}.base64`), 'base64'),
]);
const SAMPLES = [...TEXTS, ...INVALID_SCHEMAS.map(([text]) => text)];
const WORDS = [...new Set(SAMPLES.flatMap((text) => text.match(TOKEN) ?? []))];

/** Replaces a few short runs of items. */
function mutations<Item>(
  originals: readonly Item[][],
  item: fc.Arbitrary<Item>,
  keepsLength: boolean,
): fc.Arbitrary<Item[]> {
  const position = fc.noBias(fc.nat(100_000));
  const edit = fc.tuple(position, fc.nat(1), fc.array(item, { maxLength: 1 }));
  const edits = fc.array(edit, { minLength: 1, maxLength: 2 });
  return fc.tuple(fc.constantFrom(...originals), edits).map(([original, chosen]) =>
    chosen.reduce((items, [at, removedCount, added]) => {
      return items.toSpliced(
        at % items.length,
        keepsLength ? added.length : removedCount,
        ...added,
      );
    }, original),
  );
}

function tryParse(text: string, isLenient: boolean): ProtobufSchema | undefined {
  try {
    return parse(text, {}, isLenient);
  } catch (error) {
    if (error instanceof WalrusError && error.code === 'INVALID_SCHEMA') return undefined;
    throw error;
  }
}

function checkInput(text: string, isLenient: boolean): void {
  const schema = tryParse(text, isLenient);
  if (schema === undefined) return;
  const { canonicalForm } = schema;
  const stored = parse(schema.text, {}, true);
  const fromDescriptor = parse(PROTOBUF_FORMAT.serialize(schema), {}, isLenient);
  expect(stored.canonicalForm).toBe(canonicalForm);
  expect(fromDescriptor.canonicalForm).toBe(canonicalForm);
  expect(parse(canonicalForm, {}, isLenient).canonicalForm).toBe(canonicalForm);
  expect(parse(PROTOBUF_FORMAT.serialize(fromDescriptor), {}, true).text).toBe(fromDescriptor.text);
  expect(PROTOBUF_FORMAT.findIncompatibilities(fromDescriptor, stored, 'backward')).toEqual([]);
  expect(describeFile({ text, references: [], isLenient }).kind).toBe('file');
}

async function check(inputs: fc.Arbitrary<string>): Promise<void> {
  await fc.assert(fc.property(inputs, fc.boolean(), checkInput), { numRuns: RUN_COUNT });
}

test('mutated tokens', async () => {
  const originals = TEXTS.map((text) => [...text.match(/"(?:[^"\\\n]|\\.)*"|[\w.+-]+|\S/g)!]);
  await check(
    mutations(originals, fc.constantFrom(...WORDS), false).map((tokens) => tokens.join(' ')),
  );
});

test('mutated numbers', async () => {
  const number = fc.oneof(fc.nat(60), fc.constantFrom(999, 19_000, 2 ** 29, 2 ** 31 - 1));
  const texts = fc
    .tuple(fc.constantFrom(...TEXTS), fc.noBias(fc.nat(100_000)), number)
    .map(([text, position, replacement]) => {
      // The numbers are at the odd indexes.
      const parts = text.split(/\b(\d+)\b/);
      return parts.with(1 + 2 * (position % ((parts.length - 1) / 2)), `${replacement}`).join('');
    });
  await check(texts);
});

test('mutated characters', async () => {
  const character = fc.string({
    unit: fc.oneof(fc.string({ maxLength: 1 }), fc.constant('\ud800')),
  });
  const originals = TEXTS.map((text) => text.split(''));
  await check(mutations(originals, character, false).map((characters) => characters.join('')));
});

test('mutated descriptors', async () => {
  const bytes = mutations(DESCRIPTORS, fc.oneof(fc.nat(20), fc.nat(255)), true);
  await check(bytes.map((each) => Buffer.from(each).toString('base64')));
});
