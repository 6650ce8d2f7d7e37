import { expect, test } from '@jest/globals';
import { SEGMENT_ENTRIES_MAX } from '../../replication/segmentLeader.ts';
import { segmentAgeMaxMs, whyFull } from './rollReason.ts';

const CONFIG = { maxSegmentEntries: 1000, maxSegmentBytes: 5000 };

test.each([
  ['small', { entries: 999, sizeBytes: 4999 }, true, null],
  ['of many records', { entries: 1000, sizeBytes: 4999 }, true, 'entries'],
  ['large', { entries: 999, sizeBytes: 5000 }, true, 'bytes'],
  ['full, without room for the next', { entries: 1000, sizeBytes: 5000 }, false, null],
  ['at the end of its growth', { entries: SEGMENT_ENTRIES_MAX, sizeBytes: 1 }, false, 'entries'],
] as const)('whyFull() of a segment that is %s', (_, segment, hasCapacity, reason) => {
  expect(whyFull(segment, CONFIG, hasCapacity)).toBe(reason);
});

test.each([
  ['without settings', {}, 5000],
  ['that keeps records for less time', { retentionMs: 3000 }, 3000],
  ['that keeps records for longer', { retentionMs: 9000 }, 5000],
  ['with an age of its own', { retentionMs: 9000, segmentMs: 7000 }, 7000],
  ['with an age beyond its retention', { retentionMs: 3000, segmentMs: 7000 }, 3000],
] as const)('segmentAgeMaxMs() of a topic %s', (_, settings, ageMs) => {
  expect(segmentAgeMaxMs(settings, { maxSegmentAgeMs: 5000 })).toBe(ageMs);
});
