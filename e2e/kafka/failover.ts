/** Real Kafka clients against three nodes, while the coordinator and leaders are killed. */
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { connect } from '../../client/index.ts';
import { Cluster } from '../launcher/cluster.ts';
import type { KafkaClient } from './groupClients.ts';
import { groupTrial } from './groupTrial.ts';
import type { GroupPlace } from './groupTrial.ts';
import type { Outcome, Run } from './outcome.ts';
import { tryPairs } from './pairs.ts';

const NODES = 3;

function say(line: string): void {
  process.stderr.write(`kafka: ${line}\n`);
}

async function tryGroup(client: KafkaClient, place: GroupPlace): Promise<Outcome> {
  const { name } = client;
  try {
    const { writtenCount, notes, pausesMs, problems } = await groupTrial(client, place);
    const pauses = pausesMs.map((each) => `${(each / 1000).toFixed(1)} s`).join(' and ');
    say([`${name}: ${writtenCount} records; resumed after ${pauses}`, ...notes].join('; '));
    return { name, problems };
  } catch (error) {
    return { name, problems: [messageOf(error)] };
  }
}

export async function runFailover(run: Run, clients: readonly KafkaClient[]): Promise<void> {
  const { directory } = run;
  const cluster = await Cluster.start({ nodesCount: NODES, directory });
  run.onEnd(() => cluster.end());
  const client = await connect({ addresses: cluster.addresses });
  run.onEnd(() => client.abort());
  const place = { cluster, client, logDir: path.join(directory, 'logs'), say };
  const problems = await tryPairs(clients, place).catch((error: unknown) => [messageOf(error)]);
  run.report({ name: 'all pairs', problems });
  for (const each of clients) run.report(await tryGroup(each, place));
  run.report({ name: 'nodes', problems: cluster.failures });
}
