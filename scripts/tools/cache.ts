/** The cache of downloaded and built tools, shared by all checkouts. */
import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

export function cacheRoot(env: NodeJS.ProcessEnv): string {
  const home = env['HOME'] ?? os.homedir();
  return path.join(env['XDG_CACHE_HOME'] ?? path.join(home, '.cache'), 'walrus');
}

export async function isBuilt(dir: string): Promise<boolean> {
  return fs.access(dir).then(
    () => true,
    () => false,
  );
}

/** Makes a folder beside, and renames it at the end: what has the name is whole. */
export async function makeWhole(dir: string, fill: (work: string) => Promise<void>): Promise<void> {
  const work = `${dir}.${process.pid}`;
  await fs.rm(work, { recursive: true, force: true });
  await fs.mkdir(work, { recursive: true });
  try {
    await fill(work);
    await fs.rename(work, dir);
  } catch (error) {
    if (!(await isBuilt(dir))) throw error; // else another process was faster
  } finally {
    await fs.rm(work, { recursive: true, force: true });
  }
}
