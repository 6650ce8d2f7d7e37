/** Queues: receiving and acknowledging records, and administration. */
import { assertDefined } from '../../../../base/assert.ts';
import { WalrusError } from '../../../../base/errors.ts';
import {
  FAILED_PAGE_COUNT,
  JOB_STATES,
  POSTPONE_MS_MAX,
  REASON_LENGTH_MAX,
  totalBacklogOf,
} from '../../../../protocol/client/queues.ts';
import { CONFIG_CHANGES } from '../../../../protocol/http/common.ts';
import {
  ACKNOWLEDGED,
  FAILED,
  FAILED_JOB,
  type HttpQueue,
  type HttpReceived,
  JOBS,
  JOB_KEY,
  LISTED,
  QUEUE,
  QUEUES,
  RECEIVED,
  RESOLVED,
} from '../../../../protocol/http/queues.ts';
import {
  checked,
  count,
  integer,
  list,
  object,
  oneOf,
  optional,
  string,
  type ValueOf,
} from '../../../../protocol/http/schema.ts';
import { splitBatches } from '../../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../../protocol/recordIterator.ts';
import type { Call } from '../call.ts';
import { GROUP_NAME, TOPIC_NAME } from '../names.ts';
import { recordOf } from '../records/data.ts';
import { route } from '../route.ts';

const RECORD_COUNT_MAX = 500;
const WAIT_MS_MAX = 30_000;
const PARTITION_MAX = 2 ** 31 - 1;
const LISTED_COUNT_MAX = 100;
/** Topic, partition, offset and lock id. */
const RECEIPT = /^([\w.-]{1,249}):(\d{1,9}):(\d{1,15}):([\w-]{1,64})$/;
const NAMED = { queue: GROUP_NAME };
const JOB_PLACE = { topic: TOPIC_NAME, partition: integer(0, PARTITION_MAX), offset: count };

const RECEIVE = object({
  topic: TOPIC_NAME,
  limit: optional(integer(1, RECORD_COUNT_MAX), 'The most records. Default: 1.'),
  waitMs: optional(integer(0, WAIT_MS_MAX), 'How long to wait for a record. Default: 0.'),
});

const ACKNOWLEDGE = object({
  receipts: list(
    checked((text) => (RECEIPT.test(text) ? null : 'it is no receipt')),
    RECORD_COUNT_MAX,
  ),
  outcome: optional(oneOf('accept', 'release', 'reject', 'renew', 'postpone'), 'Default: accept.'),
  reason: optional(string, 'For operators, and for the dead letter.'),
  delayMs: optional(integer(0, POSTPONE_MS_MAX), 'For postpone, which uses no attempt: the wait.'),
});

export const QUEUE_ROUTES = {
  receiveRecords: route({
    method: 'POST',
    path: '/queues/{queue}/receive',
    summary: 'Locks and returns records of a topic. The first call creates the queue.',
    movesRecords: true,
    params: NAMED,
    body: RECEIVE,
    response: RECEIVED,
    handle: (call, { queue }, body) => receive(call, queue, body),
  }),
  acknowledgeRecords: route({
    method: 'POST',
    path: '/queues/{queue}/acknowledge',
    summary: 'Accepts, releases, postpones or rejects records, or renews their locks.',
    movesRecords: true,
    params: NAMED,
    body: ACKNOWLEDGE,
    response: ACKNOWLEDGED,
    isPartial: ({ lost }) => lost.length > 0,
    handle: (call, { queue }, body) => acknowledge(call, queue, body),
  }),
  listQueues: route({
    method: 'GET',
    path: '/queues',
    summary: 'Lists queues by name, 100 at a time, with their backlog.',
    params: {
      search: optional(string, 'A part of the name, in any case.'),
      skip: optional(count, 'How many queues to leave out.'),
    },
    response: QUEUES,
    async handle({ services, principal }, { search = '', skip = 0 }) {
      const { groups } = await services.queueAdmin.list(principal);
      const names = groups.filter((name) => name.toLowerCase().includes(search.toLowerCase()));
      const queues = names.slice(skip, skip + LISTED_COUNT_MAX).map(async (name) => {
        const operations = services.access.operations(principal, 'group', name);
        const isAllowed = operations.includes('Describe');
        const partitions = isAllowed ? await services.queueAdmin.partitions(principal, name) : [];
        return {
          name,
          topics: [...new Set(partitions.map(({ topic }) => topic))],
          ...totalBacklogOf(partitions),
          ...(isAllowed
            ? { deadLetters: await services.deadLetters.count(principal, name) }
            : { backlog: null, ready: null }),
          ...(operations.includes('DescribeConfigs') &&
            modeIn(services.queueAdmin.configs(principal, name))),
        };
      });
      return { total: names.length, queues: await Promise.all(queues) };
    },
  }),
  describeQueue: route({
    method: 'GET',
    path: '/queues/{queue}',
    summary: 'Describes the backlog and the configs of a queue.',
    params: NAMED,
    response: QUEUE,
    async handle({ services, principal }, { queue }) {
      const found = await services.queueAdmin.describe(principal, queue);
      const deadLetters = await services.deadLetters.count(principal, queue);
      return { name: queue, ...totalBacklogOf(found.partitions), ...found, deadLetters };
    },
  }),
  listJobs: route({
    method: 'GET',
    path: '/queues/{queue}/jobs',
    summary: 'Lists up to 200 jobs: those that have run for the longest, or are due first.',
    params: { ...NAMED, state: optional(oneOf(...JOB_STATES), 'Default: running.'), key: JOB_KEY },
    response: JOBS,
    handle: ({ services, principal }, { queue, state = 'running', key }) =>
      services.queueAdmin.jobs(principal, { group: queue, state, key }),
  }),
  failJob: route({
    method: 'POST',
    path: '/queues/{queue}/fail',
    summary: 'Fails a job that runs, retries or is due, without further attempts.',
    params: NAMED,
    body: object({
      ...JOB_PLACE,
      reason: optional(string, 'For the list of failed records, or the dead letter.'),
    }),
    response: FAILED_JOB,
    handle: ({ services, principal }, { queue }, { reason = '', ...job }) =>
      services.queueAdmin.failJob(principal, { ...job, group: queue, reason }),
  }),
  listFailedRecords: route({
    method: 'GET',
    path: '/queues/{queue}/failed',
    summary: 'Lists failed records that have no dead letter: 1,000 at a time, the latest first.',
    params: { ...NAMED, skip: optional(count, 'How many records to leave out.'), key: JOB_KEY },
    response: FAILED,
    handle: ({ services, principal }, { queue, skip = 0, key }) =>
      services.queueAdmin.failed(principal, { group: queue, skip, key }),
  }),
  resolveFailedRecords: route({
    method: 'POST',
    path: '/queues/{queue}/failed',
    summary: 'Redrives or discards the failed records that have no dead letter.',
    params: NAMED,
    body: object({
      action: oneOf('redrive', 'discard'),
      listed: optional(LISTED, 'From their list. Records that have failed since then stay.'),
      key: JOB_KEY,
      jobs: optional(list(object(JOB_PLACE), FAILED_PAGE_COUNT), 'Only these.'),
    }),
    response: RESOLVED,
    isPartial: ({ left }) => left > 0,
    handle: ({ services, principal }, { queue }, { listed, ...choice }) =>
      services.queueAdmin.resolveFailed(principal, { ...choice, group: queue }, listed),
  }),
  alterQueue: route({
    method: 'PATCH',
    path: '/queues/{queue}',
    summary: 'Sets configs of a queue, which need not exist yet. null restores a default.',
    params: NAMED,
    body: object({ configs: CONFIG_CHANGES }),
    handle: async ({ services, principal }, { queue }, { configs }) => {
      await services.queueAdmin.configure(principal, {
        group: queue,
        changes: Object.entries(configs).map(([name, value]) => ({
          name,
          value: value?.toString() ?? null,
        })),
      });
    },
  }),
  deleteQueue: route({
    method: 'DELETE',
    path: '/queues/{queue}',
    summary: 'Deletes the progress and the configs of a queue.',
    params: NAMED,
    handle: ({ services, principal }, { queue }) => services.queueAdmin.delete(principal, queue),
  }),
};

function modeIn(configs: HttpQueue['configs']): { mode: string; isPaused: boolean } {
  const valueOf = (wanted: string): string =>
    configs.find(({ name }) => name === wanted)?.value ?? '';
  return {
    mode: valueOf('share.delivery.mode'),
    isPaused: valueOf('share.delivery.paused') === 'true',
  };
}

async function receive(
  call: Call,
  group: string,
  { topic, limit = 1, waitMs = 0 }: ValueOf<typeof RECEIVE>,
): Promise<HttpReceived> {
  const { services, principal, budget } = call;
  if (waitMs > 0) call.countAs('waiting');
  const reservation = budget.reservation();
  const request = { group, topic, maxRecords: limit, maxWaitMs: waitMs, mayCreate: true };
  const { lockId, lockDurationMs, deliveries } = await services.queues
    .receive(principal, { ...request, admit: (work) => call.read(topic, work) }, reservation)
    .finally(() => reservation.end());
  const records = [];
  for (const { partition, ranges, batches } of deliveries) {
    principal.quota.take('consumeBytesPerSecond', batches.length);
    for (const batch of splitBatches(batches)) {
      for (const each = new RecordIterator(batch); each.next();) {
        const deliveryCount =
          ranges.findLast(({ from }) => from <= each.offset)?.deliveryCount ?? 1;
        records.push({
          ...recordOf(each, partition),
          deliveryCount,
          receipt: [topic, partition, each.offset, lockId].join(':'),
        });
      }
    }
  }
  return records.length === 0 ? { records } : { records, lockDurationMs };
}

async function acknowledge(
  { services, principal }: Call,
  group: string,
  { receipts, outcome = 'accept', reason = '', delayMs }: ValueOf<typeof ACKNOWLEDGE>,
): Promise<ValueOf<typeof ACKNOWLEDGED>> {
  if ((outcome === 'postpone') !== (delayMs !== undefined))
    throw new WalrusError('MALFORMED', 'The outcome postpone needs delayMs, and no other takes it');
  const common = {
    count: 1,
    outcome,
    delayMs,
    reason: reason.slice(0, REASON_LENGTH_MAX).toWellFormed(),
  };
  const all = receipts.map((receipt) => {
    const [topic = '', partition, from, lockId = ''] = receipt.split(':');
    return { ...common, receipt, topic, partition: Number(partition), from: Number(from), lockId };
  });
  const lost = [
    ...Map.groupBy(all, ({ topic, partition }) => `${topic}/${partition}`).values(),
  ].map(async (acks) => {
    const { topic, partition } = assertDefined(acks[0], 'A partition has a receipt');
    const response = await services.queues.acknowledge(principal, {
      group,
      topic,
      partition,
      acks,
    });
    return response.lost.flatMap((at) => acks[at]?.receipt ?? []);
  });
  return { lost: (await Promise.all(lost)).flat() };
}
