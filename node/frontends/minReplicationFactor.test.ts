import { expect, test } from '@jest/globals';
import { APIS } from '../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';

test('minReplicationFactor rejects lower factors, and accepts what it advises', async () => {
  const world = await new ConfiguredCluster(3, { limits: { minReplicationFactor: 3 } }).start();
  expect(await world.create({}, { replicationFactor: 1 })).toMatchObject({
    errorCode: KAFKA_ERROR.INVALID_REPLICATION_FACTOR,
    errorMessage: expect.stringContaining('minReplicationFactor is 3'),
  });
  for (const replicationFactor of [3, -1]) {
    const { name, errorCode } = await world.create({}, { replicationFactor });
    expect(errorCode).toBe(0);
    const request = { name, changes: {}, partitions: undefined, replicationFactor: 1 };
    await expect(world.wait(world.binary().call(APIS.AlterTopic, request))).rejects.toThrow(
      'minReplicationFactor is 3',
    );
  }
});
