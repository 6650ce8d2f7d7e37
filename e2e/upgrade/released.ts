/** The source of released versions, from the history of this checkout. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import type * as Library from '../../client/index.ts';
import { RELEASES } from '../../scripts/release/releases.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');

export { RELEASES };

interface EarlierClients {
  readonly connect: typeof Library.connect;
  /** The file that Node.js runs. */
  readonly cli: string;
}

export type Release = keyof typeof RELEASES;

/** Lists the releases to upgrade from: the one that TEST_RELEASE names, or else all. */
export function testedReleases(): Release[] {
  const wanted = process.env['TEST_RELEASE'];
  const all = Object.keys(RELEASES) as Release[];
  const tested = all.filter((version) => version === (wanted ?? version));
  if (tested.length === 0) throw new Error(`TEST_RELEASE must be one of ${all.join(', ')}`);
  return tested;
}

/** Whether this is the suite of the latest release, which every commit passes. */
export function isLatestTested(): boolean {
  return testedReleases().at(-1) === Object.keys(RELEASES).at(-1);
}

/** Each release has added one feature level. */
export function releasedLevel(version: Release): number {
  return Object.keys(RELEASES).indexOf(version) + 1;
}

/** Whether the history has a commit: a shallow clone, or an archive, has none. */
export function isKnown(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0;
}

/** As Git pathspecs. The folders differ between releases. */
const PROGRAM = [
  '.',
  ...['docs', 'e2e', 'bench', 'examples', 'tla', '*.test.ts'].map((each) => `:!${each}`),
];

/**
 * Writes what a commit runs of into a folder. @returns the arguments of node that start its node.
 */
export function checkOut(commit: string, folder: string): string[] {
  unpack(commit, folder, PROGRAM);
  return [path.join(folder, 'cli', 'main.ts'), 'node'];
}

/**
 * Writes the last release whose clients work with nodes of all earlier ones into a folder. Tests
 * fill such nodes through it.
 */
export async function loadEarlierClients(folder: string): Promise<EarlierClients> {
  unpack(RELEASES['0.9.0'], folder);
  const library = (await import(path.join(folder, 'client/index.ts'))) as typeof Library;
  return { connect: library.connect, cli: path.join(folder, 'cli', 'main.ts') };
}

/** Writes parts of a commit into a folder, or all of it, with the packages of this checkout. */
export function unpack(commit: string, folder: string, parts: readonly string[] = []): void {
  unpackSource(commit, folder, parts);
  fs.symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
}

/** As `unpack`, without any packages. */
export function unpackSource(commit: string, folder: string, parts: readonly string[] = []): void {
  const options = { cwd: ROOT, maxBuffer: 2 ** 28 };
  const archive = spawnSync('git', ['archive', commit, ...parts], options);
  if (archive.status !== 0) throw new Error(archive.stderr.toString());
  fs.mkdirSync(folder, { recursive: true });
  const unpacked = spawnSync('tar', ['-x', '-C', folder], { input: archive.stdout });
  if (unpacked.status !== 0) throw new Error(unpacked.stderr.toString());
}
