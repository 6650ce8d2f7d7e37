/** The previous release, from the history of this checkout. Older ones are data (recorded.ts). */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { RELEASES } from '../../scripts/release/releases.ts';
import { cacheRoot, isBuilt, makeWhole } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const INSTALL_MS_MAX = 280_000;

export { RELEASES };

export const PREVIOUS_COMMIT = RELEASES[OLDEST_PEER_VERSION];

/** Whether the history has a commit: a shallow clone, or an archive, has none. */
export function isKnown(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0;
}

/**
 * Installs the previous release once, with the runtime dependencies of its own lock file.
 * @returns its folder in the cache, which other processes share.
 */
export async function installPrevious(): Promise<string> {
  const folder = path.join(cacheRoot(process.env), `released-${PREVIOUS_COMMIT}`);
  if (await isBuilt(folder)) return folder;
  await makeWhole(folder, async (cwd) => {
    unpack(PREVIOUS_COMMIT, cwd);
    const args = ['ci', '--omit=dev', '--ignore-scripts', '--no-audit', '--no-fund'];
    await run('npm', args, { cwd, timeoutMs: INSTALL_MS_MAX });
  });
  return folder;
}

/** Returns the arguments of Node.js that run a command of the previous release's CLI. */
export async function previousCommand(...args: string[]): Promise<string[]> {
  return [path.join(await installPrevious(), 'cli', 'walrus.mjs'), ...args];
}

/** Writes parts of a commit into a folder, or all of it, without any packages. */
export function unpack(commit: string, folder: string, parts: readonly string[] = []): void {
  const options = { cwd: ROOT, maxBuffer: 2 ** 28 };
  const archive = spawnSync('git', ['archive', commit, ...parts], options);
  if (archive.status !== 0) throw new Error(archive.stderr.toString());
  fs.mkdirSync(folder, { recursive: true });
  const unpacked = spawnSync('tar', ['-x', '-C', folder], { input: archive.stdout });
  if (unpacked.status !== 0) throw new Error(unpacked.stderr.toString());
}
