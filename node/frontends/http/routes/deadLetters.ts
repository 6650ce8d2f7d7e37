/**
 * Lists and redrives a queue's dead letters, a page at a time. It keeps its place in the same group
 * as `walrus queue redrive`, so neither repeats the other's work.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../../base/errors.ts';
import { quoted } from '../../../../base/text/quoting.ts';
import { offset as asOffset } from '../../../../base/units.ts';
import {
  DEAD_LETTER_HEADER,
  type LetterPlace,
  hasCopy,
  readLetterPlace,
  redriveGroupOf,
} from '../../../../protocol/deadLetter.ts';
import { DEAD_LETTERS } from '../../../../protocol/http/queues.ts';
import type { HttpRecord, Page } from '../../../../protocol/http/records.ts';
import { about, count, object, string } from '../../../../protocol/http/schema.ts';
import type { Call } from '../call.ts';
import { GROUP_NAME } from '../names.ts';
import { formatCursor, parseCursor } from '../records/cursor.ts';
import { TopicReader } from '../records/topicReader.ts';
import { route } from '../route.ts';

/** A redrive may have to read each letter's record separately. */
const LETTER_COUNT_MAX = 200;
/** Letters whose records are within so many offsets share a read. */
const SHARED_READ_COUNT_MAX = 500;
/** A listed page may be read in several, because a page also ends after some time. */
const PAGE_COUNT_MAX = 10;

interface Letter extends LetterPlace {
  readonly record: HttpRecord;
}

interface Unhandled {
  readonly topic: string;
  readonly letters: readonly Letter[];
  readonly page: Page;
}

export const DEAD_LETTER_ROUTES = {
  listDeadLetters: route({
    method: 'GET',
    path: '/queues/{queue}/dead-letters',
    summary: 'Lists the first 200 dead letters that no redrive has handled.',
    movesRecords: true,
    params: { queue: GROUP_NAME },
    response: DEAD_LETTERS,
    async handle(call, { queue }) {
      const { topic, letters, page } = await readUnhandled(call, queue);
      const listed = letters.map(({ record, ...place }) => ({
        ...place,
        deliveryCount: Number(
          /^\d{1,9}$/.exec(headerOf(record, DEAD_LETTER_HEADER.deliveryCount))?.[0] ?? 0,
        ),
        failedAtMs: Math.max(0, record.timestampMs),
        reason: headerOf(record, DEAD_LETTER_HEADER.message),
      }));
      return { topic, letters: listed, cursor: page.cursor, remaining: page.remaining };
    },
  }),
  redriveDeadLetters: route({
    method: 'POST',
    path: '/queues/{queue}/dead-letters',
    summary: 'Delivers the records of listed dead letters to the queue again.',
    movesRecords: true,
    params: { queue: GROUP_NAME },
    body: object({ cursor: about(string, 'From their list. Later letters stay.') }),
    response: object({ redriven: count }),
    // Letters count as handled only after their requeue, so a concurrent redrive would repeat it.
    handle: (call, { queue }, { cursor }) =>
      call.runExclusively(redriveGroupOf(queue), () => redriveListed(call, queue, cursor)),
  }),
};

async function redriveListed(
  call: Call,
  queue: string,
  cursor: string,
): Promise<{ redriven: number }> {
  let redriven = 0;
  for (let pages = 0; pages < PAGE_COUNT_MAX; pages += 1) {
    const unhandled = await readUnhandled(call, queue, cursor);
    await redrive(call, queue, unhandled);
    redriven += unhandled.letters.length;
    if (unhandled.page.remaining === 0) break;
  }
  return { redriven };
}

function headerOf({ headers }: HttpRecord, name: string): string {
  const value = headers.findLast(({ key }) => key === name)?.value ?? '';
  // A reason may have a colour code, which makes it binary data to the API.
  return typeof value === 'string' ? value : Buffer.from(value.base64, 'base64').toString();
}

async function readUnhandled(call: Call, queue: string, before?: string): Promise<Unhandled> {
  const { services, principal } = call;
  await services.node.catchUp();
  const topic =
    services.queueAdmin
      .configs(principal, queue)
      .find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value ?? '';
  if (topic === '')
    throw new WalrusError('INVALID_CONFIG', `Queue ${quoted(queue)} has no dead-letter topic`);
  const { topicId, partitions } = await services.fetch.topic(principal, topic);
  const { offsets: handled } = await services.groups.offsets(principal, {
    group: redriveGroupOf(queue),
    partitions: partitions.map((_, partition) => ({ topic, partition })),
  });
  const offsets = partitions.map(({ logStartOffset }) => Number(logStartOffset));
  for (const { partition, offset = 0 } of handled)
    offsets[partition] = Math.max(offsets[partition] ?? 0, offset);
  const reader = await TopicReader.open(call, {
    topic,
    cursor: formatCursor({ topicId, partition: undefined, turn: 0, offsets }),
    before,
    limit: LETTER_COUNT_MAX,
    // Several queues may share the topic.
    search: queue,
    in: 'headers',
  });
  const page = await reader.next(0);
  const letters = page.records.flatMap((record) => {
    const place = readLetterPlace((name) => headerOf(record, name), queue);
    return place === null ? [] : { ...place, record };
  });
  return { topic, letters, page };
}

/** After an interruption, the same letters are redriven again. */
async function redrive(call: Call, group: string, unhandled: Unhandled): Promise<void> {
  const { services, principal } = call;
  const { topic, letters, page } = unhandled;
  const consumed = new Set(
    (await services.queueAdmin.partitions(principal, group)).map((each) => each.topic),
  );
  const sorted = letters.toSorted((a, b) => a.offset - b.offset);
  const partitions = [...Map.groupBy(sorted, (each) => `${each.topic}/${each.partition}`).values()];
  let gone = letters.find((letter) => !consumed.has(letter.topic));
  for (const some of partitions) gone ??= await findGone(call, some);
  if (gone !== undefined) {
    throw new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot redrive offset ${gone.offset} of ${gone.topic}/${gone.partition}: only its dead letter is left. Use walrus queue redrive --if-gone`,
    );
  }
  await Promise.all(partitions.map((some) => requeue(call, group, some)));
  await services.members.commit(principal, {
    group: redriveGroupOf(group),
    offsets: parseCursor(page.cursor).offsets.map((offset, partition) => ({
      topic,
      partition,
      offset: asOffset(offset),
    })),
  });
}

/**
 * Finds a letter whose record no longer exists.
 * @param letters - Of one partition, in the order of their offsets.
 */
async function findGone(call: Call, letters: readonly Letter[]): Promise<Letter | undefined> {
  let originals = new Map<number, HttpRecord>();
  for (const letter of letters) {
    if (!originals.has(letter.offset)) {
      const last = letters.findLast(({ offset }) => offset < letter.offset + SHARED_READ_COUNT_MAX);
      const records = await readFrom(call, letter, (last ?? letter).offset - letter.offset + 1);
      originals = new Map(records.map((record) => [record.offset, record]));
    }
    if (!isOriginal(originals.get(letter.offset), letter)) return letter;
  }
  return undefined;
}

/** Reads one page, which may have fewer records than the limit. */
async function readFrom(
  call: Call,
  { topic, partition, offset }: LetterPlace,
  limit: number,
): Promise<readonly HttpRecord[]> {
  try {
    const reader = await TopicReader.open(call, { topic, partition, from: String(offset), limit });
    return (await reader.next(0)).records;
  } catch (error) {
    if (isWalrusError(error, 'OFFSET_OUT_OF_RANGE', 'PARTITION_NOT_FOUND')) return [];
    throw error;
  }
}

/** A topic that was created again has other records at the same offsets. */
function isOriginal(found: HttpRecord | undefined, { record: copy }: Letter): boolean {
  if (found === undefined) return false;
  const contentOf = ({ key, value }: HttpRecord): string => JSON.stringify([key, value]);
  return !hasCopy(copy) || contentOf(found) === contentOf(copy);
}

/** @param letters - Of one partition. */
async function requeue(
  { services, principal }: Call,
  group: string,
  letters: readonly Letter[],
): Promise<void> {
  const { topic, partition } = assertDefined(letters[0], 'A partition has a letter');
  const acks = letters.map(
    ({ offset }) =>
      ({ lockId: '', from: offset, count: 1, outcome: 'requeue', reason: '' }) as const,
  );
  const { lost } = await services.queues.acknowledge(principal, { group, topic, partition, acks });
  if (lost.length === 0) return;
  throw new WalrusError(
    'LIMIT_REACHED',
    `Queue ${quoted(group)} can take no more retries: let its workers finish some, then try again`,
  );
}
