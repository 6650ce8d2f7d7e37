/**
 * The data directories and the bucket of a three-node cluster of each release, whose nodes were all
 * killed right after the last record was acknowledged. Nothing rewrites these files, and opening
 * them needs no Git history. `records-*.json` has what the release itself served.
 *
 * | since | the cluster has |
 * |---|---|
 * | 0.1.0 | sealed and open segments, deleted records, a deleted topic, committed offsets |
 * | 0.2.0 | a topic config, and a user with an ACL and a quota |
 * | 0.4.0 | evicted and compacted segments; committed, aborted and open transactions; a queue |
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import { KeyedSemaphore } from '../../base/scheduling/keyedSemaphore.ts';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { readAllTopics, readTopic } from './oldData.ts';
import { RECORDED_RELEASES, TESTDATA, extractRecorded, isSince, readJson } from './recorded.ts';
import type { Release } from './recorded.ts';
import { expectRollRefused } from './refusedRoll.ts';

const TEST_MS_MAX = 400_000;
/** A test waits for half of its time. More clusters at once would starve on a small machine. */
const CLUSTERS = new KeyedSemaphore(2);

async function expectRecordsAndOffsets(client: Client, release: string): Promise<void> {
  expect(await readAllTopics(client)).toEqual(readJson(TESTDATA, `records-${release}.json`));
  expect(await client.admin.listGroupOffsets('billing')).toMatchObject([
    { topic: 'orders', partition: 0, offset: 11 },
    { topic: 'orders', partition: 1, offset: 17 },
  ]);
}

async function expectUserAndConfig({ addresses }: Cluster): Promise<void> {
  const client = await connect({ addresses, user: 'ann', password: 'secret' });
  try {
    const { admin } = client;
    expect(await admin.listUsers()).toEqual(['ann']);
    expect(await admin.listAcls()).toMatchObject([
      { principal: 'ann', resource: 'topic', name: 'orders', operation: 'Read' },
    ]);
    expect(await admin.listUserQuotas()).toEqual([{ user: 'ann', quotas: { connections: 50 } }]);
    expect((await admin.describeTopicConfigs('orders')).retentionBytes?.value).toBe(2 ** 30);
  } finally {
    client.abort();
  }
}

/** The release's worker has finished the jobs 0 and 2, and rejected job 1. */
async function expectQueueContinues(client: Client): Promise<void> {
  const queue = await client.queue({ topic: 'jobs', group: 'workers' });
  const offsets: number[] = [];
  await queue.run(({ offset }) => {
    if (offsets.push(offset) === 2) void queue.close();
  });
  expect(offsets.sort()).toEqual([3, 4]);
}

/** The transaction that was open at the kill times out, and its record stays invisible. */
async function expectTransactionsContinue(client: Client): Promise<void> {
  await waitFor(
    'the open transaction is aborted',
    WHOLE_MS_MAX,
    async () => (await client.admin.listTransactions()).length === 0,
  );
  await client.transaction((tx) => tx.send('ledger', { key: 'e', value: 'new' }));
  const read = async (): Promise<string[]> =>
    (await readTopic(client, 'ledger')).map((record) => record.replace(/.* /, ''));
  await waitFor('the commit is visible', WHOLE_MS_MAX, async () => (await read()).length > 2);
  expect(await read()).toEqual(['a=committed', 'c=committed', 'e=new']);
}

async function openAndContinue(release: Release): Promise<void> {
  const hasUser = isSince(release, '0.2.0');
  const hasBucket = isSince(release, '0.4.0');
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-killed-'));
  extractRecorded(`cluster-${release}`, directory);
  const settings = hasBucket ? ['--object-store', path.join(directory, 'bucket')] : [];
  if (predatesOldestPeer(release)) await expectRollRefused(release, directory, settings);
  // A majority is enough. The third node comes later.
  const cluster = await Cluster.start({ nodesCount: 2, spareCount: 1, directory, settings });
  const client = await connect({ addresses: cluster.addresses });
  try {
    await expectRecordsAndOffsets(client, release);
    await cluster.admitSpare();
    await reachLevel(cluster);
    await expectRecordsAndOffsets(client, release);
    if (hasUser) await expectUserAndConfig(cluster);
    if (hasBucket) {
      await expectQueueContinues(client);
      await expectTransactionsContinue(client);
    }
    const producer = await client.producer({ topic: 'orders' });
    expect(await producer.deliver({ value: 'new', partition: 1 })).toMatchObject({ offset: 22 });
  } finally {
    client.abort();
    await cluster.remove();
  }
}

test.concurrent.each(RECORDED_RELEASES)(
  'a killed cluster of %s opens whole, and continues',
  async (release) => {
    const permit = CLUSTERS.request('');
    await permit.granted;
    await openAndContinue(release).finally(() => permit.release());
  },
  TEST_MS_MAX,
);
