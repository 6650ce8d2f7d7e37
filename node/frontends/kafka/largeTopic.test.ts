/** Topics with more partitions than feature level 4 allows. */
import { expect, test } from '@jest/globals';
import { TOPIC_PARTITIONS_MAX } from '../../../base/cluster/limits.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { DEFAULT_DRIVER_SETTINGS } from '../../raft/driver/options.ts';
import { encodeCommand } from '../../state/codec/commandCodec.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

test('a topic can have 1,024 partitions and grow, and the largest fits into one command', async () => {
  const world = new ConfiguredCluster(1);
  await world.start();
  const { name, errorCode } = await world.create({}, { numPartitions: 1024 });
  const topics = [{ name, count: 1030, assignments: null }];
  await world.via()(KAFKA_APIS.CreatePartitions, 3, { topics });
  const { partitions, replication } = world.metadata.topics.get(name)!;
  expect([errorCode, partitions.length]).toEqual([K.NONE, 1030]);
  const tooLarge = await world.create({}, { numPartitions: TOPIC_PARTITIONS_MAX + 1 });
  expect(tooLarge.errorMessage).toContain('10000');

  const segment = world.metadata.segments.get(partitions[0]!.segments[0]!)!;
  const plan = { ...segment, ensemble: Array.from({ length: 5 }, () => segment.leader) };
  const plans = Array.from({ length: TOPIC_PARTITIONS_MAX }, () => plan);
  const command = encodeCommand({ type: 'CreateTopic', name, replication, plans, nowMs: 0 });
  expect(command.length).toBeLessThan(DEFAULT_DRIVER_SETTINGS.commandBytesMax);
});
