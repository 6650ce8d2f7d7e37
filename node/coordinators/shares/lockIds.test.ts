import { expect, jest, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { QueueCluster } from '../../testing/queueCluster.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { orNull } from '../../../base/orNull.ts';
import { BootAdmission } from '../../start/bootAdmission.ts';

test('a start that is killed before it registers shares no lock id with the next one', async () => {
  const world = new QueueCluster(1);
  await world.start();
  const { name: topic } = await world.create({});
  await world.produce(topic, keyedBatch(['a', 'b', 'c'].map((value) => ({ key: 'k', value }))));
  const { leader } = await world.placeOf(topic);
  const machine = world.cluster.machines[leader]!;
  const request = { group: topic, topic, maxRecords: 1, maxWaitMs: 0, mayCreate: true };
  const take = () => world.wait(orNull(world.ask(APIS.Receive, request, leader)));
  const restartAndTake = async (): Promise<string[]> => {
    world.cluster.kill(machine);
    world.cluster.start(machine);
    await world.pass(4000);
    const { lockId = '', deliveries = [] } = (await take()) ?? {};
    return deliveries.map(() => lockId);
  };
  await take();
  const admission = jest.spyOn(BootAdmission.prototype, 'isAdmitted', 'get').mockReturnValue(false);
  const unregistered = await restartAndTake();
  admission.mockRestore();
  const registered = await restartAndTake();
  expect(registered).toHaveLength(1);
  expect(unregistered).not.toEqual(registered);
});
