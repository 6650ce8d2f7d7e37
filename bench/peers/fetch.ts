/** Fetches other products into the cache, once for each version. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { cacheRoot } from '../../scripts/tools/cache.ts';

const FETCH_MS_MAX = 600_000;

/** A product cannot be had on this machine. Its legs are skipped, and the message says why. */
export class Unavailable extends Error {}

/** Runs a command to its end. @returns why it failed, or null. */
export function problemOf(
  [program = '', ...args]: readonly string[],
  env: Readonly<Record<string, string>> = {},
): string | null {
  const { error, status, stderr } = spawnSync(program, args, {
    encoding: 'utf8',
    timeout: FETCH_MS_MAX,
    env: { ...process.env, ...env },
  });
  if (error !== undefined) return `${program} cannot run (${error.message})`;
  return status === 0 ? null : `${program} failed: ${stderr.trim().split('\n').at(-1) ?? ''}`;
}

/**
 * @param name - Of a folder below the cache, with the version in it.
 * @param needs - Says what cannot be had without what, if `fill` fails.
 * @param fill - Fills an empty folder; returns why it cannot, or null.
 * @returns the folder. @throws {Unavailable}
 */
export function fetched(
  name: string,
  needs: string,
  fill: (folder: string) => string | null,
): string {
  const folder = path.join(cacheRoot(process.env), name);
  if (fs.existsSync(folder)) return folder;
  fs.mkdirSync(path.dirname(folder), { recursive: true });
  const unfinished = fs.mkdtempSync(`${folder}.`);
  const problem = fill(unfinished);
  if (problem !== null) {
    fs.rmSync(unfinished, { recursive: true });
    throw new Unavailable(`${needs}: ${problem}`);
  }
  fs.renameSync(unfinished, folder);
  return folder;
}
