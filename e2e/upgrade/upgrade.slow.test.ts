/** A cluster of the previous release is rolled to this version node by node, under load. */
import { afterEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import type { Reader } from '../history/history.ts';
import { assertValid } from '../history/judge.ts';
import { buildHistory, parseNumber } from '../history/numbers.ts';
import { finishUpgrade } from '../launcher/adminPort.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { outputOf } from '../kafka/clientProcess.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import { AGED_TOPICS, age, expectAgedRecords } from './agedData.ts';
import { type Load, WINDOW, applicationsOf, sendNumbers, valuesOf } from './applications.ts';
import { KAFKA_TOPIC, KafkaUse, NEW_GROUP, NEW_TOPIC } from './kafkaUse.ts';
import { PREVIOUS_COMMIT, installPrevious, isKnown, previousCommand } from './released.ts';

const STEP_MS_MAX = 400_000;
/** A roll takes three minutes alone, and up to twice that beside other tests. */
const TEST_MS_MAX = 900_000;
const TOPIC = 'orders';
/** Rounds that each load completes after each restart, so that every mix of versions serves it. */
const ROUNDS_PER_RESTART = 2;
/** Nodes reject new ACLs while access control is off. */
const ACCEPTS_ACLS = ['--access-control', 'log'];

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

async function readThrough(address: string, topic: string): Promise<Reader> {
  const client = await connect({ addresses: [address] });
  const values = await valuesOf(client, topic);
  await client.close();
  return { name: address, events: values.map((value) => parseNumber(value)) };
}

const RULE = { principal: 'ann', resource: 'topic', name: TOPIC, operation: 'Read' } as const;

/** How each node answers to a user, a rule and a limit: 'done', or the codes of the errors. */
async function accessAnswers({ addresses }: Cluster): Promise<string[]> {
  const answers: string[] = [];
  for (const address of addresses) {
    const client = await connect({ addresses: [address] });
    const { admin } = client;
    const changes = [
      () => admin.upsertUser({ name: 'ann', password: 'secret' }),
      () => admin.alterAcls({ add: [RULE] }),
      () => admin.alterUserQuotas('ann', { connections: 5 }),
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

/** Restarts node after node with a version, as a rolling upgrade does. */
async function roll(
  cluster: Cluster,
  command: readonly string[],
  check: (isFirstUpgraded: boolean) => Promise<void>,
): Promise<void> {
  for (const node of cluster.nodes) {
    await node.stop();
    cluster.startNode(node, { command });
    await cluster.waitUntilReady();
    await waitFor('its replicas are complete', STEP_MS_MAX, async () => {
      return (await cluster.segments([TOPIC]))?.lackingCount === 0;
    });
    await check(command === NODE_COMMAND && node === cluster.nodes[0]);
  }
}

interface Released {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly directory: string;
  readonly command: readonly string[];
}

async function start(hasStore: boolean): Promise<Released> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-upgrade-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  const command = await previousCommand('node');
  const settings = ['--max-segment-age', '2s', '--shutdown-timeout', '5s', ...ACCEPTS_ACLS];
  if (hasStore) settings.push('--object-store', path.join(directory, 'bucket'));
  const cluster = await Cluster.start({ nodesCount: 3, directory, command, settings });
  cleanups.push(() => cluster.end());
  await cluster.createTopic(TOPIC);
  await waitFor('all vote', STEP_MS_MAX, async () => (await cluster.votersCount()) === 3);
  const client = await connect({ addresses: cluster.addresses });
  cleanups.push(() => client.abort());
  return { cluster, client, directory, command };
}

/**
 * Rolls the cluster to this version, back and forward again, and finalizes, all under load.
 * @param check - Runs after each restart.
 * @param loads - Further producers, by topic.
 */
async function upgrade(
  { cluster, client, command }: Released,
  check: (isFirstUpgraded: boolean) => Promise<void>,
  loads: Record<string, Load> = {},
): Promise<void> {
  const stop = new AbortController();
  const all: Record<string, Load> = {
    [TOPIC]: (...args) => sendNumbers(client, TOPIC, ...args),
    ...loads,
  };
  const rounds = new Map<string, number>();
  const checkUnderLoad = async (isFirstUpgraded: boolean): Promise<void> => {
    rounds.clear();
    await check(isFirstUpgraded);
    for (const topic of Object.keys(all)) {
      await waitFor(`${topic} is written`, WHOLE_MS_MAX, () => {
        return (rounds.get(topic) ?? 0) >= ROUNDS_PER_RESTART;
      });
    }
  };
  const rollAll = async (): Promise<void> => {
    for (const each of [NODE_COMMAND, command, NODE_COMMAND])
      await roll(cluster, each, checkUnderLoad);
    await reachLevel(cluster);
    expect(await accessAnswers(cluster)).toEqual(['done']);
    const told = await walrus(cluster.addresses.join(','), ['cluster', 'upgrade', '--finalize']);
    expect(told.out).toContain('the upgrade is final');
  };
  const verified = Object.entries(all).map(async ([topic, load]) => {
    const count = await load(stop.signal, () => rounds.set(topic, (rounds.get(topic) ?? 0) + 1));
    expect(count).toBeGreaterThan(topic === TOPIC ? 5 * WINDOW : 5);
    const readers: Reader[] = [];
    for (const address of cluster.addresses) readers.push(await readThrough(address, topic));
    assertValid(buildHistory(topic, count, readers));
  });
  const rolled = rollAll().finally(() => stop.abort());
  // No node may be started after the test has ended.
  await Promise.allSettled([rolled, ...verified]);
  await Promise.all([...verified, rolled]);
}

/** Upgrades under the load of Kafka's protocol too, and then uses the release's own library. */
async function upgradeWithKafka(released: Released, level: number): Promise<void> {
  const { cluster, client, directory } = released;
  await waitFor('its level', STEP_MS_MAX, async () => (await finishUpgrade(cluster)) === level);
  const kafka = new KafkaUse(cluster.addresses, client);
  cleanups.push(() => kafka.close());
  await kafka.prepare();
  const check = async (isFirstUpgraded: boolean): Promise<void> => {
    expect(await accessAnswers(cluster)).toEqual(['done']);
    await kafka.expectKept();
    if (isFirstUpgraded) expect(await finishUpgrade(cluster)).toBeLessThanOrEqual(level);
  };
  const applications = await applicationsOf(client);
  await upgrade(released, check, {
    ...applications,
    [KAFKA_TOPIC]: (...args) => kafka.send(...args),
  });
  await kafka.expectKept();

  await kafka.useConfigs();
  const program = [process.execPath, path.join(__dirname, 'releasedClient.mjs')];
  const args = [await installPrevious(), cluster.addresses.join(), NEW_TOPIC];
  const printed = await outputOf([...program, ...args], path.join(directory, 'client.log'));
  expect(JSON.parse(printed.join(''))).toMatchObject({
    values: ['a', 'b'],
    groups: [NEW_GROUP, 'busy', 'idle', 'library', 'reset'],
    offsets: { idle: [1], library: [2] },
    topics: [TOPIC, KAFKA_TOPIC, NEW_TOPIC, ...Object.keys(applications)].sort(),
    configs: { retentionMs: { value: 86_400_000 } },
    users: ['ann', 'bob'],
  });
}

/** The backup has what the release uploaded, and what this version added. */
async function expectRestorable({ cluster, client }: Released, topic: string): Promise<void> {
  const values = await valuesOf(client, topic);
  await client.admin.deleteTopic(topic);
  const restored = await walrus(cluster.addresses.join(), ['topic', 'restore', topic]);
  expect(restored).toMatchObject({ code: 0 });
  expect(await valuesOf(client, topic)).toEqual(values);
}

/** After the upgrade is final, the release exits, and this version continues on its disk. */
async function expectNoRollback({ cluster, command }: Released): Promise<void> {
  const node = assertDefined(cluster.nodes.at(-1), 'The cluster has nodes');
  await node.stop();
  cluster.startNode(node, { command, mayEnd: true });
  expect((await node.ended()).code).not.toBe(0);
  expect(node.readLog()).toContain('UNSUPPORTED_VERSION');
  cluster.startNode(node, { command: NODE_COMMAND });
  await cluster.waitUntilReady();
}

// A clone without history has nothing to begin with.
const testOfHistory = isKnown(PREVIOUS_COMMIT) ? test : test.skip;

// One at a time: a single cluster under these loads keeps a core busy.
testOfHistory(
  'a cluster of the previous release rolls to this version, back and forward again under load',
  async () => {
    const released = await start(true);
    await upgradeWithKafka(released, FEATURE_LEVEL_MIN);
    await expectNoRollback(released);
    await expectRestorable(released, 'ledger');
    const { nodes } = await released.client.admin.describeCluster();
    expect(new Set(nodes.map((node) => node.version))).toEqual(new Set([SOFTWARE_VERSION]));
    expect(released.cluster.failures).toEqual([]);
  },
  TEST_MS_MAX,
);

testOfHistory(
  'an aged cluster of the previous release keeps every record through the same steps',
  async () => {
    const released = await start(false);
    const { cluster, client } = released;
    await age(client);
    expect((await cluster.segments(AGED_TOPICS))?.count).toBeGreaterThan(2000);
    let restartCount = 0;
    await upgrade(released, async () => {
      restartCount += 1;
      if (restartCount % cluster.nodes.length === 0) await expectAgedRecords(client);
    });
    await expectAgedRecords(client);
    await waitFor('all replicas are complete', WHOLE_MS_MAX, async () => {
      return (await cluster.segments(AGED_TOPICS))?.lackingCount === 0;
    });
    expect(cluster.failures).toEqual([]);
  },
  TEST_MS_MAX,
);
