/**
 * What has last gone wrong with a node's stores, and since when. A store may half work, so only the
 * same kind of success clears a failure.
 */
import type { WalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import type { StoreProblem } from '../../base/system/objectStore.ts';
import type { FailureScope, StoreFailure } from '../../protocol/admin/tiering.ts';
import type { TieringContext } from './settings.ts';

/**
 * How long a failure is reported that nothing repeats, because its work has gone or moved to
 * another node. Longer than the pause and the timeout of a retry, and shorter than the alert waits.
 */
const REMEMBERED_MS = 120_000;

/**
 * The scopes that the probe repeats, and those whose failures with the same problem they explain.
 */
const OUTAGES: Partial<Record<FailureScope, readonly FailureScope[]>> = {
  Own: ['Writes', 'Uploads', 'Downloads', 'Listings', 'Deletions'],
  Writes: ['Uploads'],
};

const WITH_BACKUPS: Partial<Record<FailureScope, Pick<StoreFailure, 'only'>>> = {
  Deletions: { only: 'Deletions' },
  Downloads: { only: 'Restored' },
  Restored: { only: 'Restored' },
};

interface Failing {
  readonly problem: StoreProblem;
  readonly message: string;
  readonly sinceMs: number;
  readonly lastMs: number;
  /**
   * A limit on sizes lies between these: the largest success since, and the least failure above.
   */
  passedBytes: number;
  readonly failedBytes: number;
}

type Context = Pick<TieringContext, 'clock' | 'logger' | 'self'>;

export class StoreFailures {
  readonly #context: Context;
  readonly #byScope = new Map<FailureScope, Failing>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Why the cluster's own store cannot be used at all; null if it can. */
  get own(): StoreProblem | null {
    return this.of('Own');
  }

  /** @returns null unless such requests fail. */
  of(scope: FailureScope): StoreProblem | null {
    this.#expire();
    return this.#byScope.get(scope)?.problem ?? null;
  }

  /** Logs only the first of a series. @returns the error. */
  note(scope: FailureScope, error: WalrusError, sizeBytes = 0): WalrusError {
    const { clock, logger } = this.#context;
    this.#expire();
    const known = this.#byScope.get(scope);
    const lastMs = clock.monotonicMs();
    if (known === undefined)
      logger.log('warn', 'cannot use the object store', { scope, why: error.message });
    const { sinceMs = lastMs, passedBytes = -1, failedBytes = Infinity } = known ?? {};
    this.#byScope.set(scope, {
      problem: storeProblemOf(error) ?? 'Failed',
      message: error.message,
      sinceMs,
      lastMs,
      passedBytes,
      failedBytes: sizeBytes > passedBytes ? Math.min(sizeBytes, failedBytes) : failedBytes,
    });
    return error;
  }

  /** Notes a success. The end of an outage also ends the failures that it explains. */
  clear(scope: FailureScope, sizeBytes = 0): void {
    const known = this.#byScope.get(scope);
    if (known === undefined) return;
    known.passedBytes = Math.max(known.passedBytes, sizeBytes);
    if (sizeBytes < known.failedBytes) return;
    for (const each of [scope, ...this.#explainedBy(scope)]) this.#byScope.delete(each);
    this.#context.logger.log('info', 'the object store works again', { scope });
  }

  /** Called while no probe runs, which could end them. */
  forgetOutages(): void {
    for (const scope of this.#byScope.keys()) if (scope in OUTAGES) this.#byScope.delete(scope);
  }

  /** An outage is listed once. */
  list(): StoreFailure[] {
    const { self, clock } = this.#context;
    this.#expire();
    const explained = [...this.#byScope.keys()].flatMap((scope) => this.#explainedBy(scope));
    return [...this.#byScope]
      .filter(([scope]) => !explained.includes(scope))
      .map(([scope, { problem, message, sinceMs }]) => ({
        nodeId: self.nodeId,
        problem,
        message,
        ageMs: Math.round(clock.monotonicMs() - sinceMs),
        scope,
        ...WITH_BACKUPS[scope],
      }));
  }

  #explainedBy(scope: FailureScope): FailureScope[] {
    const problem = this.#byScope.get(scope)?.problem;
    return OUTAGES[scope]?.filter((each) => this.#byScope.get(each)?.problem === problem) ?? [];
  }

  #expire(): void {
    for (const [scope, { lastMs }] of this.#byScope) {
      const isOld = this.#context.clock.monotonicMs() - lastMs > REMEMBERED_MS;
      if (isOld && !(scope in OUTAGES)) this.#byScope.delete(scope);
    }
  }
}
