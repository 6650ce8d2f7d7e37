/**
 * MirrorMaker 2 moves topics and groups from a real Kafka, configured by docs/kafka-migration.md.
 */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { freePorts } from '../../../base/testing/ports.ts';
import { outputOf } from '../clientProcess.ts';
import { startKafka } from '../servers.ts';
import { Wire } from '../wire.ts';
import { eventually, expectEqual, tableOf } from './site.ts';
import type { Site, Trial } from './site.ts';

const GUIDE = path.resolve(import.meta.dirname, '../../../docs/kafka-migration.md');
const ROUND_RECORDS = 1000;
/** Are deleted from each partition at the source, so that offsets differ between the clusters. */
const DELETED_RECORDS = 100;

function round(number: number): string[] {
  return Array.from(
    { length: ROUND_RECORDS },
    (_, index) => `key${index % 90}\t${number}-${index}`,
  );
}

async function configure(site: Site, kafka: string, walrus: string): Promise<string> {
  const guide = /```properties\n([^`]*)```/.exec(fs.readFileSync(GUIDE, 'utf8'))?.[1];
  const [port = 0] = await freePorts(1);
  const file = site.properties('mirror', {
    'kafka.bootstrap.servers': kafka,
    'walrus.bootstrap.servers': walrus,
    listeners: `http://127.0.0.1:${port}`,
    'plugin.discovery': 'service_load',
    // The source has one broker.
    'offset-syncs.topic.replication.factor': 1,
  });
  // Of two lines with the same key, the later one counts.
  const own = fs.readFileSync(file, 'utf8');
  fs.writeFileSync(file, `${assertDefined(guide, 'The guide has a configuration')}${own}`);
  return file;
}

async function fillSource(site: Site, kafka: string): Promise<void> {
  const wire = new Wire();
  const configs = [{ name: 'cleanup.policy', value: 'compact' }];
  const topics = [
    { name: 'orders', numPartitions: 2, replicationFactor: 1 },
    { name: 'prices', numPartitions: 1, replicationFactor: 1, configs },
  ];
  await wire.send(kafka, 'CreateTopics', 4, { topics });
  for (const { name } of topics) await site.write(kafka, name, round(0));
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, offset: DELETED_RECORDS }));
  await wire.send(kafka, 'DeleteRecords', 1, { topics: [{ name: 'orders', partitions }] });
  wire.close();
}

async function run(site: Site): Promise<string> {
  const walrus = await site.startCluster();
  const [broker] = await startKafka(site.directory, site.run.installed.java);
  const kafka = assertDefined(broker, 'There is a broker').address;
  await fillSource(site, kafka);
  const start = ['connect.mirror.MirrorMaker', await configure(site, kafka, walrus)] as const;
  site.startJava(...start);
  const partitions = (servers: string): Promise<unknown> =>
    Promise.all(['0', '1'].map((index) => site.read(servers, 'orders', '-p', index)));
  const copies = async (): Promise<void> =>
    eventually('the copy of orders', () => partitions(walrus), await partitions(kafka));
  const consume = (servers: string): Promise<string[]> => {
    const member = ['-G', 'billing', '-X', 'auto.offset.reset=earliest', '-e', '-q', 'orders'];
    return outputOf(['kcat', '-b', servers, ...member], site.file('kcat.log'));
  };
  await copies();
  await site.write(kafka, 'orders', round(1));
  await site.withoutNode(async () => {
    await site.write(kafka, 'orders', round(2));
    await copies();
  });
  const prices = async (servers: string): Promise<unknown> =>
    tableOf(await site.read(servers, 'prices'));
  await eventually('the copy of prices', () => prices(walrus), await prices(kafka));
  const describe = `--bootstrap-server ${walrus} --describe --topic prices`;
  const [summary = ''] = await site.tool('TopicCommand', describe);
  expectEqual(`prices is compacted: ${summary}`, summary.includes('cleanup.policy=compact'), true);

  // The group catches up on Kafka, and continues on Walrus with exactly the records that follow.
  const { length } = await consume(kafka);
  const lags = async (): Promise<boolean[]> => {
    const group = `--bootstrap-server ${walrus} --describe --group billing`;
    const rows = await site.tool('consumer.group.ConsumerGroupCommand', group);
    return rows
      .filter((row) => row.includes('orders'))
      .map((row) => Number(row.split(/ +/)[5]) <= 1);
  };
  await eventually('the group has caught up on Walrus', lags, [true, true]);
  await site.write(walrus, 'orders', round(3));
  const expected = round(3).map((line) => line.split('\t')[1]);
  expectEqual('what the group reads on Walrus', (await consume(walrus)).sort(), expected.sort());
  return `${length} records copied once, and a group continued at its translated offsets`;
}

export const MIRROR_MAKER: Trial = { name: 'mirror-maker', run };
