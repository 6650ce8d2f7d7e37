/** Stores that the real embedded engines of earlier releases have written. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { openStore } from '../../node/io/embedded/index.ts';
import { NOTES_FORMAT_VERSION } from '../../node/storage/geometry.ts';
import { SUPERBLOCK_PATH, decodeSuperblock } from '../../node/storage/identity/superblock.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { RECORD_COUNT, writeStore } from './record/store.ts';
import { RECORDED_RELEASES, extractRecorded } from './recorded.ts';
import { PREVIOUS_COMMIT, installPrevious, isKnown } from './released.ts';

const FREED_MS_MAX = 15_000;

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-embedded-upgrade-'));
afterAll(() => fs.rmSync(root, { recursive: true }));

/** Opens the recorded store of a release as `data` in a folder, checks it, and empties it. */
async function openAndTrim(release: string, cwd: string): ReturnType<typeof openStore> {
  extractRecorded(`store-${release}`, cwd);
  const store = await openStore({ directory: path.join(cwd, 'data') });
  const topic = store.topic('grün');
  expect(store.topicNames()).toEqual(['empty', 'grün']);
  const numbers = topic
    .cursor('c')
    .read(2 * RECORD_COUNT)
    .map(({ value }) => Number(String(value)));
  expect(numbers).toEqual(Array.from({ length: RECORD_COUNT }, (_, index) => index));
  await topic.deleteBefore(100);
  expect([...topic.records()]).toHaveLength(RECORD_COUNT - 100);
  await topic.deleteBefore(RECORD_COUNT);
  // A small last segment is freed only once the store is idle.
  await waitFor('the space is freed', FREED_MS_MAX, () => topic.sizeBytes === 0);
  expect(await topic.write('new')).toBe(RECORD_COUNT);
  return store;
}

test.concurrent.each(RECORDED_RELEASES)(
  'a store of %s opens whole, and can be trimmed',
  async (release) => {
    const cwd = path.join(root, release);
    await (await openAndTrim(release, cwd)).close();
    // Releases before 0.7.0 would misread a trimmed store. They refuse this version.
    const superblock = decodeSuperblock(fs.readFileSync(path.join(cwd, 'data', SUPERBLOCK_PATH)));
    expect(superblock?.formatVersion).toBe(NOTES_FORMAT_VERSION);
  },
);

(isKnown(PREVIOUS_COMMIT) ? test : test.skip)(
  'the previous release respects the lock of a store, and continues it after the close',
  async () => {
    const previous = await installPrevious();
    const cwd = path.join(root, 'rollback');
    const store = await openAndTrim(OLDEST_PEER_VERSION, cwd);
    expect(writeStore(previous, cwd).stderr).toContain('DATA_DIR_LOCKED');
    await store.close();
    expect(writeStore(previous, cwd)).toMatchObject({ signal: 'SIGKILL' });
  },
);
