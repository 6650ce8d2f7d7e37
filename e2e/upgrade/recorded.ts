/**
 * What the real releases have written, in testdata/. These files are frozen, and need neither the
 * Git history nor any package of a release. `npm run release:record` adds those of a new release.
 *
 * | file | recorded by | read by |
 * |---|---|---|
 * | `cluster-*`, `records-*` | record/killedCluster.ts | killedClusters.slow.test.ts |
 * | `handshake-*` | record/handshake.ts | killedClusters.slow.test.ts |
 * | `kept-*` | record/keptNode.ts | keptData.slow.test.ts |
 * | `survivor-*` | record/survivor.ts | e2e/disks/lostQuorum.test.ts |
 * | `store-*` | record/store.ts | embedded.slow.test.ts |
 * | `compacted-0.4.0` | one node of 0.4.0, once | e2e/kafka/shapes.ts |
 */
import fs from 'node:fs';
import path from 'node:path';
import { extractArchive, packArchive } from '../../base/testing/archive.ts';
import { RELEASES } from '../../scripts/release/releases.ts';

export const TESTDATA = path.join(import.meta.dirname, 'testdata');

export type Release = keyof typeof RELEASES;

/** The oldest first. */
export const RECORDED_RELEASES = Object.keys(RELEASES) as Release[];

/** Whether a release is the same as another, or a later one. */
export function isSince(release: Release, first: Release): boolean {
  return RECORDED_RELEASES.indexOf(release) >= RECORDED_RELEASES.indexOf(first);
}

/** Writes the files of an archive, such as `cluster-0.1.0`, into a directory. */
export function extractRecorded(name: string, directory: string): void {
  extractArchive(path.join(TESTDATA, `${name}.json.br`), directory);
}

export function readJson(...parts: string[]): unknown {
  return JSON.parse(fs.readFileSync(path.join(...parts), 'utf8'));
}

/** Packs the files that are, or are below, these entries of a directory. */
export function packEntries(directory: string, entries: readonly string[]): Uint8Array {
  const names = fs
    .readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => entries.includes(name.split(path.sep)[0] ?? ''))
    .filter((name) => fs.statSync(path.join(directory, name)).isFile())
    .sort();
  return packArchive(names.map((name) => [name, fs.readFileSync(path.join(directory, name))]));
}
