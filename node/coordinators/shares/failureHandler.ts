/** Settles the dead records of one share partition: as dead letters, or as kept failures (Q3). */
import { sleep } from '../../../base/system/clock.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { DeadLetterUser, ShareConfigs } from '../groups/groupConfigs.ts';
import { type DeadLetters, type DeadRecord, deadRecordsOf } from './deadLetters.ts';
import type { ShareRules } from './outcomes.ts';
import type { ShareLog } from './shareLog.ts';
import { type HeldRange, isDead } from './jobStatus.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { ShareWriter } from './shareWriter.ts';

const RETRY_MS = 1000;

interface FailureHost {
  readonly context: ServerContext;
  readonly deadLetters: DeadLetters;
  readonly window: ShareWindow;
  readonly log: ShareLog;
  readonly writer: ShareWriter;
  readonly warn: (message: string, fields: Readonly<Record<string, string>>) => void;
}

export class FailureHandler {
  isBusy = false;
  readonly #host: FailureHost;

  constructor(host: FailureHost) {
    this.#host = host;
  }

  /**
   * Handles the first dead records. They are stored as such, then appended, and only then settled.
   * @returns false if none is ready.
   */
  async handleSome({ configs, wallMs }: ShareRules, logStartOffset: number): Promise<boolean> {
    const { context, window, log, writer, warn } = this.#host;
    const { deadLetterTopic: target, copiesRecord, mode } = configs;
    this.isBusy = true;
    const copiedFrom = copiesRecord && target !== '' ? logStartOffset : Infinity;
    const dead = deadRecordsOf(window, log, copiedFrom);
    this.isBusy = dead.length > 0;
    if (dead.length === 0) return false;
    try {
      let isKept = target === '';
      if (isKept) warn('records of a queue without a dead-letter topic have failed', {});
      else if (await writer.store()) isKept = !(await this.#appendLetters(configs, dead));
      const blocks = isKept && mode === 'ordered';
      for (const { offset } of dead)
        window.edit(offset, offset + 1, (each) => settled(each, blocks));
      writer.failures.add(dead, Math.floor(wallMs), isKept);
      // Only one round's failures fit into a command.
      await writer.store();
    } catch (error) {
      warn('cannot write dead letters', { target, reason: asWalrusError(error).message });
      await sleep(context.clock, RETRY_MS);
    }
    this.isBusy = false;
    return true;
  }

  /** @returns false if their user may no longer write them, so the jobs stay listed as failed. */
  async #appendLetters(
    { deadLetterTopic: target, deadLetterUser }: ShareConfigs,
    dead: readonly DeadRecord[],
  ): Promise<boolean> {
    const { deadLetters, writer, warn } = this.#host;
    if (deadLetters.permits(deadLetterUser, 'Write', target)) {
      await deadLetters.append(writer.stored, target, this.#shownTo(deadLetterUser, dead));
      return true;
    }
    const reason = `${String(deadLetterUser?.user)}, who set the dead-letter topic, may not write it`;
    warn('failed records are kept without dead letters', { target, reason });
    return false;
  }

  /** Also withholds the workers' reasons, which may quote the records. */
  #shownTo(who: DeadLetterUser | undefined, dead: readonly DeadRecord[]): readonly DeadRecord[] {
    const { deadLetters, writer, warn } = this.#host;
    if (deadLetters.permits(who, 'Read', writer.stored.topic)) return dead;
    const reason = `The record is withheld: ${String(who?.user)}, who set the dead-letter topic, may not read it.`;
    warn('dead letters lack their records', { reason });
    return dead.map(({ offset, range }) => ({
      offset,
      record: undefined,
      range: { ...range, status: { ...range.status, reason } },
    }));
  }
}

/** A failed job that an ordered queue keeps stays the head of its key. */
function settled(range: HeldRange, blocksKey: boolean): HeldRange | null {
  if (!isDead(range)) return range; // it was redriven before its turn, which has come
  if (!blocksKey || range.key === undefined) return null;
  return { ...range, status: { type: 'Blocking' }, dueMs: Infinity };
}
