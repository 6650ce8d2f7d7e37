/** franz-go's own tests of transactions, in classic and KIP-848 groups, and of share groups. */
import path from 'node:path';
import { outputOf } from '../clientProcess.ts';
import { expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';

const RECORDS = 20_000;
const TESTS = [
  'TestTxnEtl',
  'TestShareGroup',
  'TestShareGroupETL',
  'TestShareGroupAckOnClose',
  'TestShareGroupOffsetsAdmin',
];

async function run(site: Site): Promise<string> {
  const program = path.join(site.folder('franz'), 'kgo.test');
  const settings = [`KGO_SEEDS=${await site.startCluster()}`, `KGO_TEST_RECORDS=${RECORDS}`];
  const command = ['env', ...settings, program, '-test.run', `^(${TESTS.join('|')})$`, '-test.v'];
  // It reports failures on standard output, which belongs in the log too.
  const logged = ['bash', '-c', 'set -o pipefail; "$@" | tee >(cat >&2)', 'bash', ...command];
  const lines = await outputOf(logged, site.file('franz.log'));
  const passed = lines.flatMap((line) => /--- PASS: (\S+)/.exec(line)?.[1] ?? []);
  expectEqual(
    'skipped tests',
    [...TESTS, 'TestTxnEtl/sticky/848'].filter((name) => !passed.includes(name)).join(),
    '',
  );
  return `${RECORDS} records: ${passed.join(', ')}`;
}

export const FRANZ_GO: Trial = { name: 'franz-go', run };
