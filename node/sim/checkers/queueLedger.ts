/** Checks a queue by what its workers see (Q1 to Q4). A record is named `partition/offset`. */
import { isLocked } from '../../coordinators/shares/storedRanges.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';

/** A time in which a worker could be sure to hold a record. */
export interface Tenure {
  readonly record: string;
  readonly fromMs: number;
  toMs: number;
}

export class QueueLedger {
  readonly produced = new Set<string>();
  /** Those that a worker has finished, whatever became of its acknowledgement. */
  readonly processed = new Set<string>();
  readonly #acceptedMs = new Map<string, number>();
  readonly #tenures: Tenure[] = [];
  readonly #values = new Map<string, string | null>();

  /** Producers and workers must agree on what is at an offset (Q10). */
  saw(record: string, value: string | null): void {
    const known = this.#values.getOrInsert(record, value);
    if (known !== value)
      throw new Violation('JobsExist', `job ${record} was both ${known} and ${value}`);
  }

  delivered(record: string, requestedMs: number, nowMs: number): Tenure {
    if (requestedMs > (this.#acceptedMs.get(record) ?? Infinity))
      throw new Violation('StaysAcknowledged', `job ${record} has returned`);
    const tenure = { record, fromMs: nowMs, toMs: nowMs };
    this.#tenures.push(tenure);
    return tenure;
  }

  accepted(record: string, nowMs: number): void {
    this.#acceptedMs.getOrInsert(record, nowMs);
  }

  checkEnd(deadLetters: ReadonlySet<string>): void {
    const held = this.#tenures.filter(({ fromMs, toMs }) => toMs > fromMs);
    for (const [record, tenures] of Map.groupBy(held, (each) => each.record)) {
      if (tenures.some(({ fromMs }, at) => fromMs < (tenures[at - 1]?.toMs ?? 0)))
        throw new Violation('OneLock', `job ${record} had two locks at once`);
    }
    for (const record of this.produced) {
      if (!this.processed.has(record) && !deadLetters.has(record))
        throw new Violation('JobsFinish', `job ${record} is neither processed nor a dead letter`);
    }
    if (this.#acceptedMs.size === 0) throw new Violation('Progress', 'no job has been finished');
  }
}

/** @throws {Violation} LocksBounded */
export function checkLockCount({ machines }: SimCluster, countMax: number): void {
  for (const { partition, pending } of machines.flatMap(
    ({ parts }) => parts?.metadata.state.shares.all() ?? [],
  )) {
    const lockCount = pending
      .flat()
      .filter(isLocked)
      .reduce((sum, { count }) => sum + count, 0);
    if (lockCount > countMax)
      throw new Violation('LocksBounded', `partition ${partition} has ${lockCount} locks`);
  }
}
