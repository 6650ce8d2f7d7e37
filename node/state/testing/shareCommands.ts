/** Random commands of share groups, for commandGenerator.ts and commandArbitrary.ts. */
import * as fc from 'fast-check';
import { type Random, between, chance, pick } from '../../../base/system/random.ts';
import { logIndex, segmentId } from '../../../base/units.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import type { ShareCommand } from '../shares.ts';

type Maker = (source: { readonly random: Random; readonly state: IndexedMetadata }) => ShareCommand;

const group = 'workers';

const RETRY = { count: 1, state: 'Waiting', deliveryCount: 1, label: '', retryAtMs: 1 } as const;
const SCHEDULE = { mode: 'scheduled', countedTo: 9, watermarkMs: 1, watermarkOffset: 1 } as const;

export const SHARE_MAKERS: Record<ShareCommand['type'], [number, Maker]> = {
  StartShares: [
    1,
    ({ random, state }) => {
      const { name, topicId } = pick(random, [
        ...state.topics.values(),
        { name: 'none', topicId: 0 },
      ]);
      const resetsSince = chance(random, 0.3) ? state.lastApplied : null;
      const starts = [{ partition: between(random, 0, 1), offset: 3 }];
      return {
        type: 'StartShares',
        group,
        topic: { name, topicId },
        starts,
        resetsSince,
        defaults: [{ name: 'a', value: '1' }],
      };
    },
  ],
  UpdateShares: [
    1,
    ({ random, state }) => ({
      type: 'UpdateShares',
      updates: state.shares.all().map((each) => ({
        ...each,
        expectedAt: each.changedAt,
        nextOffset: each.nextOffset + 2,
        removed: each.pending
          .flat()
          .filter(() => chance(random, 0.5))
          .map(({ from }) => from),
        added: [
          {
            from: each.nextOffset,
            count: between(random, 0, 3),
            state: 'Locked',
            deliveryCount: 1,
            label: 'x',
            retryAtMs: 0,
          },
        ],
      })),
    }),
  ],
  UpdateSharesAndFailures: [
    1,
    ({ random, state }) => ({
      type: 'UpdateSharesAndFailures',
      updates: state.shares.all().map((each) => ({
        ...each,
        expectedAt: each.changedAt,
        removed: [],
        added: [],
        failedCount: 1,
        kept: [{ offset: between(random, 0, 2), deliveryCount: 1, failedAtMs: 1, reason: 'x' }],
        forgotten: [between(random, 0, 2)],
      })),
    }),
  ],
  UpdateSharesAndRanges: [
    1,
    ({ random, state }) => ({
      type: 'UpdateSharesAndRanges',
      updates: state.shares.all().map((each) => ({
        ...each,
        expectedAt: each.changedAt,
        removed: [],
        added: [],
        failedCount: 0,
        kept: [],
        forgotten: [],
        forgottenRanges: [{ from: between(random, 0, 2), count: 1 }],
      })),
    }),
  ],
  UpdateJobs: [
    1,
    ({ random, state }) => ({
      type: 'UpdateJobs',
      updates: state.shares.all().map((each) => ({
        ...each,
        expectedAt: each.changedAt,
        nextOffset: each.nextOffset + 1,
        removed: [],
        failedCount: 0,
        kept: [],
        forgotten: [],
        forgottenRanges: [],
        added: [{ ...RETRY, from: each.nextOffset, key: between(random, 0, 2), error: 'x' }],
        waiting: { ...SCHEDULE, count: between(random, 0, 2), fromOffset: each.nextOffset },
      })),
    }),
  ],
  UpdateJobsEarly: [
    1,
    ({ random, state }) => ({
      type: 'UpdateJobsEarly',
      updates: state.shares.all().map((each) => ({
        ...each,
        expectedAt: each.changedAt,
        nextOffset: each.nextOffset + 2,
        removed: [],
        failedCount: 0,
        kept: [],
        forgotten: [],
        forgottenRanges: [],
        added: [{ ...RETRY, from: each.nextOffset, count: 2 }],
        early: {
          segmentId: pick(random, [...state.segments.keys()]),
          endOffset: each.nextOffset + 2,
        },
      })),
    }),
  ],
  DeleteShares: [
    1,
    ({ random, state }) => ({
      type: 'DeleteShares',
      group,
      topic: pick(random, [...state.topics.keys(), 'none']),
      unchangedSince: state.lastApplied,
    }),
  ],
  AlterGroupConfigs: [
    1,
    ({ random, state }) => ({
      type: 'AlterGroupConfigs',
      group,
      changes: [{ name: pick(random, ['a', 'b']), value: pick(random, ['2', null]) }],
      unchangedSince: state.lastApplied,
    }),
  ],
};

const word = fc.string();
const small = fc.nat(0xffff);
const large = fc.maxSafeNat();
const index = large.map(logIndex);
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 3 });
const range = fc.record({
  from: large,
  count: small,
  state: fc.constantFrom('Waiting', 'Locked', 'InSession', 'Dead'),
  deliveryCount: small,
  label: word,
  retryAtMs: large,
});
const jobRange = fc
  .tuple(
    range,
    fc.record({ key: large, worker: word, sinceMs: large, error: word }, { requiredKeys: [] }),
  )
  .map(([fields, notes]) => ({ ...fields, ...notes }));
/** The fields of feature level 10. */
export const JOB_ARBITRARIES = {
  pending: few(jobRange),
  waiting: fc.record({
    mode: fc.constantFrom('ordered', 'scheduled'),
    count: large,
    fromOffset: large,
    countedTo: large,
    watermarkMs: large,
    watermarkOffset: large,
  }),
};
const update = {
  group: word,
  topic: word,
  partition: small,
  expectedAt: index,
  writeId: word,
  nextOffset: large,
  removed: few(large),
  added: few(range),
};
const failed = fc.record({ offset: large, deliveryCount: small, failedAtMs: large, reason: word });
const jobUpdate = {
  ...update,
  added: JOB_ARBITRARIES.pending,
  failedCount: small,
  kept: few(failed),
  forgotten: few(large),
  forgottenRanges: few(fc.record({ from: large, count: large })),
  waiting: JOB_ARBITRARIES.waiting,
};

export const SHARE_ARBITRARIES = {
  StartShares: fc.record({
    type: fc.constant('StartShares'),
    group: word,
    topic: fc.record({ name: word, topicId: large }),
    starts: few(fc.record({ partition: small, offset: large })),
    resetsSince: fc.option(index),
    defaults: few(fc.record({ name: word, value: word })),
  }),
  UpdateShares: fc.record({
    type: fc.constant('UpdateShares'),
    updates: few(fc.record(update)),
  }),
  UpdateSharesAndFailures: fc.record({
    type: fc.constant('UpdateSharesAndFailures'),
    updates: few(
      fc.record({ ...update, failedCount: small, kept: few(failed), forgotten: few(large) }),
    ),
  }),
  UpdateSharesAndRanges: fc.record({
    type: fc.constant('UpdateSharesAndRanges'),
    updates: few(
      fc.record({
        ...update,
        failedCount: small,
        kept: few(failed),
        forgotten: few(large),
        forgottenRanges: few(fc.record({ from: large, count: large })),
      }),
    ),
  }),
  UpdateJobs: fc.record({ type: fc.constant('UpdateJobs'), updates: few(fc.record(jobUpdate)) }),
  UpdateJobsEarly: fc.record({
    type: fc.constant('UpdateJobsEarly'),
    updates: few(
      fc.record({
        ...jobUpdate,
        early: fc.record({ segmentId: large.map(segmentId), endOffset: large }),
      }),
    ),
  }),
  DeleteShares: fc.record({
    type: fc.constant('DeleteShares'),
    group: word,
    topic: word,
    unchangedSince: index,
  }),
  AlterGroupConfigs: fc.record({
    type: fc.constant('AlterGroupConfigs'),
    group: word,
    changes: few(fc.record({ name: word, value: fc.option(word) })),
    unchangedSince: index,
  }),
};
