/** An autoscaler changes `spec.replicas` at any moment, and knows nothing of free hosts. */
import { expect, test } from '@jest/globals';
import { SeededRandom, between, pick } from '../../base/system/random.ts';
import { effort } from '../../base/testing/effort.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { ModelPlatform } from './modelPlatform.ts';
import { NAME } from './poolTrial.ts';

const SPARE_HOSTS = 2;
const CHANGE_COUNT = 12;

test.each(testSeeds(effort(2, 20)))(
  'a replica count that flaps beyond the free hosts never costs a replica: seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const platform = await ModelPlatform.start();
    const { trial } = platform;
    const { world, nodes, records } = trial;
    for (let count = 0; count < SPARE_HOSTS; count += 1) platform.addHost();

    async function scaleTo(replicas: number, seconds: number): Promise<void> {
      world.apply(NAME, { replicas });
      for (let second = 0; second < seconds; second += 1) {
        await trial.run(1000);
        const serving = [...nodes.disks].filter(([ordinal]) => nodes.isUp(ordinal));
        const fewest = records.fewestOn(serving.map(([, { diskId }]) => diskId));
        expect(fewest).toBeGreaterThanOrEqual(3);
      }
    }

    await scaleTo(8, 120);
    expect(nodes.members).toHaveLength(3 + SPARE_HOSTS);
    for (let count = 0; count < CHANGE_COUNT; count += 1)
      await scaleTo(between(random, 3, 8), pick(random, [1, 3, 10, 60]));
    await scaleTo(3, 60);
    await trial.healed(0);
    expect([nodes.members, nodes.leaving.size]).toEqual([[1, 2, 3], 0]);
  },
  300_000,
);
