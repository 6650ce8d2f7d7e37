/** A cluster of each release is rolled to this version node by node, under load, and keeps all. */
import { afterEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { effort } from '../../base/testing/effort.ts';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { Cluster } from '../chaos/cluster.ts';
import { waitFor } from '../chaos/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { RELEASES, checkOut, isKnown } from './released.ts';

const PRESENT = [path.resolve(__dirname, '..', '..', 'cli', 'walrus.mjs'), 'node'];
const TEST_MS_MAX = 240_000;
const TOPIC = 'orders';
/** Records that are awaited at once. */
const WINDOW = 20;

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

/** Sends numbers until it is told to stop. @returns how many; all of them are acknowledged. */
async function send(client: Client, signal: AbortSignal): Promise<number> {
  const producer = await client.producer({ topic: TOPIC });
  let count = 0;
  while (!signal.aborted) {
    const window = Array.from({ length: WINDOW }, () => producer.deliver({ value: `${count++}` }));
    await Promise.all(window);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await producer.close();
  return count;
}

async function valuesThrough(address: string): Promise<string[]> {
  const client = await connect({ addresses: [address] });
  const values: string[] = [];
  const consumer = await client.consumer({ topic: TOPIC, until: 'latest' });
  for await (const { value } of consumer) values.push(String(value));
  await client.close();
  return values;
}

const RULE = { principal: 'ann', resource: 'topic', name: TOPIC, operation: 'Read' } as const;

/** How each node answers to a user, a rule and a limit: 'done', or the codes of the errors. */
async function accessAnswers({ addresses }: Cluster): Promise<string[]> {
  const answers: string[] = [];
  for (const address of addresses) {
    const client = await connect({ addresses: [address] });
    const { admin } = client;
    const changes = [
      () => admin.putUser({ name: 'ann', password: 'secret' }),
      () => admin.alterRules({ add: [RULE] }),
      () => admin.limitUser('ann', { connections: 5 }),
    ];
    for (const change of changes) {
      const answer = await change().then(
        () => 'done',
        (error: unknown) => (isWalrusError(error) ? error.code : String(error)),
      );
      answers.push(answer);
    }
    await client.close();
  }
  return [...new Set(answers)];
}

/** What the CLI tells an operator while only the first node runs this version. */
async function expectToldOfOlderNodes({ addresses }: Cluster): Promise<void> {
  const [upgraded = '', older = ''] = addresses;
  for (const address of [upgraded, older]) {
    expect((await walrus(address, ['cluster', 'upgrade'])).out).toContain('waits for nodes 2, 3');
  }
  const finished = await walrus(older, ['cluster', 'upgrade', '--finish']);
  expect(finished.err).toMatch(/waits for nodes 2, 3.*FEATURE_UNAVAILABLE/);
  expect((await walrus(older, ['doctor'])).out).toContain('notice: An upgrade is under way');
  expect((await walrus(older, ['node', 'list'])).err).toContain('has to be upgraded first');
  const { out } = await walrus(older, ['verify']);
  expect(out).toContain('nothing was verified');
}

/** Restarts node after node with a version, as a rolling upgrade does. */
async function roll(cluster: Cluster, command: readonly string[]): Promise<void> {
  for (const node of cluster.nodes) {
    await node.stop();
    cluster.startNode(node, { command });
    await cluster.waitUntilReady();
    // Whichever versions run beside each other, and whichever of them is asked.
    expect(await accessAnswers(cluster)).toEqual(['FEATURE_UNAVAILABLE']);
    await waitFor('its copies are whole', TEST_MS_MAX, async () => {
      return (await cluster.segments([TOPIC]))?.lackingCount === 0;
    });
    if (command === PRESENT && node === cluster.nodes[0]) await expectToldOfOlderNodes(cluster);
  }
}

/** Makes the upgrade final. @returns the feature level. */
async function finish({ nodes }: Cluster): Promise<number> {
  const url = `http://127.0.0.1:${nodes[0]?.ports.http}/admin/v1/upgrade`;
  const response = await fetch(url, { method: 'POST' });
  const { featureLevel } = (await response.json()) as { featureLevel?: number };
  return featureLevel ?? 0;
}

for (const [version, commit] of Object.entries(RELEASES)) {
  // A clone without history has nothing to begin with.
  const testOfHistory = isKnown(commit) ? test : test.skip;
  testOfHistory(
    `a cluster of ${version} rolls to this version under load, and may roll back before it is final`,
    async () => {
      const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-upgrade-'));
      cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
      const released = checkOut(commit, path.join(directory, 'released'));
      const settings = ['--max-segment-age', '2s', '--shutdown-timeout', '5s'];
      const cluster = await Cluster.start({
        nodesCount: 3,
        directory,
        command: released,
        settings,
      });
      cleanups.push(() => cluster.end());
      await cluster.createTopic(TOPIC);
      await waitFor('all vote', TEST_MS_MAX, async () => (await cluster.votersCount()) === 3);

      const client = await connect({ addresses: cluster.addresses });
      cleanups.push(() => client.abort());
      const stop = new AbortController();
      const sending = send(client, stop.signal);
      const versions = effort([PRESENT], [PRESENT, released, PRESENT]);
      for (const command of versions) await roll(cluster, command);
      await waitFor('every node is ready for the new level', TEST_MS_MAX, async () => {
        return (await finish(cluster)) > 1;
      });
      expect(await accessAnswers(cluster)).toEqual(['done']);
      const told = await walrus(cluster.addresses.join(','), ['cluster', 'upgrade', '--finish']);
      expect(told.out).toContain('the upgrade is final');
      stop.abort();
      const count = await sending;
      expect(count).toBeGreaterThan(100);
      const wanted = Array.from({ length: count }, (_, i) => String(i));
      for (const address of cluster.addresses) expect(await valuesThrough(address)).toEqual(wanted);
      expect(cluster.failures).toEqual([]);
    },
    TEST_MS_MAX,
  );
}
