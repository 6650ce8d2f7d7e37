/** franz-go's own test of transactions: chains of groups that consume, transform and produce. */
import path from 'node:path';
import { outputOf } from '../clientProcess.ts';
import { expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';

const RECORDS = 20_000;

async function run(site: Site): Promise<string> {
  const program = path.join(site.folder('franz'), 'kgo.test');
  const settings = [`KGO_SEEDS=${await site.startCluster()}`, `KGO_TEST_RECORDS=${RECORDS}`];
  const command = ['env', ...settings, program, '-test.run', '^TestTxnEtl$', '-test.v'];
  // It reports failures on standard output, which belongs in the log too.
  const logged = ['bash', '-c', 'set -o pipefail; "$@" | tee >(cat >&2)', 'bash', ...command];
  const lines = await outputOf(logged, site.file('franz.log'));
  const passed = lines.flatMap((line) => /--- PASS: TestTxnEtl\/(\S+)/.exec(line)?.[1] ?? []);
  expectEqual('a variant has run', passed.length > 0, true);
  return `TestTxnEtl with ${RECORDS} records: ${passed.join(', ')}`;
}

export const FRANZ_GO: Trial = { name: 'franz-go', run };
