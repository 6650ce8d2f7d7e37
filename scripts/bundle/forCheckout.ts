/**
 * Bundles a checkout's command for current.mjs. A folder is named after its contents and never
 * changes, so running nodes keep their files.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { makeWhole } from '../tools/cache.ts';
import { bundleCommand, writeFiles } from './bundle.ts';
import type { Files } from './bundle.ts';
import { BUNDLES, MANIFEST, ROOT, findFresh, stampOf } from './current.mjs';

/** At this many bundles, the older half is deleted. */
const BUNDLE_COUNT_MAX = 32;
const LOCK_WAIT_MS_MAX = 30_000;
const NAME_LENGTH = 16;
const TOOLS = ['package-lock.json', 'scripts/bundle/bundle.ts', 'scripts/bundle/forCheckout.ts'];

function nameOf(files: Files): string {
  const hash = createHash('sha256');
  for (const [name, contents] of files) hash.update(name).update(contents);
  return hash.digest('hex').slice(0, NAME_LENGTH);
}

function deleteOldBundles(): void {
  const folders = fs.globSync('?'.repeat(NAME_LENGTH), { cwd: BUNDLES });
  if (folders.length < BUNDLE_COUNT_MAX) return;
  const timeOf = (name: string): number =>
    fs.statSync(path.join(BUNDLES, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const old = folders.sort((a, b) => timeOf(b) - timeOf(a)).slice(BUNDLE_COUNT_MAX / 2);
  // Node.js never evicts anything from the compile cache, which has the code of each bundle.
  const compileCache = path.join(ROOT, 'node_modules', '.cache', 'walrus');
  for (const folder of [...old.map((name) => path.join(BUNDLES, name)), compileCache])
    fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

async function rebuild(): Promise<void> {
  const stamps = Object.fromEntries(TOOLS.map((file) => [file, stampOf(file)]));
  const files = await bundleCommand({
    folder: '.cache/bundles/NAME',
    placeOf: (source) => source,
    // An edit between the two steps then makes the bundle stale, instead of being missed.
    beforeRead: (source) => void (stamps[source] ??= stampOf(source)),
  });
  const name = nameOf(files);
  deleteOldBundles();
  await makeWhole(path.join(BUNDLES, name), (work) => writeFiles(work, files));
  const draft = `${MANIFEST}.draft`;
  fs.writeFileSync(draft, JSON.stringify({ name, stamps }));
  fs.renameSync(draft, MANIFEST);
}

// The nodes of a cluster start at the same moment, and only the first should do the work. The
// kernel releases this lock however the process ends (ADR 0010).
fs.mkdirSync(BUNDLES, { recursive: true });
using lock = new DatabaseSync(path.join(BUNDLES, 'lock'), { timeout: LOCK_WAIT_MS_MAX });
lock.exec('BEGIN EXCLUSIVE');
if (findFresh() === null) await rebuild();
