/** Stores that the real embedded engines of earlier releases have written. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, jest, test } from '@jest/globals';
import { openStore } from '../../node/io/embedded/index.ts';
import { RELEASES, isKnown, releasedLevel, testedReleases, unpack } from './released.ts';

const COUNT = 3000;
const FREED_MS_MAX = 15_000;
const POLL_MS = 100;
const WRITER = `
const { openStore } = await import(process.argv[1]);
const store = await openStore({ directory: 'data' });
for (let i = 0; i < ${COUNT}; i += 1) store.topic('grün').push(Buffer.from(String(i).padEnd(1000)), 1);
store.topic('empty');
await store.flushed();
process.kill(process.pid, 'SIGKILL');
`;

jest.setTimeout(60_000);

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-embedded-upgrade-'));
afterAll(() => fs.rmSync(root, { recursive: true }));

for (const version of testedReleases()) {
  const commit = RELEASES[version];
  // A clone without history has nothing to begin with.
  const testOfHistory = isKnown(commit) ? test : test.skip;
  testOfHistory(`a store of ${version} opens whole, and can be trimmed`, async () => {
    const cwd = path.join(root, version);
    unpack(commit, cwd, ['base', 'protocol', 'client', 'node', 'package.json']);
    const hasFolder = releasedLevel(version) >= releasedLevel('0.10.0');
    const entry = hasFolder ? './node/io/embedded/index.ts' : './node/io/embedded.ts';
    const args = ['--input-type=module', '-e', WRITER, entry];
    const write = () => spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
    expect(write()).toMatchObject({ signal: 'SIGKILL' });

    const store = await openStore({ directory: path.join(cwd, 'data') });
    const topic = store.topic('grün');
    expect(store.topicNames()).toEqual(['empty', 'grün']);
    const numbers = topic
      .cursor('c')
      .read(2 * COUNT)
      .map(({ value }) => Number(String(value)));
    expect(numbers).toEqual(Array.from({ length: COUNT }, (_, index) => index));
    await topic.deleteBefore(100);
    expect([...topic.records()]).toHaveLength(COUNT - 100);
    await topic.deleteBefore(COUNT);
    // A small last segment is freed only once the store is idle.
    for (let ms = 0; ms < FREED_MS_MAX && topic.sizeBytes > 0; ms += POLL_MS) await sleep(POLL_MS);
    expect([topic.sizeBytes, await topic.write('new')]).toEqual([0, COUNT]);
    const knowsFormat = releasedLevel(version) >= releasedLevel('0.7.0');
    expect(write().stderr).toContain(knowsFormat ? 'DATA_DIR_LOCKED' : 'UNSUPPORTED_VERSION');
    await store.close();
    if (knowsFormat) expect(write()).toMatchObject({ signal: 'SIGKILL' });
    else expect(write().stderr).toContain('UNSUPPORTED_VERSION');
  });
}
