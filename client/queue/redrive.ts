/** Writes a queue's dead letters back to the topics that they came from. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { quoted } from '../../base/quoting.ts';
import { DEAD_LETTER_HEADER, DEAD_LETTER_PREFIX } from '../../protocol/deadLetter.ts';
import type { Client } from '../client.ts';
import { type ConsumedRecord, headersOf } from '../consumer/consumedBatch.ts';
import type { Consumer } from '../consumer/consumer.ts';
import type { Producer } from '../producer/producer.ts';
import type { ProducerRecord } from '../producer/producerRecord.ts';

/** After an interruption, at most so many letters are written again. */
const COMMIT_COUNT = 1000;

export interface RedriveResult {
  redriven: number;
  /**
   * Letters without a copy of their record, which is gone, or of a topic that the queue has left.
   */
  skipped: number;
}

/**
 * Redrives the letters that are there now, and that no earlier redrive has taken.
 * @throws {WalrusError} GROUP_NOT_FOUND; INVALID_CONFIG if the queue has no dead-letter topic.
 */
export async function redrive(
  client: Client,
  group: string,
  { dryRun = false } = {},
): Promise<RedriveResult> {
  const { configs, partitions } = await client.admin.describeQueue(group);
  const topic =
    configs.find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value ?? '';
  if (topic === '')
    throw new WalrusError('INVALID_CONFIG', `Queue ${quoted(group)} has no dead-letter topic`);
  const producers = new Map<string, Producer>();
  for (const name of new Set(partitions.map((each) => each.topic)))
    producers.set(name, await client.producer({ topic: name }));
  const letters = await client.consumer({
    topic,
    group: `${group}.redrive`,
    until: 'latest',
    autoCommit: false,
  });
  try {
    return await copyLetters({ client, group, dryRun, letters, producers });
  } finally {
    letters.abort();
    await Promise.all([...producers.values()].map((producer) => producer.close()));
  }
}

interface Redrive {
  readonly client: Client;
  readonly group: string;
  readonly dryRun: boolean;
  readonly letters: Consumer;
  readonly producers: ReadonlyMap<string, Producer>;
}

async function copyLetters({
  client,
  group,
  dryRun,
  letters,
  producers,
}: Redrive): Promise<RedriveResult> {
  const result = { redriven: 0, skipped: 0 };
  const commit = async (): Promise<void> => {
    for (const producer of producers.values()) await producer.flush();
    if (!dryRun) await letters.commit();
  };
  for await (const letter of letters) {
    const text = (name: keyof typeof DEAD_LETTER_HEADER): string =>
      headersOf(letter)[DEAD_LETTER_HEADER[name]]?.toString() ?? '';
    if (text('group') !== group) continue;
    const origin = {
      topic: text('topic'),
      partition: Number(text('partition')),
      offset: Number(text('offset')),
    };
    const producer = producers.get(origin.topic);
    const record = producer && (copyIn(letter) ?? (await originalOf(client, origin)));
    result[record === undefined ? 'skipped' : 'redriven'] += 1;
    if (record === undefined || dryRun) continue;
    await producer?.send(record);
    if (result.redriven % COMMIT_COUNT === 0) await commit();
  }
  await commit();
  return result;
}

function copyIn({ key, value, headers: all }: ConsumedRecord): ProducerRecord | undefined {
  const headers = all.filter((header) => !header.key.startsWith(DEAD_LETTER_PREFIX));
  return (key ?? value) === null && headers.length === 0 ? undefined : { key, value, headers };
}

async function originalOf(
  client: Client,
  { topic, partition, offset }: { topic: string; partition: number; offset: number },
): Promise<ProducerRecord | undefined> {
  let consumer: Consumer | undefined;
  try {
    consumer = await client.consumer({
      topic,
      partitions: [partition],
      from: { type: 'offset', offset },
      until: 'latest',
    });
    for await (const record of consumer)
      return record.offset === offset ? (copyIn(record) ?? { value: null }) : undefined;
  } catch (error) {
    if (!isWalrusError(error, 'OFFSET_OUT_OF_RANGE', 'PARTITION_NOT_FOUND', 'INVALID_CONFIG'))
      throw error;
  } finally {
    consumer?.abort();
  }
  return undefined;
}
