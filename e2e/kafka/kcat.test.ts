/** A real Kafka client against a real node. Skipped where kcat is not installed. */
import { afterEach, expect, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { createNode } from '../launcher/nodeProcess.ts';

const WAIT_MS_MAX = 60_000;
const CODECS = ['none', 'zstd'];
const isInstalled = spawnSync('kcat', ['-V']).status === 0;

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

(isInstalled ? test : test.skip)('kcat writes and reads what walrus reads and writes', async () => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-kafka-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  const node = await createNode(directory);
  cleanups.push(() => node.kill());
  node.start([]);
  await waitFor('the node serves', WAIT_MS_MAX, () => node.isReady());
  const { clientAddress: address } = node;
  const kcat = (args: readonly string[], input = ''): string => {
    const options = { input, encoding: 'utf8', timeout: WAIT_MS_MAX } as const;
    const { stdout, stderr, status } = spawnSync('kcat', ['-q', '-b', address, ...args], options);
    expect([status, stderr]).toEqual([0, '']);
    return stdout;
  };

  expect((await walrus(address, ['topic', 'create', 'orders'])).code).toBe(0);
  for (const codec of CODECS) kcat(['-P', '-t', 'orders', '-z', codec, '-k', 'key'], `${codec}\n`);
  const { out } = await walrus(address, ['consume', 'orders', '--format', 'key-value']);
  expect(out).toBe(CODECS.map((codec) => `key\t${codec}\n`).join(''));
  expect((await walrus(address, ['put', 'orders', 'text'])).code).toBe(0);
  const read = kcat(['-C', '-e', '-t', 'orders', '-f', '%o %s\n']);
  expect(read).toBe([...CODECS, 'text'].map((value, i) => `${i} ${value}\n`).join(''));

  const member = ['-G', 'readers', '-e', '-X', 'auto.offset.reset=earliest', 'orders'];
  expect([kcat(member), kcat(member)]).toEqual([`${[...CODECS, 'text'].join('\n')}\n`, '']);
  const { code, out: group } = await walrus(address, ['group', 'describe', 'readers', '--json']);
  expect([code, group]).toEqual([0, expect.stringContaining('"offset":3')]);
});
