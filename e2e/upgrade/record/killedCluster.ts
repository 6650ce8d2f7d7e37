/** Three nodes and their bucket, killed right after the last record was acknowledged. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { connect } from '../../../client/index.ts';
import type { Client, Transaction } from '../../../client/index.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { WHOLE_MS_MAX } from '../../launcher/cluster.ts';
import type { Cluster } from '../../launcher/cluster.ts';
import { valuesOf } from '../applications.ts';
import { COMPACTED, EVICTED, evicted, readAllTopics } from '../oldData.ts';
import { packEntries } from '../recorded.ts';
import { toJson, withCluster } from './recording.ts';
import type { Recorded, Recording } from './recording.ts';

/** It outlasts the recording, and a test does not wait long for it. */
const OPEN_TRANSACTION_MS = 10_000;

interface Numbers {
  readonly from?: number;
  readonly to: number;
  readonly keyCount?: number;
  readonly partitionCount?: number;
}

async function write(client: Client, topic: string, numbers: Numbers): Promise<void> {
  const { from = 0, to, keyCount = Infinity, partitionCount = 1 } = numbers;
  await using producer = await client.producer({ topic });
  for (let at = from; at < to; at += 1) {
    const partition = at % partitionCount;
    await producer.deliver({ key: `k${at % keyCount}`, value: `${topic} ${at}`, partition });
  }
}

async function writeOrders(client: Client): Promise<void> {
  const { admin } = client;
  const configs = { 'segment.entries': 8, retentionBytes: 2 ** 30 };
  await admin.createTopic({ name: 'orders', partitions: 2, configs });
  await write(client, 'orders', { to: 42, partitionCount: 2 });
  await admin.deleteRecords('orders', 0, 3);
  for (const [partition, offset] of [11, 17].entries()) {
    const to = { type: 'offset', offset } as const;
    await admin.resetGroupOffsets('billing', { topic: 'orders', partition, to });
  }
  await admin.createTopic({ name: 'deleted' });
  await write(client, 'deleted', { to: 1 });
  await admin.deleteTopic('deleted');
}

async function writeUser({ admin }: Client): Promise<void> {
  await admin.upsertUser({ name: 'ann', password: 'secret' });
  await admin.alterAcls({
    add: [{ principal: 'ann', resource: 'topic', name: 'orders', operation: 'Read' }],
  });
  await admin.alterUserQuotas('ann', { connections: 50 });
}

async function writeEvictedAndCompacted(client: Client): Promise<void> {
  await client.admin.createTopic({ name: 'tiered', configs: EVICTED });
  await write(client, 'tiered', { to: 9 });
  await evicted({ client }, 'tiered');
  const configs = { ...COMPACTED, 'cleanup.policy': 'compact' } as const;
  await client.admin.createTopic({ name: 'table', configs });
  await write(client, 'table', { to: 8, keyCount: 3 });
  await waitFor('the table is compacted', WHOLE_MS_MAX, async () => {
    return (await valuesOf(client, 'table')).length === 3;
  });
}

/** Finishes the jobs 0 and 2, rejects job 1, and leaves the jobs 3 and 4. */
async function writeJobs(client: Client): Promise<void> {
  await client.admin.createTopic({ name: 'jobs' });
  await write(client, 'jobs', { to: 3 });
  const queue = await client.queue({ topic: 'jobs', group: 'workers', onError: () => undefined });
  await queue.run((job) => {
    if (job.offset === 1) job.reject('invalid');
    if (job.offset === 2) void queue.close();
  });
  await write(client, 'jobs', { from: 3, to: 5 });
}

function stored({ admin }: Client, offset: number): Promise<void> {
  return waitFor(`the ledger has offset ${offset}`, WHOLE_MS_MAX, async () => {
    return (await admin.offsetAt('ledger', 0, 'latest')) > offset;
  });
}

/** Each transaction takes two offsets, one of them for its marker. */
async function writeTransactions(client: Client): Promise<void> {
  await client.admin.createTopic({ name: 'ledger' });
  await client.transaction((tx) => tx.send('ledger', { key: 'a', value: 'committed' }));
  const aborted = client.transaction(async (tx) => {
    await tx.send('ledger', { key: 'b', value: 'aborted' });
    await stored(client, 2);
    throw new Error('abort');
  });
  await assert.rejects(aborted, /abort/);
  await client.transaction((tx) => tx.send('ledger', { key: 'c', value: 'committed' }));
  await stored(client, 5);
}

/** @returns what the release serves at the kill. */
async function fill({ addresses, nodes }: Cluster): Promise<Record<string, string[]>> {
  const client = await connect({ addresses });
  try {
    for (const step of [writeOrders, writeUser, writeEvictedAndCompacted, writeJobs])
      await step(client);
    await writeTransactions(client);
    const records = await readAllTopics(client);

    const open = async (tx: Transaction): Promise<void> => {
      await tx.send('ledger', { key: 'd', value: 'open' });
      await new Promise(() => undefined);
    };
    // It fails when the client is aborted.
    client.transaction(open, { timeoutMs: OPEN_TRANSACTION_MS }).catch(() => undefined);
    await stored(client, 6);

    const producer = await client.producer({ topic: 'orders' });
    const last = { key: 'last', value: 'acknowledged', partition: 1, timestampMs: Date.now() };
    const { offset } = await producer.deliver(last);
    await Promise.all(nodes.map((node) => node.kill()));
    records['orders']?.push(`1/${offset} ${last.timestampMs} ${last.key}=${last.value}`);
    return records;
  } finally {
    client.abort();
  }
}

export async function recordKilledCluster(recording: Recording): Promise<Recorded> {
  const { release, command, directory } = recording;
  const bucket = path.join(directory, 'bucket');
  const settings = ['--object-store', bucket, '--access-control=log', '--compaction-interval=1s'];
  const records = await withCluster({ nodesCount: 3, directory, command, settings }, fill);
  const entries = ['node-1', 'node-2', 'node-3', 'bucket'];
  return {
    [`cluster-${release}.json.br`]: packEntries(directory, entries),
    [`records-${release}.json`]: toJson(records),
  };
}
