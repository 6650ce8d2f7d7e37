/** What a redrive of dead letters does through a node's services. */
import { redriveGroupOf } from '../../../../base/cluster/letterMarks.ts';
import { assertDefined } from '../../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../../base/errors.ts';
import { quoted } from '../../../../base/text/quoting.ts';
import { offset as asOffset } from '../../../../base/units.ts';
import { type LetterPlace, hasCopy } from '../../../../protocol/deadLetter.ts';
import type { HttpRecord } from '../../../../protocol/http/records.ts';
import type { LetterPorts } from '../../../../protocol/letterRun.ts';
import type { Call } from '../call.ts';
import type { HttpLetter, LetterTopic } from './letterReader.ts';
import { TopicReader } from './topicReader.ts';

/** Letters whose records are within so many offsets share a read. */
const SHARED_READ_COUNT_MAX = 500;

export function letterPorts(call: Call, source: LetterTopic): LetterPorts<HttpLetter> {
  const { services, principal } = call;
  const { queue: group, topic, keepsGaps } = source;
  return {
    async findPresent(letters) {
      const present: HttpLetter[] = [];
      for (const some of byPartition(letters)) present.push(...(await findPresent(call, some)));
      return new Set(present);
    },
    async requeue(letters) {
      await Promise.all(byPartition(letters).map((some) => requeue(call, group, some)));
    },
    async store(partitions) {
      const offsets = partitions.map((each) => ({ ...each, topic, offset: asOffset(each.offset) }));
      if (keepsGaps) await services.deadLetters.mark(principal, { group, topic, partitions });
      else await services.members.commit(principal, { group: redriveGroupOf(group), offsets });
    },
  };
}

function byPartition(letters: readonly HttpLetter[]): HttpLetter[][] {
  const sorted = letters.toSorted((a, b) => a.offset - b.offset);
  return [...Map.groupBy(sorted, (each) => `${each.topic}/${each.partition}`).values()];
}

/** @param letters - Of one partition, in the order of their offsets. */
async function findPresent(call: Call, letters: readonly HttpLetter[]): Promise<HttpLetter[]> {
  const present: HttpLetter[] = [];
  let originals = new Map<number, HttpRecord>();
  for (const letter of letters) {
    if (!originals.has(letter.offset)) {
      const last = letters.findLast(({ offset }) => offset < letter.offset + SHARED_READ_COUNT_MAX);
      const records = await readFrom(call, letter, (last ?? letter).offset - letter.offset + 1);
      originals = new Map(records.map((record) => [record.offset, record]));
    }
    if (isOriginal(originals.get(letter.offset), letter)) present.push(letter);
  }
  return present;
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
function isOriginal(found: HttpRecord | undefined, { record: copy }: HttpLetter): boolean {
  if (found === undefined) return false;
  const contentOf = ({ key, value }: HttpRecord): string => JSON.stringify([key, value]);
  return !hasCopy(copy) || contentOf(found) === contentOf(copy);
}

/** @param letters - Of one partition. */
async function requeue(
  { services, principal }: Call,
  group: string,
  letters: readonly HttpLetter[],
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
