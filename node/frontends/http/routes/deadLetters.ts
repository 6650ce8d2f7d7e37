/**
 * Lists, redrives and discards a queue's dead letters. It keeps its place in the same group as
 * `walrus queue redrive`, so neither repeats the other's work.
 */
import { redriveGroupOf } from '../../../../base/cluster/letterMarks.ts';
import { readLetterFailure } from '../../../../protocol/deadLetter.ts';
import { DEAD_LETTERS, JOB_KEY, RESOLVED_LETTERS } from '../../../../protocol/http/queues.ts';
import type { HttpDeadLetters, HttpResolvedLetters } from '../../../../protocol/http/queues.ts';
import {
  type ValueOf,
  count,
  invalid,
  list,
  object,
  oneOf,
  optional,
  string,
} from '../../../../protocol/http/schema.ts';
import { LetterRun } from '../../../../protocol/letterRun.ts';
import type { Call } from '../call.ts';
import { GROUP_NAME } from '../names.ts';
import { letterPorts } from '../records/letterPorts.ts';
import { LetterReader, findLetterTopic, headerOf, textOf } from '../records/letterReader.ts';
import type { HttpLetter } from '../records/letterReader.ts';
import { route } from '../route.ts';

/** A redrive may have to read each letter's record separately. */
const LETTER_COUNT_MAX = 200;
/** A list may be read in several pages, because a page also ends after some time or bytes. */
const PAGE_COUNT_MAX = 10;
const KEY_LENGTH_MAX = 200;

const RESOLUTION = object({
  action: optional(oneOf('redrive', 'discard'), 'Default: redrive.'),
  cursor: optional(string, 'From their list. Later letters stay.'),
  letters: optional(
    list(object({ letterPartition: count, letterOffset: count }), LETTER_COUNT_MAX),
    'In place of `cursor`: only these.',
  ),
});

export const DEAD_LETTER_ROUTES = {
  listDeadLetters: route({
    method: 'GET',
    path: '/queues/{queue}/dead-letters',
    summary: 'Lists the first 200 dead letters that no redrive or discard has handled.',
    movesRecords: true,
    params: { queue: GROUP_NAME, key: JOB_KEY },
    response: DEAD_LETTERS,
    handle: (call, { queue, key }) => listLetters(call, queue, key),
  }),
  redriveDeadLetters: route({
    method: 'POST',
    path: '/queues/{queue}/dead-letters',
    summary: 'Delivers the records of listed dead letters to the queue again, or discards them.',
    movesRecords: true,
    params: { queue: GROUP_NAME },
    body: RESOLUTION,
    response: RESOLVED_LETTERS,
    isPartial: ({ gone }) => gone !== undefined,
    // Letters count as handled only after their requeue, so a concurrent redrive would repeat it.
    handle: (call, { queue }, body) =>
      call.runExclusively(redriveGroupOf(queue), () => resolve(call, queue, body)),
  }),
};

async function listLetters(call: Call, queue: string, key?: string): Promise<HttpDeadLetters> {
  const source = await findLetterTopic(call, queue);
  const reader = new LetterReader(call, source);
  const search = key === undefined ? {} : ({ search: key, in: 'key' } as const);
  const letters: HttpLetter[] = [];
  for (let pages = 1; ; pages += 1) {
    const page = await reader.next({ ...search, limit: LETTER_COUNT_MAX - letters.length });
    letters.push(...page.letters.filter(({ record }) => key === undefined || record.key === key));
    const { cursor, remaining } = page;
    if (remaining > 0 && letters.length < LETTER_COUNT_MAX && pages < PAGE_COUNT_MAX) continue;
    const found = { topic: source.topic, letters: letters.map(listed), remaining };
    // A redrive up to the cursor would also take the letters of other keys.
    return key === undefined ? { ...found, cursor } : found;
  }
}

function listed(letter: HttpLetter): HttpDeadLetters['letters'][number] {
  const { topic, partition, offset, letterPartition, letterOffset, record } = letter;
  return {
    topic,
    partition,
    offset,
    letterPartition,
    letterOffset,
    ...readLetterFailure((name) => headerOf(record, name)),
    key: textOf(record.key)?.slice(0, KEY_LENGTH_MAX).toWellFormed() ?? null,
    failedAtMs: Math.max(0, record.timestampMs),
  };
}

async function resolve(
  call: Call,
  queue: string,
  { action = 'redrive', cursor, letters }: ValueOf<typeof RESOLUTION>,
): Promise<HttpResolvedLetters> {
  if ((cursor === undefined) === (letters === undefined))
    throw invalid('give either cursor or letters');
  const { services, principal } = call;
  const source = await findLetterTopic(call, queue);
  // Otherwise, a caller that cannot mark letters could still requeue them.
  services.deadLetters.checkMarker(principal, source);
  const consumed = await services.queueAdmin.partitions(principal, queue);
  const topics = new Set(consumed.map(({ topic }) => topic));
  const rules = { action, topics, isChosen: () => true };
  const run = new LetterRun(source, letterPorts(call, source), rules);
  const reader = new LetterReader(call, source);
  for (const { letterPartition, letterOffset } of letters ?? []) {
    const one = await reader.at(letterPartition, letterOffset);
    await run.round(one.letters, one.scanned);
  }
  for (let pages = 0; cursor !== undefined && pages < 2 * PAGE_COUNT_MAX; pages += 1) {
    const page = await reader.next({ before: cursor, limit: LETTER_COUNT_MAX });
    await run.round(page.letters, page.scanned);
    if (page.remaining === 0) break;
  }
  const { redriven, discarded, skipped, gone } = run.counts;
  return {
    redriven,
    ...(discarded > 0 && { discarded }),
    ...(skipped > 0 && { skipped }),
    ...(gone > 0 && { gone }),
  };
}
