/** Data of each feature of the previous release, with old timestamps and a finite retention. */
import assert from 'node:assert/strict';
import type { Client, ConsumedRecord, TopicConfigValues } from '../../client/index.ts';
import { mirrorWorld } from '../../mirror/io/mirrorWorld.ts';
import { Destination } from '../../mirror/destination.ts';
import { encodeSourceBatch } from '../../client/testing/sourceBatches.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { runChecked } from '../cli/walrus.ts';
import { valuesOf } from './applications.ts';

export interface Site {
  readonly client: Client;
  readonly address: string;
  /** The time on the node's clock. */
  nowMs(): number;
}

/** What clients can see, by topic, group and feature, as it is in JSON. */
export type Inventory = Record<string, unknown>;

const RETENTION_MS = 3_600_000;
const LONG_AGO_MS = Date.UTC(2020, 0);
const KEYS = ['a', 'b', 'c'];
const RULE = { principal: 'ann', resource: 'topic', name: 'plain', operation: 'Read' } as const;
export const COMPACTED = {
  'cleanup.policy': 'compact,delete',
  'max.compaction.lag.ms': 1000,
} as const;
/** The newest sealed segment always stays on the disk, so there must be several. */
export const EVICTED = { 'local.retention.ms': 1000, 'segment.entries': 1 } as const;

/** Writes one record that is long overdue by its timestamp, one that is just due, and a new one. */
async function fill(site: Site, topic: string): Promise<void> {
  const producer = await site.client.producer({ topic });
  const nowMs = site.nowMs();
  for (const [at, timestampMs] of [LONG_AGO_MS, nowMs - RETENTION_MS, nowMs].entries())
    await producer.deliver({ key: KEYS[at] ?? '', value: `${topic} ${at}`, timestampMs });
  await producer.close();
}

/** Creates a topic, and fills it once. */
export async function create(site: Site, name: string, configs?: TopicConfigValues): Promise<void> {
  await site.client.admin.createTopic({ name, ...(configs && { configs }) });
  await fill(site, name);
}

/** Writes each key again, and waits until compaction has removed the earlier values. */
export async function compact(site: Site, topic: string): Promise<void> {
  await fill(site, topic);
  await waitFor(
    `${topic} is compacted`,
    WHOLE_MS_MAX,
    async () => (await valuesOf(site.client, topic)).length === KEYS.length,
  );
}

/** Waits until the first records are only in the object store. */
export function evicted({ client }: Pick<Site, 'client'>, topic: string): Promise<void> {
  return waitFor(`${topic} is evicted`, WHOLE_MS_MAX, async () => {
    const { partitions } = await client.admin.describeTopic(topic);
    return (partitions[0]?.segments[0]?.baseOffset ?? 0) > 0;
  });
}

async function mirror(site: Site, topic: string, cutover?: 'Promote' | 'Failover'): Promise<void> {
  const destination = new Destination(mirrorWorld(null), { addresses: [site.address] });
  try {
    const source = { clusterId: 'kafka', topicId: '' };
    await destination.create({ name: topic, partitions: 1, configs: {}, source });
    const { topicId } = await site.client.admin.describeTopic(topic);
    const dueMs = site.nowMs() - RETENTION_MS;
    const records = [dueMs, LONG_AGO_MS, site.nowMs()].map((timestampMs, offset) => ({
      offset,
      timestampMs,
      key: 'k',
      value: 'copy',
    }));
    const batches = encodeSourceBatch({
      baseOffset: 0,
      endOffset: records.length,
      epoch: -1,
      records,
      producerId: -1,
      kind: 'plain',
    });
    await destination.append(site.address, { topic, topicId, partition: 0, batches });
    if (cutover === undefined) return;
    await destination.alter({ type: cutover, topic, topicId, acceptsLosses: false });
    await waitFor(`${topic} is cut over`, WHOLE_MS_MAX, async () =>
      (await destination.describe({ topic, topicId })).every(({ isCutOver }) => isCutOver),
    );
  } finally {
    destination.close();
  }
}

const WRITERS: Readonly<Record<string, (site: Site) => Promise<unknown>>> = {
  topicSettings: (site) => create(site, 'sized', { retentionBytes: 2 ** 20 }),
  async addedPartitions(site) {
    await create(site, 'grown');
    await site.client.admin.alterTopic('grown', { partitions: 2 });
    await fill(site, 'grown');
  },
  async accessControl({ client: { admin } }) {
    await admin.upsertUser({ name: 'ann', password: 'secret' });
    await admin.alterAcls({ add: [RULE] });
    await admin.alterUserQuotas('ann', { connections: 5 });
  },
  anyGroupId: ({ client }) =>
    client.admin.resetGroupOffsets('billing: v2', { topic: 'plain', to: 'latest' }),
  topicConfigs: (site) => create(site, 'configured', { 'compression.type': 'gzip' }),
  async compaction(site) {
    await create(site, 'table', COMPACTED);
    await compact(site, 'table');
    const producer = await site.client.producer({ topic: 'table' });
    await producer.deliver({ key: 'deleted', value: null, timestampMs: LONG_AGO_MS });
    await producer.close();
  },
  async transactions(site) {
    await create(site, 'ledger');
    const aborted = site.client.transaction(async (tx) => {
      await tx.send('ledger', { value: 'aborted', timestampMs: LONG_AGO_MS });
      await waitFor(
        'it is stored',
        WHOLE_MS_MAX,
        async () => (await site.client.admin.offsetAt('ledger', 0, 'latest')) > KEYS.length,
      );
      throw new Error('abort');
    });
    await assert.rejects(aborted, { message: 'abort' });
    await site.client.transaction((tx) =>
      tx.send('ledger', { value: 'committed', timestampMs: LONG_AGO_MS }),
    );
  },
  async queues(site) {
    await create(site, 'jobs');
    const queue = await site.client.queue({
      topic: 'jobs',
      group: 'workers',
      onError: () => undefined,
    });
    await queue.run((job) => {
      job.reject('invalid');
      void queue.close();
    });
  },
  async tieredStorage(site) {
    await create(site, 'tiered', EVICTED);
    await evicted(site, 'tiered');
  },
  async topicRestores(site) {
    await create(site, 'restored');
    await runChecked(site.address, 'cluster backup');
    await site.client.admin.deleteTopic('restored');
    await runChecked(site.address, 'topic restore restored');
  },
  mirrors: (site) =>
    Promise.all([
      mirror(site, 'mirrored'),
      mirror(site, 'promoted', 'Promote'),
      mirror(site, 'standby', 'Failover'),
    ]),
  hostAcls: ({ client }) => client.admin.alterAcls({ add: [{ ...RULE, host: '192.0.2.1' }] }),
  clientIdQuotas: ({ client }) =>
    client.admin.alterClientQuotas({ clientId: 'batch' }, { produceBytesPerSecond: 10 ** 6 }),
};

/** Uses every feature. */
export async function writeOldData(site: Site): Promise<void> {
  const { admin } = site.client;
  await admin.alterDefaultConfigs({ retentionMs: RETENTION_MS });
  await create(site, 'plain');
  await fill(site, 'plain');
  await admin.deleteRecords('plain', 0, KEYS.length);
  const consumer = await site.client.consumer({ topic: 'plain', group: 'idle' });
  await consumer.close();
  await Promise.all(Object.values(WRITERS).map((write) => write(site)));
}

/**
 * Everything that clients can see of that data.
 * @param recorded - An earlier inventory. The features that its release lacked are left out.
 */
export async function inventoryOf({ client }: Site, recorded?: Inventory): Promise<Inventory> {
  const { admin } = client;
  const found: Inventory = {};
  for (const [topic, records] of Object.entries(await readAllTopics(client))) {
    assert.ok(records.length >= KEYS.length, `${topic} has only ${records.length} records`);
    found[`topic ${topic}`] = records.toSorted();
  }
  for (const group of await admin.listGroups())
    found[`group ${group}`] = (await admin.listGroupOffsets(group)).map(({ offset }) => offset);
  const readers: Readonly<Record<string, () => Promise<unknown>>> = {
    topicSettings: async () => {
      const { retentionMs, retentionBytes } = await admin.describeTopicConfigs('sized');
      return [retentionMs?.value, retentionBytes?.value];
    },
    accessControl: () => Promise.all([admin.listUsers(), admin.listAcls(), admin.listUserQuotas()]),
    queues: async () =>
      (await admin.describeQueue('workers')).partitions.map(({ startOffset }) => startOffset),
    failedRecords: () => admin.listFailed('workers'),
    mirrors: async () =>
      (await admin.listMirrors()).topics.map((each) => [each.topic, each.mirror.state]),
    clientIdQuotas: () => admin.listClientQuotas(),
  };
  for (const [feature, read] of Object.entries(readers))
    if (recorded === undefined || feature in recorded) found[feature] = await read();
  return JSON.parse(JSON.stringify(found)) as Inventory;
}

/** Returns a line for each record, in the order of partitions and offsets. */
export async function readTopic(client: Client, topic: string): Promise<string[]> {
  const records: ConsumedRecord[] = [];
  for await (const record of await client.consumer({ topic, until: 'latest' }))
    records.push(record);
  return records
    .sort((a, b) => a.partition - b.partition || a.offset - b.offset)
    .map(
      ({ partition, offset, timestampMs, key, value }) =>
        `${partition}/${offset} ${timestampMs} ${String(key)}=${String(value)}`,
    );
}

export async function readAllTopics(client: Client): Promise<Record<string, string[]>> {
  const found: Record<string, string[]> = {};
  for (const { name } of await client.admin.listTopics())
    found[name] = await readTopic(client, name);
  return found;
}
