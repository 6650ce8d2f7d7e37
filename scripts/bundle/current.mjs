// Finds the bundle of a checkout's sources as they are now. It is JavaScript, because each start of
// `walrus` runs it, and loading the TypeScript stripper would take longer than the rest.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

export const ROOT = path.resolve(import.meta.dirname, '../..');
export const BUNDLES = path.join(ROOT, '.cache', 'bundles');
/** Names the latest bundle, and has the stamp of each file that went into it. */
export const MANIFEST = path.join(BUNDLES, 'latest.json');
/** A build takes about two seconds. A node that waits for it has not logged anything yet. */
const BUILD_MS_MAX = 30_000;

/** Returns a number that changes with a file. No tool can set this time back, as it can mtime. */
export function stampOf(file) {
  return fs.statSync(`${ROOT}/${file}`, { throwIfNoEntry: false })?.ctimeMs ?? 0;
}

/** Returns the folder of the latest bundle, or null if that is stale. */
export function findFresh() {
  if (!fs.existsSync(MANIFEST)) return null;
  const { name, stamps } = JSON.parse(fs.readFileSync(MANIFEST, 'utf8'));
  const folder = path.join(BUNDLES, name);
  const isFresh = Object.entries(stamps).every(([file, stamp]) => stampOf(file) === stamp);
  return isFresh && fs.existsSync(folder) ? folder : null;
}

function rebuild() {
  spawnSync(process.execPath, [path.join(import.meta.dirname, 'forCheckout.ts')], {
    stdio: 'ignore',
    timeout: BUILD_MS_MAX,
    killSignal: 'SIGKILL',
    env: { ...process.env, NODE_OPTIONS: '' },
  });
  return findFresh();
}

/**
 * Returns the bundle's folder, after building it if a source has changed. Returns null if the
 * checkout is read-only, lacks esbuild or has a syntax error, or if the build takes too long. The
 * source then runs instead.
 */
export function currentBundle() {
  return findFresh() ?? rebuild();
}
