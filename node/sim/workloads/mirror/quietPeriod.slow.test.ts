/** `mirror promote` waits until the source's last record is two minutes old. */
import { expect, test } from '@jest/globals';
import { promoteTopics } from '../../../../mirror/promote.ts';
import { readLastRecordMs } from '../../../../mirror/promotion/lastRecord.ts';
import { SourceSilence } from '../../../../mirror/promotion/silence.ts';
import { ENTRY, Trial } from './trial.ts';

const MINUTE_MS = 60_000;

async function mirrored(ageMs: number) {
  const trial = new Trial();
  trial.cluster.scheduler.skipTo(11 * MINUTE_MS); // the simulated wall clock begins at 0
  await trial.start();
  const log = trial.sourceLog('a');
  const sides = trial.sides();
  const { clock } = sides.world;
  const write = (agoMs = 0) => log.append([{ ...ENTRY, timestampMs: clock.wallMs() - agoMs }]);
  write(ageMs);
  await trial.work(2000);
  async function promote(silenceMs?: number) {
    const silence = new SourceSilence(clock, {
      silenceMs,
      lastRecordMs: (topic, ends) => readLastRecordMs(sides.source, topic, ends),
    });
    const beganMs = clock.monotonicMs();
    const promoting = promoteTopics(sides, {
      topics: ['a'],
      acceptsLosses: () => false,
      allowsActiveGroups: false,
      silence,
      waitMs: 10_000,
      onSilenceWait: () => undefined,
    });
    const outcomes = await trial.cluster.settled(promoting, 5 * MINUTE_MS);
    const obstacles = outcomes.flatMap((each) => each.obstacles).join();
    // To the nearest half minute, because each attempt takes five seconds.
    return { obstacles, minutes: Math.round((clock.monotonicMs() - beganMs) / 30_000) / 2 };
  }
  return { trial, write, promote };
}

test.each([
  ['ten minutes old', 10 * MINUTE_MS, 0],
  ['a minute old', MINUTE_MS, 1],
  ['new', 0, 2],
  ['from the future', -60 * MINUTE_MS, 2],
])(
  'a promotion waits for the rest of two minutes if the last record is %s',
  async (_, ageMs, minutes) => {
    const { promote } = await mirrored(ageMs);
    expect(await promote()).toEqual({ obstacles: '', minutes });
  },
);

test('a producer that writes every 30 s is not left behind', async () => {
  const { trial, write, promote } = await mirrored(0);
  for (let ms = 30_000; ms < 10 * MINUTE_MS; ms += 30_000)
    trial.cluster.scheduler.schedule(ms, () => write());
  expect((await promote()).obstacles).toContain('120 seconds without writes');
  expect(trial.mirror('a')?.state).toBe('Mirroring');
});

test('a write that is observed counts, whatever its timestamp', async () => {
  const { trial, write, promote } = await mirrored(0);
  trial.cluster.scheduler.schedule(MINUTE_MS, () => write(60 * MINUTE_MS));
  expect((await promote()).obstacles).toContain('120 seconds without writes');
});

test('a shorter quiet period promotes at once', async () => {
  const { promote } = await mirrored(0);
  expect(await promote(5000)).toEqual({ obstacles: '', minutes: 0 });
});
