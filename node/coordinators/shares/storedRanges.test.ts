import { expect, test } from '@jest/globals';
import { FEATURES } from '../../../base/cluster/features.ts';
import { statusOf, suspicionOf, toStored } from './storedRanges.ts';

const RANGE = { from: 3, count: 1, deliveryCount: 2 };
const CLUSTER = { featureLevel: FEATURES.suspectJobs };

test.each([
  ['Waiting', '', 0, { type: 'Available' }, 'none'],
  ['Waiting', '', 7, { type: 'Backoff', untilMs: 7 }, 'none'],
  ['Waiting', 'abandoned', 7, { type: 'Backoff', untilMs: 7 }, 'abandoned'],
  ['Waiting', 'suspect', 0, { type: 'Available' }, 'suspect'],
  ['Waiting', 'new', 7, { type: 'New', sinceMs: 7 }, 'none'],
  ['Waiting', 'scheduled', 7, { type: 'Scheduled', atMs: 7 }, 'none'],
  ['Waiting', 'delayed', 7, { type: 'Delayed', startMs: 7 }, 'none'],
  ['Waiting', 'postponed', 7, { type: 'Postponed', untilMs: 7 }, 'none'],
  ['Waiting', 'interrupted', 7, { type: 'Interrupted', untilMs: 7 }, 'none'],
  ['Waiting', 'behind', 0, { type: 'Behind' }, 'none'],
  ['Waiting', 'parked', 0, { type: 'Parked' }, 'none'],
  ['Waiting', 'blocking', 0, { type: 'Blocking' }, 'none'],
  ['Locked', 'id', 7, { type: 'Locked', lockId: 'id', untilMs: 7 }, 'none'],
  ['Locked', 'id_alone', 7, { type: 'Locked', lockId: 'id_alone', untilMs: 7 }, 'suspect'],
  ['Locked', 'id!', 7, { type: 'Revoked', lockId: 'id', untilMs: 7, reason: '' }, 'none'],
  ['InSession', 'id', 7, { type: 'InSession', lockId: 'id', untilMs: 7 }, 'none'],
  ['Dead', 'rejected', 0, { type: 'Dead', cause: 'rejected', reason: '' }, 'none'],
  ['Dead', 'exhausted', 0, { type: 'Dead', cause: 'exhausted', reason: '' }, 'none'],
] as const)('%s %j with the time %d keeps its meaning', (...row) => {
  const [state, label, retryAtMs, status, suspicion] = row;
  const stored = { ...RANGE, state, label, retryAtMs };
  expect([statusOf(stored), suspicionOf(stored)]).toEqual([status, suspicion]);
  expect(toStored({ ...RANGE, status, suspicion, dueMs: 0 }, CLUSTER)).toEqual(stored);
});

test('the previous release finds a suspect under the label that it knows', () => {
  const range = {
    ...RANGE,
    status: { type: 'Available' },
    suspicion: 'suspect',
    dueMs: 0,
  } as const;
  expect(toStored(range, { featureLevel: CLUSTER.featureLevel - 1 }).label).toBe('abandoned');
});
