/**
 * What the API server of the oldest Kubernetes that Walrus runs on says, by its own validation
 * (go/main.go): `<cache>/walrus/crdcheck-<key>/`, built once. Its version is that of the modules in
 * go/go.mod.
 */
import fs from 'node:fs/promises';
import path from 'node:path';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { cacheKey, go } from '../kube/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import { thisMachine } from '../kube/requirements.ts';
import { ROOT } from '../kube/root.ts';

const SOURCE = path.join(ROOT, 'e2e', 'crd', 'go');
const PROGRAM = 'crdcheck';
const ANSWER_MS_MAX = 120_000;

export interface Write {
  readonly object: unknown;
  /** A merge patch of it, which is what is asked about. */
  readonly patch?: unknown;
}

/** What is said against the definition, and against each write; nothing where it is taken. */
export interface Refusals {
  readonly definition: readonly string[];
  readonly writes: readonly (readonly string[])[];
}

/** @returns Like 1.31. */
export async function oldestVersion(): Promise<string> {
  const modules = await fs.readFile(path.join(SOURCE, 'go.mod'), 'utf8');
  const minor = /k8s\.io\/apiextensions-apiserver v0\.(\d+)\./.exec(modules)?.[1];
  if (minor === undefined)
    throw new Error('go.mod does not require k8s.io/apiextensions-apiserver');
  return `1.${minor}`;
}

/** @throws {Error} What is missing to build it. */
export async function askOldest(definition: unknown, writes: readonly Write[]): Promise<Refusals> {
  const program = path.join(await programDir(), PROGRAM);
  const input = JSON.stringify({ definition, writes });
  return JSON.parse(await run(program, [], { input, timeoutMs: ANSWER_MS_MAX })) as Refusals;
}

async function programDir(): Promise<string> {
  const names = ['go.mod', 'go.sum', 'main.go'];
  const files = names.map((name) => fs.readFile(path.join(SOURCE, name), 'utf8'));
  const key = cacheKey(await oldestVersion(), [process.arch, ...(await Promise.all(files))]);
  const dir = path.join(cacheRoot(process.env), `${PROGRAM}-${key}`);
  if (await isBuilt(dir)) return dir;
  if (!thisMachine(process.env).has('go'))
    throw new Error(`${PROGRAM} is built once, with Go: install Go 1.27 from https://go.dev/dl`);
  await makeWhole(dir, (work) => go(SOURCE, path.join(work, PROGRAM)));
  return dir;
}
