/**
 * What a redrive of dead letters does through a client. Their records are requeued where they are,
 * because every other group of the topic would process an appended copy too.
 */
import { redriveGroupOf } from '../../../base/cluster/letterMarks.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { offset as asOffset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { LetterPorts } from '../../../protocol/letterRun.ts';
import type { ConsumedRecord } from '../../consumer/consumedBatch.ts';
import type { Consumer } from '../../consumer/consumer.ts';
import { byPartition, requeue } from '../requeue.ts';
import { LetterCopies } from './letterCopies.ts';
import type { LetterClient, LetterTopic, ReadLetter } from './letterReader.ts';

/** Between two originals, reading so many records is cheaper than opening another consumer. */
const SKIP_COUNT_MAX = 1000;

export function letterPorts(client: LetterClient, source: LetterTopic): LetterPorts<ReadLetter> {
  const { requests } = client;
  const { group, topic, keepsGaps } = source;
  const copies = new LetterCopies(client);
  return {
    async findPresent(letters) {
      const present = new Set<ReadLetter>();
      for (const unread of byPartition(letters)) {
        while (unread.length > 0) await findOriginals(client, unread, present);
      }
      return present;
    },
    requeue: (letters) => requeue(requests, group, letters),
    findReplaced: (letters) => copies.findReplaced(letters),
    appendCopies: (letters) => copies.append(letters),
    async store(partitions) {
      const offsets = partitions.map((each) => ({ ...each, topic, offset: asOffset(each.offset) }));
      if (keepsGaps) await requests.call(APIS.MarkLetters, { group, topic, partitions });
      else await requests.call(APIS.CommitPositions, { group: redriveGroupOf(group), offsets });
    },
  };
}

/** Takes at least one letter off `unread`, and adds those whose record exists to `present`. */
async function findOriginals(
  client: LetterClient,
  unread: [ReadLetter, ...ReadLetter[]],
  present: Set<ReadLetter>,
): Promise<void> {
  const [{ topic, partition, offset }] = unread;
  const nextOffset = (): number => unread.at(0)?.offset ?? Infinity;
  let consumer: Consumer | undefined;
  try {
    consumer = await client.consumer({
      topic,
      partitions: [partition],
      from: { type: 'offset', offset },
      until: 'latest',
      isolationLevel: 'read_uncommitted',
    });
    for await (const record of consumer) {
      while (nextOffset() <= record.offset) {
        unread
          .splice(0, 1)
          .filter((each) => isOriginal(record, each))
          .forEach((each) => present.add(each));
      }
      if (nextOffset() - record.offset > SKIP_COUNT_MAX) return;
    }
    unread.length = 0;
  } catch (error) {
    if (!isWalrusError(error, 'OFFSET_OUT_OF_RANGE', 'PARTITION_NOT_FOUND', 'INVALID_CONFIG'))
      throw error;
    if (nextOffset() === offset) unread.shift();
  } finally {
    consumer?.abort();
  }
}

/** A topic that was created again has other records at the same offsets. */
function isOriginal(record: ConsumedRecord, { offset, copy }: ReadLetter): boolean {
  const isSame = (a: Buffer | null, b: Buffer | null): boolean => (a && b ? a.equals(b) : a === b);
  if (record.offset !== offset) return false;
  return copy === null || (isSame(record.key, copy.key) && isSame(record.value, copy.value));
}
