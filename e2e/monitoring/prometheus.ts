/** Prometheus and promtool, built once from their Go module: `<cache>/walrus/prometheus-<key>/`. */
import path from 'node:path';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { cacheKey } from '../kube/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import { thisMachine } from '../kube/requirements.ts';

const MODULE = 'github.com/prometheus/prometheus';
const VERSION = 'v0.316.0'; // Prometheus 3.16
const PROGRAMS = ['prometheus', 'promtool'] as const;
/** Without finding targets in clouds, which is most of it; unoptimised, as the other binaries. */
const FLAGS = [
  '-trimpath',
  '-tags=remove_all_sd,enable_kubernetes_sd',
  '-gcflags=all=-N -l -dwarf=false',
  '-ldflags=-s -w',
];
const BUILD_MS_MAX = 20 * 60_000;
/** @returns The folder with both programs. @throws {Error} What is missing to build them. */
export async function prometheusDir(): Promise<string> {
  const key = cacheKey(VERSION, [process.arch, ...FLAGS]);
  const dir = path.join(cacheRoot(process.env), `prometheus-${key}`);
  if (await isBuilt(dir)) return dir;
  if (!thisMachine(process.env).has('go')) {
    throw new Error(
      'Prometheus is built once (about 2 minutes) with Go: install Go 1.27 from https://go.dev/dl',
    );
  }
  await build(dir);
  return dir;
}

async function build(dir: string): Promise<void> {
  const packages = PROGRAMS.map((program) => `${MODULE}/cmd/${program}@${VERSION}`);
  await makeWhole(dir, async (work) => {
    const env = { ...process.env, CGO_ENABLED: '0', GOFLAGS: '-buildvcs=false', GOBIN: work };
    await run('go', ['install', ...FLAGS, ...packages], { env, timeoutMs: BUILD_MS_MAX });
  });
}
