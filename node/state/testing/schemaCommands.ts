/** Commands of the schema registry, for property tests. */
import * as fc from 'fast-check';
import { COMPATIBILITY_LEVELS, REGISTRY_MODES, SCHEMA_TYPES } from '../../../base/schemas/types.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { logIndex } from '../../../base/units.ts';
import type { CommandOf } from '../commands.ts';
import type { SchemaContent, SubjectChange } from '../schemas/fields.ts';
import type { Metadata } from '../types.ts';

const SUBJECTS = ['a-value', 'b-value', 'money'];

const u32 = fc.nat(2 ** 32 - 1);
const aHash = fc.stringMatching(/^[0-9a-f]{32}$/);
const content = fc.record({
  format: fc.constantFrom(...SCHEMA_TYPES),
  fingerprint: aHash,
  guid: aHash,
  references: fc.array(fc.record({ name: fc.string(), subject: fc.string(), version: u32 })),
  packed: fc.uint8Array(),
});

export const aSubjectChange: fc.Arbitrary<SubjectChange> = fc.oneof(
  fc.record({ type: fc.constantFrom('Register' as const, 'RegisterText' as const), content }),
  fc.record({
    type: fc.constant('Import' as const),
    version: u32,
    id: u32,
    isDeleted: fc.boolean(),
    content,
  }),
  fc.record({
    type: fc.constant('Delete' as const),
    version: fc.option(u32),
    isPermanent: fc.boolean(),
  }),
  fc.record({
    type: fc.constant('SetCompatibility' as const),
    compatibility: fc.option(fc.constantFrom(...COMPATIBILITY_LEVELS)),
  }),
  fc.record({
    type: fc.constant('SetMode' as const),
    mode: fc.option(fc.constantFrom(...REGISTRY_MODES)),
  }),
);

/** A schema that is told apart by a number. */
export function contentFor(
  number: number,
  references: SchemaContent['references'] = [],
): SchemaContent {
  const fingerprint = number.toString(16).padStart(32, '0');
  return {
    format: 'AVRO',
    fingerprint,
    guid: fingerprint,
    references,
    packed: Uint8Array.of(number),
  };
}

/** A change of one of a few subjects, which is often valid. */
export function drawAlteration(
  random: Random,
  { lastApplied }: Metadata,
): CommandOf<'AlterSubject'> {
  const number = between(random, 1, 6);
  const reference = { name: 'Money', subject: 'money', version: (number % 2) + 1 };
  const drawn = contentFor(number, number > 4 ? [reference] : []);
  const version = between(random, 1, 3);
  const change = pick<SubjectChange>(random, [
    { type: 'Register', content: drawn },
    { type: 'RegisterText', content: { ...drawn, packed: Uint8Array.of(version) } },
    {
      type: 'Import',
      version,
      id: between(random, 1, 9),
      isDeleted: chance(random, 0.3),
      content: drawn,
    },
    { type: 'Delete', version: pick(random, [null, version]), isPermanent: false },
    { type: 'Delete', version: pick(random, [null, version]), isPermanent: true },
    { type: 'SetCompatibility', compatibility: pick(random, [null, 'FULL']) },
    { type: 'SetMode', mode: pick(random, [null, 'IMPORT']) },
    { type: 'SetPolicy', policy: pick(random, [null, 'LENIENT']) },
  ]);
  const readAt = logIndex(chance(random, 0.9) ? lastApplied : 0);
  return {
    type: 'AlterSubject',
    subject: pick(random, SUBJECTS),
    owner: pick(random, ['', 'ann']),
    readAt,
    change,
  };
}
