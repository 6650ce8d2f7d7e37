/** The smoothing, the planner and its policy over a day of noisy, shifting and spiking traffic. */
import { expect, test } from '@jest/globals';
import { SeededRandom, between, pick } from '../../../base/system/random.ts';
import { testSeeds } from '../../../base/testing/seeds.ts';
import { ModelCluster } from '../testing/modelCluster.ts';
import { SAMPLE_INTERVAL_MS } from './loadPoll.ts';

const MINUTE_MS = 60_000;
const DAY_MINUTES = 24 * 60;
const SHIFT_MINUTES = 180;
/** The cluster gets its last third of nodes then. */
const GROWTH_MINUTE = 600;
const SETTLING_MINUTES = 3;
const PARTITIONS_PER_NODE = 6;

const cases = testSeeds(1).flatMap((seed) => [9, 48].map((count) => [count, seed]));

test.each(cases)(
  '%i nodes stay even for a day with few moves, seed %i',
  (nodeCount, seed) => {
    const random = new SeededRandom(seed);
    const model = new ModelCluster(
      3 * Math.floor((2 * nodeCount) / 9),
      PARTITIONS_PER_NODE * nodeCount,
    );
    const drawRate = (): number => pick(random, [2, 2, 5, 5, 10, 10, 20, 40, 100]);
    let rates = model.layouts.map(drawRate);
    let changedMinute = 0;
    let lateMoveCount = 0;
    const skews: number[] = [];
    for (let minute = 0; minute < DAY_MINUTES; minute += 1) {
      const isShift = minute % SHIFT_MINUTES === 0;
      if (isShift) rates = rates.map((rate) => (between(random, 0, 2) === 0 ? drawRate() : rate));
      if (minute === GROWTH_MINUTE) model.grow(nodeCount);
      if (isShift || minute === GROWTH_MINUTE) changedMinute = minute;
      const daylight = 0.1 + 1.9 * Math.sin((Math.PI * minute) / DAY_MINUTES) ** 2;
      const spiking = between(random, 0, rates.length - 1);
      const countBefore = model.moves.length;
      for (let ms = 0; ms < MINUTE_MS; ms += SAMPLE_INTERVAL_MS) {
        const noisy = rates.map((rate) => (rate * daylight * between(random, 80, 120)) / 100);
        model.run(SAMPLE_INTERVAL_MS, ms < 15_000 ? noisy.with(spiking, 1000) : noisy);
      }
      if (minute - changedMinute < SETTLING_MINUTES || daylight < 0.6) continue;
      skews.push(model.measureSkew(rates));
      lateMoveCount += model.moves.length - countBefore;
    }
    const meanSkew = skews.reduce((a, b) => a + b) / skews.length;
    expect(meanSkew).toBeLessThan(1.15);
    expect(Math.max(...skews)).toBeLessThan(1.25);
    expect(model.moves.length).toBeLessThan(8 * nodeCount);
    expect(lateMoveCount).toBeLessThan(nodeCount);
  },
  300_000,
);
