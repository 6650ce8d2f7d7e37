/** Appends the copies in dead letters whose records are gone, and finds those that are replaced. */
import { RUN_AT_HEADER } from '../../../protocol/jobTime.ts';
import type { ConsumedRecord } from '../../consumer/consumedBatch.ts';
import type { LetterClient, ReadLetter } from './letterReader.ts';

/** Whether a later record with its key would replace this job in a scheduled queue. */
export function hasKeyAndTime({ copy }: ReadLetter): boolean {
  return copy !== null && copy.key !== null && hasTime(copy);
}

function hasTime({ headers }: Pick<ConsumedRecord, 'headers'>): boolean {
  return headers.some(({ key }) => key === RUN_AT_HEADER);
}

/** Topic names have no slash. */
function nameOf(topic: string, key: Buffer | null | undefined): string {
  return `${topic}/${key?.toString('hex') ?? ''}`;
}

/** The copies of one redrive. */
export class LetterCopies {
  readonly #client: LetterClient;
  /** By key. They are older than the letters that follow, so they replace none of those. */
  readonly #appendedCounts = new Map<string, number>();

  constructor(client: LetterClient) {
    this.#client = client;
  }

  /** Whatever a partition still has is newer than a job that it has lost. */
  async findReplaced(letters: readonly ReadLetter[]): Promise<Set<ReadLetter>> {
    const replaced = new Set<ReadLetter>();
    for (const [topic, some] of Map.groupBy(letters, (each) => each.topic)) {
      const byKey = Map.groupBy(some, ({ copy }) => nameOf(topic, copy?.key));
      const counts = await this.#countReplacements(topic, new Set(byKey.keys()));
      for (const [name, versions] of byKey) {
        versions.sort((a, b) => a.offset - b.offset);
        if ((counts.get(name) ?? 0) <= (this.#appendedCounts.get(name) ?? 0)) versions.pop();
        for (const letter of versions) replaced.add(letter);
      }
    }
    return replaced;
  }

  /** It reads all partitions, because their number may have changed since the job was added. */
  async #countReplacements(
    topic: string,
    names: ReadonlySet<string>,
  ): Promise<Map<string, number>> {
    const counts = new Map<string, number>();
    const consumer = await this.#client.consumer({ topic, from: 'earliest', until: 'latest' });
    try {
      for await (const record of consumer) {
        if (record.key === null || (record.value !== null && !hasTime(record))) continue;
        const name = nameOf(topic, record.key);
        if (names.has(name)) counts.set(name, (counts.get(name) ?? 0) + 1);
      }
    } finally {
      consumer.abort();
    }
    return counts;
  }

  async append(letters: readonly ReadLetter[]): Promise<void> {
    for (const [topic, some] of Map.groupBy(letters, (each) => each.topic)) {
      const producer = await this.#client.producer({ topic });
      try {
        for (const copy of some.flatMap((each) => each.copy ?? [])) await producer.send(copy);
      } finally {
        await producer.close();
      }
    }
    for (const { topic, copy } of letters.filter(hasKeyAndTime)) {
      const name = nameOf(topic, copy?.key);
      this.#appendedCounts.set(name, (this.#appendedCounts.get(name) ?? 0) + 1);
    }
  }
}
