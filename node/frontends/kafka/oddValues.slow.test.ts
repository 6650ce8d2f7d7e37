/** Requests that can be read, but have odd values: none of them may break a node. */
import { expect, test } from '@jest/globals';
import { SeededRandom, pick } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { effort } from '../../../base/testing/effort.ts';
import { testSeed } from '../../../base/testing/seeds.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { AnyKafkaApi } from '../../../protocol/kafka/api.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { SAMPLES, readSample } from '../../../protocol/kafka/testing/samples.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { SERVED } from './handlers.ts';

const TEXTS = ['t', 't', 'g', 'consumer', '', '$text', 'not valid', '-5', 'x'.repeat(30_000), null];
/** By the size of the field, which the numbers of the samples tell. */
const INT64 = [-(2 ** 63), -2, -1, 0, 1, 2 ** 53, 2 ** 62];
const INT32 = [-(2 ** 31), -1, 0, 1, 10_000, 2 ** 31 - 1];
const INT16 = [-(2 ** 15), -1, 0, 1, 2 ** 15 - 1];
const INT8 = [-128, -1, 0, 1, 2, 4, 127];

/** The same message with other values. */
function odd(random: Random, value: unknown): unknown {
  if (typeof value === 'number') {
    const kinds = [INT64, INT32, INT16, INT8];
    const kind = kinds[[2 ** 33, 2 ** 16, 2 ** 8, 0].findIndex((from) => value >= from)];
    return kind === undefined ? value : pick(random, kind);
  }
  if (typeof value === 'string') return value.startsWith('text') ? pick(random, TEXTS) : value;
  if (typeof value === 'boolean') return pick(random, [true, false]);
  if (Array.isArray(value)) return value.map((each) => odd(random, each));
  if (value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(Object.entries(value as object).map(([k, v]) => [k, odd(random, v)]));
}

test('requests with odd values are answered or rejected, and the nodes continue', async () => {
  const random = new SeededRandom(testSeed());
  const cluster = new SimCluster({ seed: 1, nodeCount: 2, config: { metadataVoters: 1 } });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  const address = (): string => clientAddressOf(pick(random, cluster.machines));
  const binary = new SimBinaryClient(clients.streams, address());
  const create = async (): Promise<unknown> =>
    await cluster.settled(
      binary.call(APIS.CreateTopic, { name: 't', partitions: 2, ifNotExists: true }),
    );
  const requests = SAMPLES.filter(({ direction, name, version }) => {
    const last = SERVED.get(KAFKA_APIS[name].key)?.versions[1] ?? -1;
    return direction === 'request' && version <= last;
  });
  const messages = requests.map((sample) => ({ ...sample, message: readSample(sample) }));
  let answeredCount = 0;
  for (let round = 0; round < effort(5, 50); round += 1) {
    await create();
    for (const { name, version, message } of messages) {
      const client = new SimKafkaClient(clients.streams, address());
      const request = odd(random, message) as object;
      client.call(KAFKA_APIS[name] as AnyKafkaApi, version, request).then(
        () => (answeredCount += 1),
        () => undefined,
      );
      await cluster.run(1);
    }
    await cluster.run(1000);
  }
  await create();
  expect(answeredCount).toBeGreaterThan(messages.length);
});
