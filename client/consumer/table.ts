/** A live view of a topic: the latest committed value of each key, in memory. */
import {
  FUNCTION,
  NON_EMPTY_STRING,
  checkArgument,
  checkOptions,
  oneOf,
} from '../../base/arguments.ts';
import type { OptionsOf } from '../../base/arguments.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { SIGNAL, onAbort } from '../abort.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import type { ConsumedRecord } from './consumedBatch.ts';
import { Consumer } from './consumer.ts';
import { DEFAULTS } from './consumerOptions.ts';
import { endsOf, findCommittedEnd } from './lookups.ts';

/** Catching up fails after this long without progress. */
const STALL_MS = 30_000;
const LOW_SURROGATE_MIN = 0xdc00;

/** The options of a table. */
export interface TableOptions {
  /** How keys become strings. Default `utf8`; the others suit binary keys. */
  readonly keyEncoding?: 'utf8' | 'hex' | 'base64';
  /** Closes the table, also while it loads. */
  readonly signal?: AbortSignal | undefined;
}

/** A change of one key. undefined means that the key has no value. */
export interface TableChange {
  readonly key: string;
  readonly value: Buffer | undefined;
  readonly previous: Buffer | undefined;
}

const OPTIONS: OptionsOf<TableOptions> = {
  call: 'table()',
  main: 'keyEncoding',
  kinds: { keyEncoding: oneOf('utf8', 'hex', 'base64'), signal: SIGNAL },
};

type Version = Pick<ConsumedRecord, 'partition' | 'timestampMs'>;

export class Table {
  readonly #context: SenderContext;
  readonly #topic: string;
  readonly #keyEncoding: TableOptions['keyEncoding'];
  readonly #onClose: () => void;
  readonly #rows = new Map<string, Version & { readonly value: Buffer }>();
  /** The deleted keys, until the table has loaded. Another partition may have an older value. */
  #tombstones: Map<string, Version> | null = new Map();
  readonly #listeners = new Set<(change: TableChange) => void>();
  /** Called after all progress. */
  readonly #waiters = new Set<() => void>();
  #consumer: Consumer | null = null;
  /** By partition. The consumer's own positions run ahead while a batch is on its way here. */
  #applied: Consumer['positions'] = [];
  #failure: Error | null = null;
  #isClosed = false;
  readonly #unlisten: () => void;

  /** Created by `Client.table`. */
  constructor(context: SenderContext, topic: string, options: TableOptions, onClose: () => void) {
    checkArgument('The topic of table()', topic, NON_EMPTY_STRING);
    this.#keyEncoding = checkOptions(OPTIONS, options).keyEncoding;
    this.#context = context;
    this.#topic = topic;
    this.#onClose = onClose;
    options.signal?.throwIfAborted();
    this.#unlisten = onAbort(options.signal, (reason) => {
      this.#failure ??= reason;
      this.abort();
    });
  }

  /** Reads the topic up to its end, and then follows it. */
  static async load(table: Table): Promise<Table> {
    try {
      const hooks = { onClose: () => undefined, onPassed: () => table.#wake() };
      table.#consumer = await Consumer.start(table.#context, { topic: table.#topic }, hooks);
      table.#wake();
      void table.#follow(table.#consumer);
      await table.sync();
    } catch (error) {
      table.abort();
      throw error;
    }
    table.#tombstones = null;
    return table;
  }

  get size(): number {
    return this.#current.size;
  }

  get(key: string): Buffer | undefined {
    return this.#current.get(key)?.value;
  }

  has(key: string): boolean {
    return this.#current.has(key);
  }

  keys(): IterableIterator<string> {
    return this.#current.keys();
  }

  *entries(): IterableIterator<[key: string, value: Buffer]> {
    for (const [key, { value }] of this.#current) yield [key, value];
  }

  [Symbol.iterator](): IterableIterator<[key: string, value: Buffer]> {
    return this.entries();
  }

  /**
   * Calls a listener after each change. If it throws, the table fails with that error.
   * @returns a function that removes the listener.
   */
  onChange(listener: (change: TableChange) => void): () => void {
    checkArgument('The argument of onChange()', listener, FUNCTION);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Resolves once the table has every write that was committed before the call. If one follows an
   * open transaction, it waits for that transaction to end, at the latest by its timeout.
   * @throws {WalrusError} TIMED_OUT after 30 s without progress for another reason.
   */
  async sync(): Promise<void> {
    const { pool, metadata } = this.#context;
    const topic = this.#topic;
    const { partitions } = await metadata.refresh(topic);
    const ends = await Promise.all(
      partitions.map(({ partition }) => findCommittedEnd(pool, { topic, partition }, DEFAULTS)),
    );
    for (const [partition, { end }] of ends.entries()) await this.#reach(partition, end);
  }

  async #reach(partition: number, end: Offset): Promise<void> {
    const topic = this.#topic;
    const applied = (): number => this.#applied[partition]?.offset ?? 0;
    // Whether there has been something to read since the last timeout.
    let wasReadable = false;
    for (;;) {
      this.#check();
      if (applied() >= end) return;
      if (await this.#progress()) {
        wasReadable = false;
        continue;
      }
      if (wasReadable) {
        const message = `Cannot read ${topic} to its end: no progress for ${STALL_MS} ms`;
        throw new WalrusError('TIMED_OUT', message);
      }
      const stable = await endsOf(this.#context.pool, { topic, partition }, DEFAULTS);
      wasReadable = stable.end > applied();
    }
  }

  /** Stops following the topic. The table can no longer be read. */
  close(): Promise<void> {
    this.abort();
    return Promise.resolve();
  }

  /** The same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The same as `close`. */
  abort(): void {
    this.#consumer?.abort();
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#failure ??= new WalrusError('SHUTTING_DOWN', 'The table is closed');
    this.#unlisten();
    this.#rows.clear();
    this.#wake();
    this.#onClose();
  }

  /** A table that no longer follows its topic throws the reason instead of serving stale values. */
  get #current(): ReadonlyMap<string, { readonly value: Buffer }> {
    this.#check();
    return this.#rows;
  }

  #check(): void {
    if (this.#failure !== null) throw this.#failure;
  }

  /** @returns false after half of `STALL_MS` without any. */
  #progress(): Promise<boolean> {
    return new Promise((resolve) => {
      const waiter = (): void => {
        timer.cancel();
        resolve(true);
      };
      const timer = this.#context.world.clock.setTimer(STALL_MS / 2, () => {
        this.#waiters.delete(waiter);
        resolve(false);
      });
      this.#waiters.add(waiter);
    });
  }

  #wake(): void {
    this.#applied = this.#consumer?.positions ?? [];
    for (const wake of this.#waiters) wake();
    this.#waiters.clear();
  }

  async #follow(consumer: Consumer): Promise<void> {
    try {
      for await (const batch of consumer.batches()) {
        for (const record of batch.toRecords()) this.#apply(record);
        this.#wake();
      }
    } catch (error) {
      this.#failure ??= error instanceof Error ? error : new Error(String(error));
      this.abort();
    }
  }

  #apply({ key: bytes, value: view, partition, timestampMs }: ConsumedRecord): void {
    if (bytes === null) return;
    const key = keyText(bytes, this.#keyEncoding);
    const row = this.#rows.get(key);
    if (isOutdated({ partition, timestampMs }, row ?? this.#tombstones?.get(key))) return;
    // A view would keep the whole response in memory.
    const value = view === null ? undefined : (Uint8Array.prototype.slice.call(view) as Buffer);
    if (value === undefined) {
      this.#tombstones?.set(key, { partition, timestampMs });
      if (!this.#rows.delete(key)) return;
    } else this.#rows.set(key, { value, partition, timestampMs });
    for (const listener of this.#listeners) listener({ key, value, previous: row?.value });
  }
}

/**
 * Different keys give different strings. In invalid UTF-8, each byte above 127 becomes a lone
 * surrogate, which no valid key can contain.
 */
function keyText(bytes: Buffer, encoding: TableOptions['keyEncoding']): string {
  const text = bytes.toString(encoding);
  if (!text.includes('\ufffd') || bytes.equals(encodeUtf8(text))) return text;
  return bytes
    .toString('latin1')
    .replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(LOW_SURROGATE_MIN + byte.charCodeAt(0)));
}

/** Added partitions move keys. Between partitions, only timestamps give an order. */
function isOutdated(record: Version, known: Version | undefined): boolean {
  if (known === undefined || known.partition === record.partition) return false;
  return record.timestampMs < known.timestampMs;
}
