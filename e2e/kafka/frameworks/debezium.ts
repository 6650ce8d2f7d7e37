/** Distributed Connect with Debezium: a compacted topic follows a table of PostgreSQL. */
import fs from 'node:fs';
import path from 'node:path';
import { startPostgres } from './postgres.ts';
import { workerConfigs } from './quickStarts.ts';
import { eventually, tableOf } from './site.ts';
import type { Site, Trial } from './site.ts';

const TOPIC = 'shop.public.stock';
const ROWS = 200;
const UPDATES = 5;
const WORKER = {
  'group.id': 'connect',
  'config.storage.topic': 'connect-configs',
  'offset.storage.topic': 'connect-offsets',
  'status.storage.topic': 'connect-status',
  'key.converter.schemas.enable': false,
  'value.converter.schemas.enable': false,
};
const CONNECTOR = {
  'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
  'plugin.name': 'pgoutput',
  'database.hostname': '127.0.0.1',
  'database.user': 'postgres',
  'database.dbname': 'postgres',
  'topic.prefix': 'shop',
  'topic.creation.default.partitions': 2,
  'topic.creation.default.replication.factor': -1,
  'topic.creation.default.cleanup.policy': 'compact',
};

interface Change {
  readonly after: { readonly id: number; readonly amount: number };
}

/** Inserts what is missing, updates every row several times, and deletes some. */
function changes(round: number): string {
  return `INSERT INTO stock SELECT generate_series(1, ${ROWS}), 0 ON CONFLICT DO NOTHING;
    ${'UPDATE stock SET amount = amount + id;'.repeat(UPDATES)}
    DELETE FROM stock WHERE id % 7 = ${round};`;
}

async function run(site: Site): Promise<string> {
  const servers = await site.startCluster();
  const postgres = await startPostgres(site);
  await postgres.sql(`CREATE TABLE stock (id int PRIMARY KEY, amount int); ${changes(0)}`);
  const plugins = site.file('plugins');
  fs.cpSync(path.join(site.folder('debezium'), 'lib'), `${plugins}/debezium`, { recursive: true });
  const configs = { ...(await workerConfigs(servers)), ...WORKER, 'plugin.path': plugins };
  const start = ['connect.cli.ConnectDistributed', site.properties('worker', configs)] as const;
  const worker = site.startJava(...start);
  const body = JSON.stringify({ ...CONNECTOR, 'database.port': postgres.port });
  const put = { method: 'PUT', headers: { 'content-type': 'application/json' }, body };
  const create = async (): Promise<string> => {
    const response = await fetch(`${configs.listeners}/connectors/stock/config`, put);
    return response.ok ? 'created' : await response.text();
  };
  await eventually('the connector', create, 'created');

  const rows = async (): Promise<string[]> =>
    Object.values(tableOf(await site.read(servers, TOPIC)))
      .map((value) => (JSON.parse(value) as Change).after)
      .map(({ id, amount }) => `${id}\t${amount}`)
      .sort();
  const follows = async (): Promise<void> => {
    const table = await postgres.sql('SELECT id, amount FROM stock');
    await eventually('the topic equals the table', rows, table.sort());
  };
  await follows();
  await postgres.sql(changes(1));
  await site.withoutNode(async () => {
    await postgres.sql(changes(2));
    await follows();
  });
  // The next worker finds the connector and its position in Connect's own compacted topics.
  await worker.stop();
  await postgres.sql(changes(3));
  site.startJava(...start);
  await follows();
  const updatesCount = 3 * UPDATES * ROWS;
  const kept = async (): Promise<number> => (await site.read(servers, TOPIC)).length;
  await eventually('the topic is compacted', async () => (await kept()) < updatesCount / 2, true);
  await follows();
  return `${await kept()} records are left of more than ${updatesCount} changes`;
}

export const DEBEZIUM: Trial = { name: 'debezium', run };
