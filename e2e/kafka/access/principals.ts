/** Random subjects and mapping rules give the names that Kafka's classes give, or are rejected. */
import path from 'node:path';
import { toHex } from '../../../base/binary/bytes.ts';
import { mappedName, parseMappingRules } from '../../../base/certificates/mappingRules.ts';
import { subjectOf } from '../../../base/certificates/names.ts';
import { objectId, sequence, tagged } from '../../../base/certificates/der.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { SeededRandom, between, pick } from '../../../base/system/random.ts';
import { outputOf } from '../clientProcess.ts';
import { javaCommand } from '../install.ts';
import type { Run } from '../outcome.ts';

const CASES_PER_SEED = 500;
const OBJECT_IDS = [
  ...[3, 3, 3, 5, 6, 7, 8, 9, 10, 11, 12].map((arc) => `2.5.4.${arc}`),
  '0.9.2342.19200300.100.1.1',
  '0.9.2342.19200300.100.1.25',
  '1.2.840.113549.1.9.1',
];
const ASCII = String.raw`aabK1 ,=+<>#;"\/@.-$`.split('');
const ATOMS =
  String.raw`. . . CN= cn= , = a k \d \w \s \S \, \\ \/ [^,] [a-z] [^a-z] [\w.-] [\s-a]`.split(' ');
const QUANTIFIERS = ['', '', '*', '*', '*?', '+', '?', '{1,2}'];
const REPLACEMENTS = ['$1', '$1', '$2', '$0', '$12', 'x', '@', '\\$', '\\/', '&', ','];

function some<T>(random: SeededRandom, countMax: number, make: () => T): T[] {
  return Array.from({ length: between(random, 1, countMax) }, make);
}

function randomSubject(random: SeededRandom): Uint8Array {
  const attribute = (): Uint8Array => {
    const tag = pick(random, [0x0c, 0x0c, 0x0c, 0x13, 0x14, 0x16, 0x12]);
    const letters = tag === 0x0c ? [...ASCII, 'é', 'ß', '\u212a', '\u00a0'] : ASCII;
    const text = some(random, 4, () => pick(random, letters)).join('');
    return sequence(objectId(pick(random, OBJECT_IDS)), tagged(tag, Buffer.from(text)));
  };
  const set = (): Uint8Array =>
    tagged(0x31, ...some(random, 2, attribute).sort((a, b) => Buffer.compare(a, b)));
  return sequence(...some(random, 2, set));
}

function randomRule(random: SeededRandom): string {
  const of = (...choices: string[]): string => pick(random, choices);
  const atoms = (): string =>
    some(random, 2, () => of(...ATOMS) + of(...QUANTIFIERS)).join(of('', '', '|'));
  const parts = some(
    random,
    2,
    () => `(${of('', '', '', '?:', '?!')}${atoms()})${of('', '', '?', '{1,2}')}`,
  );
  const pattern =
    of('', '^', '(?i)') + of('', '.*', '(.*?)') + parts.join('') + of('.*', '(.*)$', '');
  const replacement = some(random, 3, () => of(...REPLACEMENTS)).join('');
  return `RULE:${pattern}/${replacement}/${of('', 'L', 'U')}${of('', ', DEFAULT')}`;
}

/** As Principals.java prints it; null if the rules are rejected. */
function ownResult(rules: string, der: Uint8Array): string | null {
  try {
    const name = mappedName(parseMappingRules(rules), {
      subject: subjectOf(der),
      commonNames: [],
      uris: [],
    });
    return name === null ? 'unmatched' : `=${Buffer.from(name).toString('hex')}`;
  } catch (error) {
    if (isWalrusError(error, 'INVALID_CONFIG')) return null;
    throw error;
  }
}

/** Runs the comparison. */
export async function comparePrincipals(run: Run, seeds: readonly number[]): Promise<void> {
  const cases = seeds.flatMap((seed) => {
    const random = new SeededRandom(seed);
    return Array.from({ length: CASES_PER_SEED }, (_, at) => {
      const rules = at % 5 === 0 ? 'DEFAULT' : randomRule(random);
      const der = randomSubject(random);
      return { seed, rules, der, own: ownResult(rules, der) };
    }).filter(({ own }) => own !== null);
  });
  const input = cases
    .map(({ rules, der }) => `${toHex(Buffer.from(rules))} ${toHex(der)}`)
    .join('\n');
  const command = [
    ...javaCommand(run.installed.java),
    path.join(import.meta.dirname, '../programs/Principals.java'),
  ];
  const results = await outputOf(command, path.join(run.directory, 'principals.log'), input);
  const problems = cases.flatMap(({ seed, rules, der, own }, at) =>
    own === results[at]
      ? []
      : `seed ${seed}: ${rules} on ${subjectOf(der)}: Kafka ${results[at]}, Walrus ${own}`,
  );
  if (2 * cases.length < seeds.length * CASES_PER_SEED) problems.push('most rules were rejected');
  run.report({ name: 'principals', note: `${cases.length} subjects`, problems });
}
