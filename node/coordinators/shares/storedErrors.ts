/**
 * A worker's reason may quote its record, as a parser's message does. The metadata is never
 * zeroed, so it gets a reason only without the record's words. Dead letters get it whole.
 */
import { sleep } from '../../../base/system/clock.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { KIB } from '../../../base/units.ts';
import { type DeliveryChunk, recordsFrom } from './chunk.ts';
import { maskSharedWords } from './maskedText.ts';
import type { ShareLog } from './shareLog.ts';

const ERROR_LENGTH_MAX = 200;
/** How long the acknowledgements of one request wait for their records. */
const WAIT_MS_MAX = 1000;
/** After comparing this much, other work gets a turn. */
const TURN_BYTES = 256 * KIB;
export const ERROR_WITHHELD = 'The error is withheld: it could not be compared with its record.';

const UTF8 = new TextDecoder();

/** Why an attempt has failed. */
export interface Failure {
  /** In memory only, for a dead letter. */
  readonly reason: string;
  /** What the metadata may have. */
  readonly error?: string | undefined;
}

export interface Outcome {
  readonly from: number;
  readonly count: number;
  readonly reason: string;
}

/** For a reason that the node has written, which quotes nothing. */
export function ownFailure(reason: string): Failure {
  return { reason, error: reason === '' ? undefined : shortened(reason) };
}

/** Adds an error to each outcome that has a reason. */
export async function withErrors<Each extends Outcome>(
  outcomes: readonly Each[],
  log: ShareLog,
  clock: Clock,
): Promise<(Each & Failure)[]> {
  const masker = new Masker(log, clock);
  const results: (Each & Failure)[] = [];
  for (const each of outcomes)
    results.push(each.reason === '' ? each : { ...each, error: await masker.errorOf(each) });
  return results;
}

function shortened(text: string): string {
  return text.slice(0, ERROR_LENGTH_MAX).toWellFormed();
}

/** Serves one request. */
class Masker {
  readonly #log: ShareLog;
  readonly #clock: Clock;
  readonly #deadlineMs: number;
  /** The last one that was not cached. */
  #read: DeliveryChunk | undefined;
  #turnBytes = 0;

  constructor(log: ShareLog, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
    this.#deadlineMs = clock.monotonicMs() + WAIT_MS_MAX;
  }

  async errorOf({ from, count, reason }: Outcome): Promise<string> {
    let error = shortened(reason);
    for (let offset = from; offset < from + count; offset += 1) {
      const text = await this.#textAt(offset);
      if (text === null) return ERROR_WITHHELD;
      error = maskSharedWords(error, text);
    }
    return shortened(error);
  }

  /** The key, the value and the headers, among their lengths; null if the read takes too long. */
  async #textAt(offset: number): Promise<string | null> {
    if (this.#turnBytes >= TURN_BYTES) {
      this.#turnBytes = 0;
      await sleep(this.#clock, 0);
    }
    const chunk = await this.#chunkAt(offset);
    const [record] = chunk === undefined ? [] : recordsFrom(chunk, offset, 1);
    if (record?.offset !== offset) return null;
    this.#turnBytes += record.end - record.start;
    return UTF8.decode(record.bytes.subarray(record.start, record.end));
  }

  async #chunkAt(offset: number): Promise<DeliveryChunk | undefined> {
    const leftMs = this.#deadlineMs - this.#clock.monotonicMs();
    if (leftMs <= 0) return undefined;
    const cached = this.#log.cachedAt(offset);
    if (cached !== undefined) return cached;
    if (this.#read !== undefined && this.#read.from <= offset && offset < this.#read.to)
      return this.#read;
    const timeout = Promise.withResolvers<null>();
    const timer = this.#clock.setTimer(leftMs, () => timeout.resolve(null));
    this.#read = (await Promise.race([this.#log.scan(offset), timeout.promise]))?.chunk;
    timer.cancel();
    return this.#read;
  }
}
