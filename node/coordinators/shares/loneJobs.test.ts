/** What a job costs a worker that waits for it. */
import { expect, test } from '@jest/globals';
import { JobCluster } from '../../testing/jobCluster.ts';
import { LINGER_MS } from './shareWriter.ts';

const JOB_COUNT = 100;

test("a lone job's acceptance shares the next lock's write, and the last one is stored soon", async () => {
  const world = new JobCluster(1);
  await world.start();
  await world.pass(2000);
  const { send, work, status } = await world.jobs();
  let doneCount = 0;
  await work(() => (doneCount += 1));
  await world.pass(1500);
  const { lastApplied } = world.metadata;
  for (let count = 1; count <= JOB_COUNT; count += 1) {
    await send({ value: 'job' });
    await world.cluster.runUntil(() => doneCount === count, 1000);
  }
  await world.pass(2 * LINGER_MS);
  expect((await status()).backlog).toBe(0);
  expect(world.metadata.lastApplied - lastApplied).toBeLessThan(1.2 * JOB_COUNT);
  world.abortClients();
});
