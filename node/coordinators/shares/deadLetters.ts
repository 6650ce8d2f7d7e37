/** Writes dead letters. Their records stay pending until a quorum has them (Q3). */
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { FRAME_LIMIT_BYTES_MAX } from '../../../base/net/frameLimit.ts';
import { KIB } from '../../../base/units.ts';
import { DEAD_LETTER_HEADER, DEAD_LETTER_PREFIX } from '../../../protocol/deadLetter.ts';
import { type NewRecord, RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import type { Appender } from '../../log/append/appender.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { ShareName } from '../../state/shares.ts';
import type { DeadLetterUser } from '../groups/groupConfigs.ts';
import { type ChunkRecord, batchesOf, recordsFrom } from './chunk.ts';
import type { ShareLog } from './shareLog.ts';
import type { DeadStatus, HeldRange } from './jobStatus.ts';
import type { ShareWindow } from './shareWindow.ts';

type Context = ServerContext<'metadata'>;

/** What one round writes at most, apart from one larger record. */
const LETTER_COUNT_MAX = 500;
const ROUND_BYTES_MAX = 256 * KIB;
const APPEND_TIMEOUT_MS = 10_000;

export interface DeadRecord {
  readonly offset: number;
  readonly range: HeldRange<DeadStatus>;
  /** undefined if it is not copied, or no longer in the log. */
  readonly record: ChunkRecord | undefined;
}

/**
 * Returns the first dead records that are ready, and starts to read the next.
 * @param copiedFrom - The first offset whose record is wanted.
 */
export function deadRecordsOf(
  window: ShareWindow,
  log: ShareLog,
  copiedFrom: number,
): DeadRecord[] {
  const found: DeadRecord[] = [];
  let sizeBytes = 0;
  for (
    let range = window.dead.firstAfter(0);
    range !== undefined;
    range = window.dead.firstAfter(range.from + range.count)
  ) {
    for (let offset = range.from; offset < range.from + range.count; offset += 1) {
      const chunk = offset < copiedFrom ? null : log.chunkAt(offset, 'dead');
      if (chunk === undefined || found.length === LETTER_COUNT_MAX || sizeBytes > ROUND_BYTES_MAX)
        return found;
      const record =
        chunk === null
          ? undefined
          : recordsFrom(chunk, offset, 1).find((each) => each.offset === offset);
      found.push({ offset, range, record });
      if (record !== undefined) sizeBytes += record.end - record.start;
    }
  }
  return found;
}

export class DeadLetters {
  readonly #context: Context;
  readonly #appender: Appender;
  readonly #authorizer: Authorizer;

  constructor(context: Context, appender: Appender, authorizer: Authorizer) {
    this.#context = context;
    this.#appender = appender;
    this.#authorizer = authorizer;
  }

  /** Whether the user who set up dead letters may still read a queue's topic, or write theirs. */
  permits(who: DeadLetterUser | undefined, operation: 'Read' | 'Write', topic: string): boolean {
    if (who === undefined || !this.#authorizer.isEnforced) return true;
    if (who.hasPassword && !this.#context.metadata.state.users.has(who.user)) return false;
    const caller = { ...who, account: null, address: '', isEncrypted: true };
    return this.#authorizer.permits(caller, { operation, resource: 'topic', name: topic });
  }

  /** @throws {WalrusError} if any letter may be missing from the topic. */
  async append(name: ShareName, topic: string, dead: readonly DeadRecord[]): Promise<void> {
    if (topic === name.topic)
      throw new WalrusError('INVALID_CONFIG', `Topic ${topic} cannot take its own dead letters`);
    if (await this.#tryAppend(name, topic, dead)) return;
    for (const each of dead) {
      // A record that is too large for the topic must not block the queue. Its headers locate it.
      const isStored =
        (await this.#tryAppend(name, topic, [each])) ||
        (await this.#tryAppend(name, topic, [{ ...each, record: undefined }]));
      if (!isStored) throw new WalrusError('TOO_LARGE', `No dead letter fits into topic ${topic}`);
    }
  }

  /** @returns false if the letters are too large. */
  async #tryAppend(name: ShareName, topic: string, dead: readonly DeadRecord[]): Promise<boolean> {
    const { clock, metadata } = this.#context;
    const partition = name.partition % (metadata.state.topics.get(topic)?.partitions.length ?? 1);
    const builder = new RecordBatchBuilder({ maxBytes: FRAME_LIMIT_BYTES_MAX });
    const timestampMs = Math.floor(clock.wallMs());
    try {
      if (!dead.every((each) => builder.append({ ...letterOf(name, each), timestampMs })))
        return false;
      await this.#appender.produce({
        topic,
        partition,
        isDeadLetter: true,
        acks: 'quorum',
        timeoutMs: APPEND_TIMEOUT_MS,
        batches: builder.finish(),
      });
      return true;
    } catch (error) {
      if (isWalrusError(error, 'TOO_LARGE')) return false;
      throw error;
    }
  }
}

function letterOf(
  { group, topic, partition }: ShareName,
  { offset, range, record }: DeadRecord,
): Omit<NewRecord, 'timestampMs'> {
  // Kafka's words.
  const cause =
    range.status.cause === 'rejected'
      ? 'Offset rejected by client.'
      : 'Offset delivery count exceeded the threshold.';
  const message = `${cause} ${range.status.reason}`.trim();
  const values = { topic, partition, offset, group, deliveryCount: range.deliveryCount, message };
  const headers = Object.entries(values).map(([name, value]) => ({
    key: DEAD_LETTER_HEADER[name as keyof typeof values],
    value: encodeUtf8(String(value)),
  }));
  if (record === undefined) return { value: null, headers };
  const original = new RecordIterator(batchesOf([record]));
  original.next();
  const own = original.headers().filter(({ key }) => !key.startsWith(DEAD_LETTER_PREFIX));
  return { key: original.key(), value: original.value(), headers: [...own, ...headers] };
}
