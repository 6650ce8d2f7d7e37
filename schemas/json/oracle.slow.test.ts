/** Compares the format with ajv, on generated schemas. */
import fs from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { Ajv } from 'ajv';
import type { AnySchemaObject } from 'ajv';
import { Ajv2019 } from 'ajv/dist/2019.js';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as draft4 from 'ajv-draft-04';
import { isWalrusError } from '../../base/errors.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { testSeed } from '../../base/testing/seeds.ts';
import { generatePair } from '../document/testing/choices.ts';
import { corrupt } from '../document/testing/corrupt.ts';
import type { Draft } from './drafts.ts';
import { generateJsonSchema, generateValue, META_SCHEMA_URIS } from './testing/generator.ts';
import { compare, parse } from './testing/schemas.ts';

const PAIR_COUNT = 150;
const VALUE_COUNT = 1000;
const CORRUPTION_COUNT = 1000;
const DRAFT_6_FILE = 'node_modules/ajv/dist/refs/json-schema-draft-06.json';

function createAjv(draft: Draft): Pick<Ajv, 'compile' | 'validate' | 'errorsText'> {
  // Most validators run only briefly, and optimizing their code takes longer than that.
  const code = { optimize: false };
  const options = { strict: false, validateSchema: false, validateFormats: false, code };
  // The package is CommonJS, and Node's import and jest's wrap it differently.
  if (draft === 4) return new (draft4.default as unknown as typeof Ajv)(options);
  if (draft === 2019) return new Ajv2019(options);
  if (draft === 2020) return new Ajv2020(options);
  return new Ajv(options).addMetaSchema(parseObject(fs.readFileSync(DRAFT_6_FILE, 'utf8')));
}

function parseObject(text: string): AnySchemaObject {
  return JSON.parse(text) as AnySchemaObject;
}

function findRejection(json: unknown): string | null {
  try {
    parse(json);
    return null;
  } catch (error) {
    if (isWalrusError(error, 'INVALID_SCHEMA')) return error.message;
    throw error;
  }
}

describe.each<Draft>([4, 6, 7, 2019, 2020])('draft %d', (draft) => {
  test('a compatible reader accepts every value that the writer allows', () => {
    const random = new SeededRandom(testSeed() + draft);
    const ajv = createAjv(draft);
    const values = Array.from({ length: VALUE_COUNT }, () => generateValue(random));
    let checkedCount = 0;
    for (let count = 0; count < PAIR_COUNT; count += 1) {
      const pair = generatePair(random, (choices) => generateJsonSchema(choices, draft));
      const [first, second] = pair.map(parseObject) as [AnySchemaObject, AnySchemaObject];
      for (const [reader, writer] of [[first, second] as const, [second, first] as const]) {
        if (compare(reader, writer).length > 0) continue;
        const isWritten = ajv.compile(writer);
        const isRead = ajv.compile(reader);
        const written = values.filter((value) => isWritten(value) === true);
        const rejected = written.filter((value) => isRead(value) !== true).slice(0, 1);
        expect(rejected.map((value) => JSON.stringify({ reader, writer, value }))).toEqual([]);
        checkedCount += written.length;
      }
    }
    expect(checkedCount).toBeGreaterThan(PAIR_COUNT * 10);
  });

  test('a corrupted schema is valid if the meta-schema accepts it', () => {
    const random = new SeededRandom(testSeed() + draft);
    const ajv = createAjv(draft);
    const $schema = META_SCHEMA_URIS[draft];
    for (let count = 0; count < CORRUPTION_COUNT; count += 1) {
      const [text, other] = generatePair(random, (choices) => generateJsonSchema(choices, draft));
      const json = { $schema, allOf: [JSON.parse(corrupt(random, text)) as unknown] };
      const schema = { ...json, definitions: { shared: {} } };
      const rejection = findRejection(schema);
      // No meta-schema follows references. Ajv's copies add rules to `enum`.
      if (/\$ref: |never end/.test(rejection ?? '')) continue;
      const isValid = ajv.validate($schema, schema);
      if (rejection === null && !isValid && ajv.errorsText().includes('/enum must NOT')) continue;
      expect({ schema, isValid: rejection === null }).toEqual({ schema, isValid });
      if (isValid) expect(() => compare(schema, JSON.parse(other))).not.toThrow();
    }
  });
});
