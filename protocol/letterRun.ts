/**
 * Decides what a redrive or a discard does with dead letters. The library, the CLI and the HTTP API
 * read the letters in their own ways, and pass them through here in rounds.
 */
import {
  type LetterMark,
  MARK_LENGTH_MAX,
  NO_MARK,
  type Span,
  firstUnhandled,
  spansOf,
  withSpans,
} from '../base/cluster/letterMarks.ts';
import { WalrusError } from '../base/errors.ts';
import type { FailedAction, LetterMarks } from './client/queues.ts';
import type { LetterPlace } from './deadLetter.ts';

/** Its topic, partition and offset are those of the job. */
export interface Letter extends LetterPlace {
  readonly letterPartition: number;
  readonly letterOffset: number;
  readonly hasCopy: boolean;
}

export interface MarkChange extends LetterMark {
  readonly partition: number;
  readonly spans: readonly Span[];
}

export interface LetterPorts<Own extends Letter> {
  /** Returns the letters whose job its topic still has. */
  findPresent(letters: readonly Own[]): Promise<ReadonlySet<Own>>;
  requeue(letters: readonly Own[]): Promise<void>;
  /** Returns the letters whose job a later one, or a tombstone, is known to have replaced. */
  findReplaced?(letters: readonly Own[]): Promise<ReadonlySet<Own>>;
  /** Like `findReplaced`, it is needed only if the rules append copies. */
  appendCopies?(letters: readonly Own[]): Promise<void>;
  store(changes: readonly MarkChange[]): Promise<void>;
}

/**
 * A cancellation may have been deleted together with its job. So `append` leaves the letter of a
 * job that could have been cancelled, and `force` appends it unless the cancellation still exists.
 */
export const IF_GONE = ['append', 'force', 'skip'] as const;
export type IfGone = (typeof IF_GONE)[number];

export interface LetterRules<Own extends Letter> {
  readonly action: FailedAction;
  /** Those that the queue consumes. */
  readonly topics: ReadonlySet<string>;
  readonly isChosen: (letter: Own) => boolean;
  /** Whether a later record could have cancelled its job (Q8). Default: none could. */
  readonly isCancellable?: (letter: Own) => boolean;
  /** Without it, a letter whose job is gone stays. */
  readonly ifGone?: IfGone | undefined;
  readonly dryRun?: boolean | undefined;
}

/** A stretch of one partition of the dead-letter topic. */
export interface Scanned extends Span {
  readonly partition: number;
}

export class LetterRun<Own extends Letter> {
  readonly counts = { redriven: 0, appended: 0, skipped: 0, discarded: 0, gone: 0 };
  /** The first letter that has stayed because its job is gone. */
  firstGone: Own | undefined;
  readonly #marks: Map<number, LetterMark>;
  readonly #keepsGaps: boolean;
  readonly #ports: LetterPorts<Own>;
  readonly #rules: LetterRules<Own>;

  constructor({ marks, keepsGaps }: LetterMarks, ports: LetterPorts<Own>, rules: LetterRules<Own>) {
    this.#marks = new Map(marks.map((each) => [each.partition, each]));
    this.#keepsGaps = keepsGaps;
    this.#ports = ports;
    this.#rules = rules;
  }

  /**
   * Letters count as handled only after their requeue, so an interrupted round is repeated.
   * @param letters - All of this queue's letters in the scanned stretches, in order.
   * @throws {WalrusError} LIMIT_REACHED or FEATURE_UNAVAILABLE, before any effect.
   */
  async round(letters: readonly Own[], scanned: readonly Scanned[]): Promise<void> {
    const { action, isChosen, dryRun } = this.#rules;
    const waiting = unhandledAmong(letters, this.#marks);
    const chosen = waiting.filter(isChosen);
    const { requeued, appended, gone } = await this.#sort(action === 'redrive' ? chosen : []);
    const taken = new Set(chosen).difference(new Set(gone));
    const changes = scanned.flatMap((each) => this.#changeOf(each, waiting, taken));
    const otherCount = taken.size - requeued.length - appended.length;
    this.#checkStorable(changes, gone[0]);
    if (dryRun !== true) {
      await this.#ports.requeue(requeued);
      await this.#ports.appendCopies?.(appended);
      if (changes.length > 0) await this.#ports.store(changes);
    }
    for (const change of changes) this.#marks.set(change.partition, change);
    this.firstGone ??= gone[0];
    this.counts.gone += gone.length;
    this.counts.redriven += requeued.length + appended.length;
    this.counts.appended += appended.length;
    this.counts[action === 'redrive' ? 'skipped' : 'discarded'] += otherCount;
  }

  /** The others are skipped, since there is nothing to deliver. */
  async #sort(letters: readonly Own[]): Promise<Record<'requeued' | 'appended' | 'gone', Own[]>> {
    const { topics, ifGone } = this.#rules;
    const known = letters.filter(({ topic }) => topics.has(topic));
    const present = await this.#ports.findPresent(known);
    const copies = known.filter((each) => each.hasCopy && !present.has(each));
    // The queue has left their topic, or the caller may not see it.
    const strays = letters.filter(({ topic }) => !topics.has(topic));
    const requeued = known.filter((each) => present.has(each));
    if (ifGone === undefined) return { requeued, appended: [], gone: [...copies, ...strays] };
    if (ifGone === 'skip') return { requeued, appended: [], gone: [] };
    return { requeued, ...(await this.#sortCopies(copies)) };
  }

  /** The copy of a replaced job would run, and would in turn replace its key's newer job. */
  async #sortCopies(copies: readonly Own[]): Promise<Record<'appended' | 'gone', Own[]>> {
    const { ifGone, isCancellable = () => false } = this.#rules;
    const replaced = await this.#ports.findReplaced?.(copies.filter(isCancellable));
    const { appended = [], gone = [] } = Object.groupBy(
      copies.filter((each) => replaced?.has(each) !== true),
      (each) => (ifGone === 'append' && isCancellable(each) ? 'gone' : 'appended'),
    );
    return { appended, gone };
  }

  /** A span also covers other queues' letters, up to the next own one that stays. */
  #changeOf(
    { partition, from, to }: Scanned,
    waiting: readonly Own[],
    taken: ReadonlySet<Own>,
  ): MarkChange[] {
    const mark = this.#marks.get(partition) ?? NO_MARK;
    const known = spansOf(mark);
    const spans: Span[] = [];
    let open = { from, hasTaken: false };
    const close = (end: number): void => {
      // A span of only foreign letters is worth its space if it joins another.
      const isJoined = known.some((each) => each.from <= end && open.from <= each.to);
      if (open.hasTaken || isJoined) spans.push({ from: open.from, to: end });
    };
    for (const letter of waiting.filter((each) => each.letterPartition === partition)) {
      if (taken.has(letter)) open.hasTaken = true;
      else {
        close(letter.letterOffset);
        open = { from: letter.letterOffset + 1, hasTaken: false };
      }
    }
    close(to);
    const next = withSpans(mark, spans);
    const isSame = next.offset === mark.offset && next.text === mark.text;
    return isSame ? [] : [{ ...next, partition, spans }];
  }

  #checkStorable(changes: readonly MarkChange[], gone: Own | undefined): void {
    const length = changes.reduce((most, { text }) => Math.max(most, text.length), 0);
    if (length <= (this.#keepsGaps ? MARK_LENGTH_MAX : 0)) return;
    if (gone !== undefined) throw goneError(gone);
    throw this.#keepsGaps
      ? new WalrusError(
          'LIMIT_REACHED',
          'Too many dead letters were handled out of order: first redrive or discard earlier ones',
        )
      : new WalrusError(
          'FEATURE_UNAVAILABLE',
          'Handling dead letters out of order needs feature level 11 (`walrus cluster upgrade`)',
        );
  }
}

/** Leaves out the letters that a redrive or a discard has handled. */
export function unhandledAmong<Own extends Letter>(
  letters: readonly Own[],
  marks: ReadonlyMap<number, LetterMark>,
): Own[] {
  const spans = new Map([...marks].map(([partition, mark]) => [partition, spansOf(mark)]));
  return letters.filter(
    ({ letterPartition, letterOffset }) =>
      firstUnhandled(spans.get(letterPartition) ?? [], letterOffset) === letterOffset,
  );
}

export function goneError({ topic, partition, offset }: LetterPlace, more = ''): WalrusError {
  return new WalrusError(
    'OFFSET_OUT_OF_RANGE',
    `Cannot redrive offset ${offset} of ${topic}/${partition}: only its dead letter is left${more}`,
  );
}
