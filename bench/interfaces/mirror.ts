/** Mirroring a topic into another cluster, beside a loop that consumes and produces. */
import process from 'node:process';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { kill, startProgram } from '../processes.ts';
import { PARTITION_COUNT, countStored, fillTopic } from './feature.ts';
import type { Feature, Run, Way } from './feature.ts';
import { WALRUS } from './rig.ts';

const WAIT_MS_MAX = 60_000;

interface Destination {
  readonly client: Client;
  /** The flags of `walrus mirror` that name both sides and the topic. */
  readonly flags: string;
}

/** A way that copies a new topic to the second cluster. */
function copying(copy: (run: Run, destination: Destination) => Promise<unknown>): Way {
  return async (given) => {
    const run = { ...given, topic: given.name };
    await fillTopic(run);
    const cluster = await run.rig.secondCluster();
    await using client = await connect({ addresses: cluster.addresses, tls: cluster.tls });
    const flags = [
      `--from ${run.rig.cluster.bootstrapServers} --from-config ${run.rig.writeKafkaConfig()}`,
      `--addr ${cluster.bootstrapServers} --topics ${run.topic}`,
      ...(cluster.caFile === undefined ? [] : [`--tls-ca-file ${cluster.caFile}`]),
    ].join(' ');
    await copy(run, { client, flags });
    return await countStored(client, run.topic);
  };
}

async function mirror({ topic, count }: Run, { client, flags }: Destination): Promise<void> {
  const command = [process.execPath, WALRUS, 'mirror', 'run', ...flags.split(' ')];
  const worker = startProgram(command, ['ignore', 'ignore', 'inherit']);
  const isCopied = async (): Promise<boolean> =>
    (await client.admin.listTopics()).some(({ name }) => name === topic) &&
    (await countStored(client, topic)) === count;
  await waitFor('the topic is mirrored', WAIT_MS_MAX, isCopied).finally(() => kill(worker));
}

export const MIRROR: Feature = {
  name: 'mirror',
  unit: 'record',
  count: 10_000,
  ways: {
    'library, a consumer and a producer': copying(({ rig, topic, time }, { client }) =>
      time(async () => {
        await client.admin.createTopic({ name: topic, partitions: PARTITION_COUNT });
        await using consumer = await rig.client.consumer({ topic, until: 'latest' });
        await using producer = await client.producer({ topic });
        for await (const record of consumer) await producer.send(record);
      }),
    ),
    'CLI, `run`': copying((run, destination) => run.time(() => mirror(run, destination))),
    'CLI, `verify`': copying(async (run, destination) => {
      await mirror(run, destination);
      await run.time(() => run.rig.cli(`mirror verify ${destination.flags} --exclude-groups *`));
    }),
  },
};
