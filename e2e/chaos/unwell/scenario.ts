/** `--scenario unwell`: one of three hosts half works, and applications must carry on. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { cacheRoot } from '../../../scripts/tools/cache.ts';
import { installOne } from '../../kafka/install.ts';
import type { ChaosOptions } from '../options.ts';
import type { Fault } from './faults.ts';
import { clientKinds } from './application.ts';
import { createHosts, enterNamespaces } from './hosts.ts';
import { startKafka, startWalrus } from './servers.ts';
import { runTrial } from './trial.ts';
import { isInconclusive, problemsOf, tableOf } from './verdict.ts';
import type { TrialResult } from './verdict.ts';

const REPEAT_COUNT_MAX = 2;

function say(line: string): void {
  process.stderr.write(`chaos: ${new Date().toISOString()}  ${line}\n`);
}

/** The caller must exit afterwards, which ends all that was started. @returns whether it passed. */
export async function runUnwell(options: ChaosOptions): Promise<boolean> {
  const { isKafka, faults, seconds } = options;
  const cache = path.join(cacheRoot(process.env), 'kafka');
  const kinds = clientKinds(cache).filter(({ name }) => !isKafka || name !== 'walrus');
  enterNamespaces(); // no downloads from here on
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
  const parent = path.resolve(options.dataDir ?? os.tmpdir());
  fs.mkdirSync(parent, { recursive: true });
  const root = fs.mkdtempSync(path.join(parent, 'walrus-unwell-'));
  say(`data and logs in ${root}`);
  const hosts = createHosts(root);
  if (isKafka) await startKafka(hosts, root, installOne(cache, 'java'));

  let count = 0;
  const attempt = async (fault: Fault): Promise<TrialResult> => {
    count += 1;
    const directory = path.join(root, `${count}-${fault.name.replace(':', '-')}`);
    fs.mkdirSync(directory);
    // A new cluster starts sooner than a probation ends.
    if (!isKafka) await startWalrus(hosts, directory);
    const faultMs = 1000 * seconds;
    return await runTrial({ hosts, isKafka, kinds, fault, faultMs, directory, say });
  };
  const trials: TrialResult[] = [];
  for (const fault of faults) {
    let trial = await attempt(fault);
    for (let left = REPEAT_COUNT_MAX; left > 0 && isInconclusive(trial); left -= 1) {
      say(`repeating it, because the CPU was saturated: ${problemsOf(trial).join('; ')}`);
      trial = await attempt(fault);
    }
    trials.push(trial);
    fs.writeFileSync(path.join(root, 'table.md'), tableOf(trials));
  }
  for (const host of hosts) await host.kill();
  const ok = report(trials, options);
  if (ok && !options.keep && options.dataDir === undefined) fs.rmSync(root, { recursive: true });
  return ok;
}

/** Kafka is measured, and not held to the targets. */
function report(trials: readonly TrialResult[], { isKafka, json }: ChaosOptions): boolean {
  const problems = trials.flatMap((trial) =>
    (isKafka ? trial.violations : problemsOf(trial)).map((each) => `${trial.fault}: ${each}`),
  );
  const ok = problems.length === 0;
  const lines = json
    ? [JSON.stringify({ ok, trials, problems })]
    : [
        tableOf(trials),
        ...problems.map((each) => `  FAILED: ${each}`),
        `chaos: ${ok ? 'ok' : 'FAILED'}`,
      ];
  process.stdout.write(`${lines.join('\n')}\n`);
  return ok;
}
