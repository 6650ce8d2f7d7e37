/**
 * `walrus queue jobs`, `fail`, `pause` and `resume`. With `--json`: `{ total, jobs }`,
 * `{ group, topic, partition, offset, withinMs }` or `{ group, isPaused }`.
 */
import { quoted } from '../../base/text/quoting.ts';
import type { JobState } from '../../client/index.ts';
import { type CommandBody, argumentOf, textOf } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { placeOf } from './group.ts';
import { HINTS, KEY_FLAG, NAME, ON_QUEUE } from './queue.ts';

const JOB_STATES: readonly JobState[] = ['running', 'retrying', 'scheduled', 'waiting'];

export const queueJobs: CommandBody = {
  ...ON_QUEUE,
  flags: {
    state: {
      kind: 'text',
      value: 'STATE',
      description: 'Which jobs to list.',
      choices: JOB_STATES,
      default: 'running',
    },
    ...KEY_FLAG,
  },
  notes: [
    'It lists up to 200 jobs: those that have been running for the longest, or those that are due first. WORKER and ERROR are those of the running or the last attempt. A job is `waiting` for a worker, or for an earlier job of its key.',
  ],
  async run(context) {
    const state = JOB_STATES.find((each) => each === textOf(context, 'state')) ?? 'running';
    const { admin } = await context.client();
    const filter = { key: textOf(context, 'key') };
    const found = await admin.listJobs(argumentOf(context, 0), state, filter);
    const rows = found.jobs.map(({ topic, partition, offset, key, atMs, ...each }) => [
      `${topic}/${partition}`,
      String(offset),
      key === null ? '-' : quoted(key),
      String(each.deliveryCount),
      atMs === 0 ? '-' : new Date(atMs).toISOString(),
      ...[each.worker, each.error].map((text) => (text === '' ? '-' : quoted(text))),
    ]);
    const time = state === 'running' ? 'STARTED' : 'DUE';
    context.output.table(found, [
      ['PARTITION', 'OFFSET', 'KEY', 'ATTEMPTS', time, 'WORKER', 'ERROR'],
      ...rows,
    ]);
    if (found.isPartial === true) context.output.note('The search ended early: there may be more.');
    else if (found.total > rows.length)
      context.output.note(`These are the first of ${found.total}.`);
    return undefined;
  },
};

export const queueFail: CommandBody = {
  args: [
    NAME,
    { name: 'TOPIC/PARTITION', description: 'where the job is' },
    { name: 'OFFSET', description: 'its offset, as `queue jobs` lists it' },
  ],
  flags: {
    reason: {
      kind: 'text',
      value: 'TEXT',
      description: 'For the list of failed records, or the dead letter.',
    },
  },
  hints: HINTS,
  notes: [
    'The job must be running, retrying or due. Its worker loses the lock, and `walrus queue redrive` brings the job back.',
    'In an ordered queue, a running job fails only once its worker has stopped or its lock has expired, so that the next job of its key does not overlap with it.',
  ],
  async run(context) {
    const group = argumentOf(context, 0);
    const { topic, partition } = placeOf(argumentOf(context, 1));
    if (partition === undefined) throw new UsageError(`Name the partition, as in ${topic}/0`);
    const text = argumentOf(context, 2);
    if (!/^\d{1,15}$/.test(text)) throw new UsageError(`"${text}" is not an offset`);
    const job = { topic, partition, offset: Number(text) };
    const { admin } = await context.client();
    const { withinMs } = await admin.failJob(group, job, textOf(context, 'reason'));
    const name = `offset ${text} of ${topic}/${partition}`;
    context.output.result(
      { group, ...job, withinMs },
      withinMs === 0
        ? `failed ${name}`
        : `${name} fails once its worker has stopped, within ${Math.ceil(withinMs / 1000)} s; its key waits until then`,
    );
    return undefined;
  },
};

function pausing(isPaused: boolean, notes: readonly string[]): CommandBody {
  return {
    args: [NAME],
    flags: {},
    hints: HINTS,
    notes,
    async run(context) {
      const group = argumentOf(context, 0);
      const { admin } = await context.client();
      await (isPaused ? admin.pauseQueue(group) : admin.resumeQueue(group));
      const what = isPaused ? 'paused' : 'resumed';
      context.output.result({ group, isPaused }, `${what} queue ${quoted(group)}`);
      return undefined;
    },
  };
}

export const queuePause = pausing(true, [
  'Running jobs finish, producers continue, and retention still applies.',
]);
export const queueResume = pausing(false, []);
