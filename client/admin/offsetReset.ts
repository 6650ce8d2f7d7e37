/** Resets committed offsets, within the records that its topics hold. */
import {
  checkOptions,
  NON_EMPTY_STRING,
  required,
  wholeNumber,
  BOOLEAN,
} from '../../base/arguments.ts';
import type { OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { OffsetPosition } from '../../protocol/client/listOffsets.ts';
import { CommittedOffsets } from '../consumer/groupOffsets.ts';
import type { ConnectionPool } from '../net/pool.ts';
import { START_AT, startPosition } from '../consumer/startPosition.ts';
import type { StartAt, StartPosition } from '../consumer/startPosition.ts';

/** A group's offset in a partition. */
export interface CommittedOffset {
  readonly topic: string;
  readonly partition: number;
  /** The next record to read; undefined when the group has never committed one here. */
  readonly offset: Offset | undefined;
}

/** Which committed offsets to reset, and to where. */
export interface OffsetReset {
  /** Default: every topic in which the group has committed offsets. */
  readonly topic?: string;
  /** Of `topic`; default: all. */
  readonly partition?: number;
  /** For an offset, name the partition, unless the topic has only one. */
  readonly to: StartAt;
  /** Returns the new offsets without committing them. Default: false. */
  readonly dryRun?: boolean;
}

const MOVE: OptionsOf<OffsetReset> = {
  call: 'resetGroupOffsets()',
  main: 'to',
  kinds: {
    topic: NON_EMPTY_STRING,
    partition: wholeNumber(0),
    to: required(START_AT),
    dryRun: BOOLEAN,
  },
};

interface Place {
  readonly topic: string;
  readonly partition: number;
}

export class OffsetResetter {
  readonly #pool: Pick<ConnectionPool, 'call'>;
  readonly #group: string;
  readonly #timeoutMs: number;

  constructor(pool: Pick<ConnectionPool, 'call'>, group: string, timeoutMs: number) {
    this.#pool = pool;
    this.#group = group;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Sets all offsets of a topic, or none.
   * @param check - Throws to keep the offsets. A dry run does not call it.
   * @returns the new ones.
   */
  async reset(
    options: OffsetReset,
    check?: () => Promise<void>,
  ): Promise<readonly CommittedOffset[]> {
    const { topic, partition, to, dryRun = false } = checkOptions(MOVE, options);
    const at = startPosition('option "to" of resetGroupOffsets()', to);
    if (topic === undefined && partition !== undefined) {
      throw new WalrusError('INVALID_CONFIG', `Name the topic of partition ${partition}, too`);
    }
    if (!dryRun) await check?.();
    const moved: CommittedOffset[] = [];
    for (const name of topic === undefined ? await this.#topics() : [topic]) {
      moved.push(...(await this.#moveTopic(name, partition, { to: at, dryRun })));
    }
    return moved;
  }

  async #topics(): Promise<string[]> {
    const request = { group: this.#group };
    const options = { timeoutMs: this.#timeoutMs };
    const { offsets } = await this.#pool.call(APIS.FetchPositions, request, options);
    return [...new Set(offsets.map(({ topic }) => topic))].sort();
  }

  async #moveTopic(
    topic: string,
    partition: number | undefined,
    { to, dryRun }: { readonly to: StartPosition; readonly dryRun: boolean },
  ): Promise<readonly CommittedOffset[]> {
    const group = { pool: this.#pool, group: this.#group, topic, timeoutMs: this.#timeoutMs };
    const offsets = new CommittedOffsets(group);
    const count = await this.#partitionsCount(topic);
    if (to.type === 'offset' && partition === undefined && count > 1) {
      const message = `Topic ${topic} has ${count} partitions: name the one that offset ${to.offset} belongs to`;
      throw new WalrusError('INVALID_CONFIG', message);
    }
    const all = Array.from({ length: count }, (_, index) => index);
    const wanted = partition === undefined ? all : [partition];
    await offsets.fetch(wanted);
    const moved: (Place & { readonly offset: Offset })[] = [];
    for (const each of wanted) {
      const place = { topic, partition: each };
      moved.push({ ...place, offset: await this.#offsetOf(place, to) });
    }
    if (!dryRun) await offsets.commit(moved);
    return moved;
  }

  async #partitionsCount(topic: string): Promise<number> {
    const request = { topics: [topic] };
    const options = { timeoutMs: this.#timeoutMs };
    const { topics } = await this.#pool.call(APIS.Metadata, request, options);
    const [found] = topics;
    if (found !== undefined) return found.partitions.length;
    throw new WalrusError('TOPIC_NOT_FOUND', `There is no topic ${topic}`, { details: { topic } });
  }

  async #offsetOf(place: Place, to: StartPosition): Promise<Offset> {
    if (to.type !== 'offset') return await this.#ask(place, to);
    const start = await this.#ask(place, { type: 'earliest' });
    const end = await this.#ask(place, { type: 'latest' });
    const { topic, partition } = place;
    if (to.offset >= start && to.offset <= end) return to.offset as Offset;
    const range = `it holds ${start} to ${end}`;
    throw new WalrusError(
      'OFFSET_OUT_OF_RANGE',
      `Cannot set group ${this.#group} to ${to.offset} in ${topic}/${partition}: ${range}`,
      { details: { topic, partition, logStartOffset: start, endOffset: end } },
    );
  }

  async #ask(place: Place, at: OffsetPosition): Promise<Offset> {
    const options = { timeoutMs: this.#timeoutMs };
    return (await this.#pool.call(APIS.ListOffsets, { ...place, at }, options)).offset;
  }
}
