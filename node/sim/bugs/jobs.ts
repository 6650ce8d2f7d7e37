/** Planted bugs of ordered and scheduled queues. */
import type { PlantedBug } from './types.ts';

const SHARES = 'node/coordinators/shares';
const QUEUE_PARTS = 'node/state/mirrors/queueParts.ts';

export const JOB_BUGS: readonly PlantedBug[] = [
  {
    name: 'FailoverForgetsHeads',
    rule: 'Q7',
    what: 'a new leader starts the next job of a key whose head still runs',
    foundBy: ['KeyOrder'],
    focus: 'troubledOrder',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/keyOrder.ts`,
        find: "else if (status.type !== 'Behind') lane.headCount += 1;",
        replace: "else if (status.type !== 'Behind') return;",
      },
      {
        file: `${SHARES}/keyOrder.ts`,
        find: '#endHead(key: number): void {',
        replace: '#endHead(key: number): void { if (!this.#lanes.get(key)?.headCount) return;',
      },
    ],
  },
  {
    name: 'FailoverSkipsLine',
    rule: 'Q7',
    what: 'a new leader does not look for the jobs behind a marker',
    foundBy: ['JobsFinish', 'KeyOrder'],
    focus: 'troubledOrder',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/keyOrder.ts`,
        find: 'if (lane !== undefined) this.#recover(lane, record.offset);',
        replace: '',
      },
    ],
  },
  {
    name: 'FailedJobFreesKey',
    rule: 'Q7',
    what: 'a key continues although its failed job is kept for a redrive',
    foundBy: ['KeyOrder', 'JobsFinish'],
    focus: 'troubledOrder',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/failureHandler.ts`,
        find: "isKept && mode === 'ordered'",
        replace: 'false',
      },
    ],
  },
  {
    name: 'RedriveFreesKey',
    rule: 'Q7',
    what: "a key's next job overtakes its redriven one",
    foundBy: ['KeyOrder', 'JobsFinish'],
    focus: 'troubledOrder',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/jobActions.ts`,
        find: 'window.put({ ...undelivered(offset), key: pending.key });',
        replace: 'window.edit(offset, offset + 1, () => null); window.put(undelivered(offset));',
      },
    ],
  },
  {
    name: 'FrozenWorkerFreesOrderedJob',
    rule: 'Q7',
    what: 'a worker whose lock has expired releases the job that another one runs',
    foundBy: ['KeyOrder'],
    focus: 'troubledOrder',
    seeds: 20,
    changes: [
      { file: `${SHARES}/outcomes.ts`, find: ' || range.status.lockId !== lockId)', replace: ')' },
    ],
  },
  {
    name: 'FrozenWorkerFreesScheduledJob',
    rule: 'Q8',
    what: 'a worker whose lock has expired releases the job that another one runs',
    foundBy: ['KeyOrder'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      { file: `${SHARES}/outcomes.ts`, find: ' || range.status.lockId !== lockId)', replace: ')' },
    ],
  },
  {
    name: 'RedriveRunsCancelledJob',
    rule: 'Q8',
    what: 'a redrive does not look for what has replaced a failed job',
    foundBy: ['StaysCancelled'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/schedule.ts`,
        find: 'visit: (records) => this.#replaceAll(records),',
        replace: 'visit: () => undefined,',
      },
    ],
  },
  {
    name: 'TimedJobsOverlap',
    rule: 'Q8',
    what: 'a job starts while the one that it has replaced still runs',
    foundBy: ['KeyOrder'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/replaceableJobs.ts`,
        find: 'if (earlier === undefined) return false;',
        replace: 'if (earlier?.has(range.from) !== true) return false;',
      },
    ],
  },
  {
    name: 'UntimedRecordCancels',
    rule: 'Q8',
    what: 'a record without a time replaces a job',
    foundBy: ['JobsFinish'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/replacement.ts`,
        find: 'record.offset < untimedReplaceTo',
        replace: 'true',
      },
    ],
  },
  {
    name: 'ScheduledJobRunsEarly',
    rule: 'Q8',
    what: 'a job that arrives just above the watermark is due at once',
    foundBy: ['NeverEarly'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/schedule.ts`,
        find: 'atMs > watermark.atMs ||',
        replace: 'atMs > watermark.atMs + 1500 ||',
      },
      {
        file: `${SHARES}/schedule.ts`,
        find: "assert(this.#isAboveWatermark(atMs, offset), 'The watermark only rises');",
        replace: '',
      },
      {
        file: `${SHARES}/selection.ts`,
        find: 'if (this.#isEarly(range)) continue;',
        replace: '',
      },
      {
        file: `${SHARES}/schedule.ts`,
        find: 'atMs <= wallMs ? -Infinity : nowMs + atMs - wallMs',
        replace: 'Math.min(nowMs, wallMs)',
      },
      {
        file: `${SHARES}/schedule.ts`,
        find: 'status.atMs <= this.#follower.confirmedMs',
        replace: 'true',
      },
    ],
  },
  {
    name: 'FailoverMissesCancellations',
    rule: 'Q8',
    what: 'a new leader ignores the cancellations that its predecessor has read',
    foundBy: ['StaysCancelled'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/schedule.ts`,
        find: 'if (key !== null) this.#replace',
        replace:
          'if (key !== null && (record.hasValue || record.offset >= this.#inherited.to)) this.#replace',
      },
    ],
  },
  {
    name: 'DueBeforeLogIsRead',
    rule: 'Q8',
    what: 'a job is due although the log has not been read to its end',
    foundBy: ['StaysCancelled'],
    focus: 'troubledSchedule',
    seeds: 60,
    changes: [
      {
        file: `${SHARES}/logFollower.ts`,
        find: 'offset: end.highWatermark',
        replace: 'offset: this.#nextOffset',
      },
    ],
  },
  {
    name: 'WatermarkNotStored',
    rule: 'Q8',
    what: 'a new leader takes finished jobs for waiting ones',
    foundBy: ['StaysAcknowledged'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [{ file: `${SHARES}/schedule.ts`, find: 'waiting?.watermarkMs ?? 0', replace: '0' }],
  },
  {
    name: 'FailoverDropsSchedule',
    rule: 'Q8',
    what: 'a new leader reads the log only from its next offset',
    foundBy: ['JobsFinish'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/schedule.ts`,
        find: 'waiting?.fromOffset ?? Infinity',
        replace: 'Infinity',
      },
    ],
  },
  {
    name: 'RetentionDeletesWaitingJobs',
    rule: 'Q9',
    what: 'retention does not wait for scheduled jobs',
    foundBy: ['JobsFinish'],
    focus: 'troubledSchedule',
    seeds: 20,
    changes: [
      {
        file: 'node/state/queueHolds.ts',
        find: "holdsOf(metadata, queue) === 'all'",
        replace: 'false',
      },
    ],
  },
  {
    name: 'PromotionRepeatsOrderedJobs',
    rule: 'M8',
    what: 'a promoted queue continues at its start offset',
    foundBy: ['StaysAcknowledged', 'KeyOrder'],
    focus: 'promotedOrder',
    seeds: 10,
    changes: [{ file: QUEUE_PARTS, find: 'at === length - 1 && last', replace: 'false' }],
  },
  {
    name: 'PromotionForgetsWatermark',
    rule: 'M8',
    what: 'a promoted queue takes finished jobs for waiting ones',
    foundBy: ['StaysAcknowledged'],
    focus: 'promotedSchedule',
    seeds: 10,
    changes: [
      {
        file: QUEUE_PARTS,
        find: 'pending, waiting, untimedReplaceTo };',
        replace: 'pending, waiting: waiting && { ...waiting, watermarkMs: 0 }, untimedReplaceTo };',
      },
    ],
  },
  {
    name: 'PromotionForgetsFailedJobs',
    rule: 'M8',
    what: 'a promoted queue has nothing to redrive',
    foundBy: ['JobsFinish'],
    focus: 'promotedSchedule',
    seeds: 20,
    changes: [
      { file: 'node/state/mirrors/importQueue.ts', find: 'failedCount === 0', replace: 'true' },
    ],
  },
];
