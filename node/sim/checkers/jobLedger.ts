/** Checks an ordered or scheduled queue by what its producers and workers see (Q7 to Q9). */
import { Violation } from '../history.ts';

/** A record that a producer has sent. Times are the simulator's. */
export interface SentJob {
  readonly partition: number;
  /** Each key has one partition. */
  readonly key: string;
  readonly isTombstone: boolean;
  /** null for a job without a time. */
  readonly dueMs: number | null;
  /** Known once it is acknowledged or delivered. */
  offset: number | null;
  acknowledgedMs: number;
  /** When a worker first got it, and when the last request began that got it. */
  firstDeliveredMs: number;
  lastRequestedMs: number;
  /** When a worker first finished it, whatever became of its acknowledgement. */
  processedMs: number;
  /** When a worker first rejected it. */
  rejectedMs: number;
  /** When a rejection was confirmed that came after the job was replaced. */
  failedReplacedMs: number;
}

type NewJob = Pick<SentJob, 'partition' | 'key' | 'isTombstone' | 'dueMs'>;

/** A time in which a worker could be sure that no other has a job of its key. */
export interface KeyTenure {
  readonly fromMs: number;
  toMs: number;
}

export class JobLedger {
  readonly #jobs: SentJob[] = [];
  /** The last of each key. */
  readonly #tenures = new Map<string, KeyTenure>();

  /** @returns the job's number. */
  add(job: NewJob): number {
    const never = { acknowledgedMs: Infinity, firstDeliveredMs: Infinity, processedMs: Infinity };
    const unfailed = { rejectedMs: Infinity, failedReplacedMs: Infinity };
    return (
      this.#jobs.push({ ...job, ...never, ...unfailed, offset: null, lastRequestedMs: -Infinity }) -
      1
    );
  }

  at(number: number): SentJob {
    const job = this.#jobs[number];
    if (job === undefined) throw new Violation('JobsFinish', `nobody has sent job ${number}`);
    return job;
  }

  delivered(job: SentJob, requestedMs: number, nowMs: number): void {
    if (nowMs < (job.dueMs ?? 0))
      throw new Violation(
        'NeverEarly',
        `${nameOf(job)} is due at ${job.dueMs}, and ran at ${nowMs}`,
      );
    if (requestedMs > job.failedReplacedMs)
      throw new Violation('StaysCancelled', `a redrive ran ${nameOf(job)}, which was replaced`);
    job.firstDeliveredMs = Math.min(job.firstDeliveredMs, nowMs);
    job.lastRequestedMs = Math.max(job.lastRequestedMs, requestedMs);
  }

  /**
   * Notes the start of a job that must have its key to itself.
   * @param tenure - Empty if its lock may have ended. That job may also have come before the last.
   */
  started(job: SentJob, requestedMs: number, tenure: KeyTenure): void {
    const last = this.#tenures.get(job.key);
    const isSure = tenure.toMs > tenure.fromMs;
    if (last !== undefined && tenure.fromMs < last.toMs && (isSure || requestedMs > last.fromMs))
      throw new Violation('KeyOrder', `${nameOf(job)} began while a job of its key was running`);
    if (isSure) this.#tenures.set(job.key, tenure);
  }

  /** @param isCompacted - Compaction may then remove any job that is not its key's last. */
  checkOrdered(isCompacted: boolean): void {
    for (const [job, later] of this.#withLater()) {
      const next = later.find(({ offset }) => offset !== null);
      const mayBeGone = isCompacted && later.length > 0;
      if (!mayBeGone) checkProcessed(job);
      const startMs = Math.min(...later.map(({ firstDeliveredMs }) => firstDeliveredMs));
      const isOvertaken =
        job.lastRequestedMs > startMs || (!mayBeGone && job.processedMs > startMs);
      if (next !== undefined && isOvertaken)
        throw new Violation('KeyOrder', `${nameOf(job)} had not ended when a later one began`);
    }
  }

  /**
   * @param isCompacted - Compaction may then remove any job that is not its key's last.
   * @param untimedReplace - Whether records without a time may have replaced jobs, as at level 10.
   */
  checkScheduled(isCompacted: boolean, untimedReplace = false): void {
    for (const [job, later] of this.#withLater()) {
      const { dueMs, isTombstone, firstDeliveredMs } = job;
      const replacements = later.filter((each) => each.isTombstone || each.dueMs !== null);
      const isReplaced = dueMs !== null && (untimedReplace ? later : replacements).length > 0;
      // Retention does not wait for the redrive of a failed job.
      const mayBeGone =
        isReplaced || job.rejectedMs < Infinity || (isCompacted && later.length > 0);
      if (!mayBeGone && !isTombstone) checkProcessed(job);
      const isCancelled = replacements.some(({ acknowledgedMs }) => acknowledgedMs < (dueMs ?? 0));
      if (isCancelled && firstDeliveredMs < Infinity)
        throw new Violation(
          'StaysCancelled',
          `${nameOf(job)} ran although it was replaced in time`,
        );
    }
  }

  /** For a scheduled queue whose topic deletes nothing, once all failed jobs are redriven. */
  checkRedriven(): void {
    for (const [job, later] of this.#withLater()) {
      const isReplaced =
        job.dueMs !== null && later.some((each) => each.isTombstone || each.dueMs !== null);
      if (job.rejectedMs < Infinity && !isReplaced) checkProcessed(job);
    }
  }

  /** Each job that is in the log, with the records of its key that are, or may be, after it. */
  *#withLater(): Iterable<[SentJob, SentJob[]]> {
    if (this.#jobs.every(({ processedMs }) => processedMs === Infinity))
      throw new Violation('Progress', 'no job has been finished');
    for (const jobs of Map.groupBy(this.#jobs, ({ key }) => key).values()) {
      for (const job of jobs) {
        const at = job.offset;
        if (at !== null) yield [job, jobs.filter(({ offset }) => offset === null || offset > at)];
      }
    }
  }
}

function checkProcessed(job: SentJob): void {
  if (job.processedMs === Infinity) throw new Violation('JobsFinish', `${nameOf(job)} is lost`);
}

function nameOf({ partition, offset, key }: SentJob): string {
  return `job ${partition}/${offset} of key ${key}`;
}
