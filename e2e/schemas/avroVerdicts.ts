/**
 * `npm run e2e:avro -- [--seed N] [--count N]`: compares our verdicts with those of Apache Avro's
 * Java library, on generated pairs of schemas and on corrupted schemas. `UPDATE_GOLDEN=1` records a
 * sample of Java's verdicts for the fast tests.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../../base/system/random.ts';
import { MIB } from '../../base/units.ts';
import { generateAvro } from '../../schemas/avro/testing/generator.ts';
import {
  judge,
  parseAvro,
  RECORDED_VERDICTS,
  withoutReason,
} from '../../schemas/avro/testing/verdicts.ts';
import { generatePair } from '../../schemas/document/testing/choices.ts';
import { corrupt } from '../../schemas/document/testing/corrupt.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { installPackage, jars, javaCommand } from '../kafka/install.ts';

const AVRO = '1.12.2';
const JAVA_MS_MAX = 600_000;
const JAVA_OUTPUT_BYTES_MAX = 256 * MIB;
const SHOWN_COUNT_MAX = 5;
const RECORDED_COUNT_PER_VERDICT = 40;
const RECORDED_LENGTH_MAX = 1000;

interface Case {
  /** A schema, or a reader and a writer. */
  readonly texts: readonly string[];
  readonly java: string;
  readonly ours: string;
}

/** Where we differ on purpose (schemas/avro/parser.ts), or Java's parser has a bug, by reason. */
const EXPLAINED: Readonly<Record<string, RegExp>> = {
  'a name is used before its definition': /^valid \/ invalid: .* is not defined/,
  'a definition is repeated': /^valid \/ invalid: .* is already defined/,
  'an object refers to a named type': /"type" MUST be a primitive type .* \/ valid$/,
  'Java fails on a default of a recursive type': /Schema fields not set yet \/ (?!invalid)/,
  'a logical type changes': /^compatible.* \/ incompatible: .* changes the logical type/,
  'Java withdraws its verdict when it checks again': /^compatible: withdrawn \/ incompatible/,
};

function generateInputs(seed: number, count: number): string[][] {
  const random = new SeededRandom(seed);
  const pairs = Array.from({ length: count }, () => generatePair(random, generateAvro));
  return [...pairs, ...pairs.map(([text]) => [corrupt(random, text)])];
}

function askJava(inputs: readonly string[][]): string[] {
  const folder = installPackage(
    path.join(cacheRoot(process.env), 'kafka'),
    jars(`avro-${AVRO}`, [`org.apache.avro:avro:${AVRO}`, 'org.slf4j:slf4j-nop:2.0.17']),
  );
  const [java = '', ...flags] = javaCommand(folder);
  const program = path.join(import.meta.dirname, 'AvroVerdicts.java');
  const output = execFileSync(java, [...flags, program], {
    input: inputs.map((texts) => texts.join('\t')).join('\n'),
    encoding: 'utf8',
    timeout: JAVA_MS_MAX,
    maxBuffer: JAVA_OUTPUT_BYTES_MAX,
  });
  return output.split('\n');
}

/** Returns the common verdict, or the kind of difference. */
function classify({ texts, java, ours }: Case): string {
  if (withoutReason(java) === withoutReason(ours)) return withoutReason(java);
  if (ours === 'valid' && isMissedInNullNamespace(java, texts))
    return 'explained: Java misses an enclosing record without a namespace';
  const known = Object.entries(EXPLAINED).find(([, reason]) => reason.test(`${java} / ${ours}`));
  return known === undefined ? 'different' : `explained: ${known[0]}`;
}

function isMissedInNullNamespace(javaVerdict: string, [text = '']: readonly string[]): boolean {
  const name = /Undefined schema: \S+\.(\w+)$/.exec(javaVerdict)?.[1];
  return name !== undefined && parseAvro(text).canonicalForm.includes(`"name":"${name}"`);
}

function recordSample(byClass: ReadonlyMap<string, readonly Case[]>): void {
  const lines = ['compatible', 'incompatible', 'valid', 'invalid'].flatMap((verdict) =>
    (byClass.get(verdict) ?? [])
      .map(({ texts }) => `${[verdict, ...texts].join('\t')}\n`)
      .filter((line) => line.length <= RECORDED_LENGTH_MAX)
      .slice(0, RECORDED_COUNT_PER_VERDICT),
  );
  fs.writeFileSync(RECORDED_VERDICTS, lines.join(''));
}

const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, count: { type: 'string', default: '20000' } },
});
if (!/^\d+$/.test(values.seed) || !/^[1-9]\d*$/.test(values.count))
  throw new Error('--seed and --count must be positive integers');

const inputs = generateInputs(Number(values.seed), Number(values.count));
const javaVerdicts = askJava(inputs);
const cases = inputs.map((texts, index): Case => {
  return { texts, java: javaVerdicts[index] ?? 'no verdict', ours: judge(texts) };
});
const byClass = Map.groupBy(cases, classify);
for (const [name, { length }] of byClass) console.log(`${String(length).padStart(7)}  ${name}`);

const different = (byClass.get('different') ?? []).toSorted(
  (a, b) => a.texts.join('').length - b.texts.join('').length,
);
for (const { texts, java, ours } of different.slice(0, SHOWN_COUNT_MAX))
  console.log(['', ...texts, `Avro ${AVRO}: ${java}`, `Walrus: ${ours}`].join('\n'));
if (different.length > 0) process.exitCode = 1;
else if (process.env['UPDATE_GOLDEN'] === '1') recordSample(byClass);
