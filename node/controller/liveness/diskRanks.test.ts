import { expect, test } from '@jest/globals';
import { SILENT } from '../../../base/system/log.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { nodeId } from '../../../base/units.ts';
import { GRACE_MS_MAX } from '../../peers/starvation.ts';
import type { Metadata } from '../../state/types.ts';
import { DiskRanks } from './diskRanks.ts';
import { SLOW_AFTER_MS } from './slowDisks.ts';

test.each([
  ['Disk', 0, true],
  ['Paused', 0, false],
  [null, GRACE_MS_MAX - 1, true],
  [null, GRACE_MS_MAX, false],
])(
  'late syncs with the symptom %s and %d ms of grace mean a slow disk: %s',
  (symptom, graceMs, isSlow) => {
    const clock = new ManualClock();
    const health = {
      degraded: (id: number) => (id === 1 && symptom ? ({ symptom } as never) : null),
    };
    const facts = { of: (id: number) => ({ syncMs: id === 1 ? 500 : 1 }) as never };
    const starvation = { requestedMs: (id: number) => (id === 1 ? graceMs : 0) };
    const ranks = new DiskRanks({ clock, logger: SILENT, health, starvation }, facts);
    const metadata = { nodes: new Map([1, 2, 3].map((id) => [id, {}])) } as unknown as Metadata;
    for (const atMs of [0, SLOW_AFTER_MS]) clock.setTimer(atMs, () => ranks.pass(metadata));
    clock.run();
    expect(ranks.isSlow(nodeId(1))).toBe(isSlow);
  },
);
