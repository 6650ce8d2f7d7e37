/** A consumer that follows a topic during the faults, and records what it receives. */
import { messageOf } from '../../base/errors.ts';
import { Client } from '../../client/client.ts';
import { isWalrusError } from '../../client/index.ts';
import type { Consumer, SkippedRecords } from '../../client/index.ts';
import type { ClientWorld } from '../../client/world.ts';
import type { ReadEvent } from '../history/history.ts';
import { identifyRecord } from './record.ts';

export interface LogReaderOptions {
  readonly world: ClientWorld;
  readonly addresses: readonly string[];
  readonly topic: string;
  /** Records may be deleted before they are read. */
  readonly hasRetention?: boolean;
}

export class LogReader {
  readonly topic: string;
  readonly events: ReadEvent[] = [];
  /** Why it gave up, when it did. */
  failure: string | null = null;
  readonly #options: LogReaderOptions;
  #consumer: Consumer | null = null;
  #nextOffset = 0;
  #endOffset = Infinity;

  constructor(options: LogReaderOptions) {
    this.#options = options;
    this.topic = options.topic;
  }

  /** Reads until the end that it is told. */
  async run(): Promise<void> {
    const { world, addresses, topic, hasRetention = false } = this.#options;
    const client = new Client(world, { addresses, clientName: 'load-reader' });
    const onSkipped = ({ from, to }: SkippedRecords): void => {
      this.events.push({ type: 'deleted', from, to });
      this.#nextOffset = to;
    };
    try {
      this.#consumer = await client.consumer(hasRetention ? { topic, onSkipped } : { topic });
      const batches = this.#consumer.batches();
      while (this.#nextOffset < this.#endOffset) {
        const { value: batch } = await batches.next();
        if (batch === undefined) return;
        batch.forEach((record) => {
          this.events.push(identifyRecord(record.value(), record.offset));
          this.#nextOffset = record.offset + 1;
        });
      }
    } catch (error) {
      const code = isWalrusError(error) ? `${error.code}: ` : '';
      this.failure = `the consumer of ${topic} failed: ${code}${messageOf(error)}`;
    } finally {
      client.abort();
    }
  }

  /** Makes it end once it has read everything before this offset. */
  endAt(endOffset: number): void {
    this.#endOffset = endOffset;
    if (this.#nextOffset >= endOffset) this.stop();
  }

  stop(): void {
    this.#endOffset = 0;
    this.#consumer?.abort();
  }
}
