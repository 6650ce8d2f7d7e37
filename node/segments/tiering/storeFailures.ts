/** What has last gone wrong with a node's stores, and since when. */
import type { WalrusError } from '../../../base/errors.ts';
import { storeProblemOf } from '../../../base/objectStore.ts';
import type { StoreProblem } from '../../../base/objectStore.ts';
import type { StoreFailure } from '../../../protocol/admin/tiering.ts';
import type { TieringContext } from './settings.ts';

/** How long a failure that no probe repeats is reported, unless a later request succeeds. */
const REMEMBERED_MS = 300_000;

/** `Own`: reads and writes of the cluster's own store. */
export type FailureScope = NonNullable<StoreFailure['only']> | 'Own';

interface Failing {
  readonly error: WalrusError;
  readonly sinceMs: number;
  readonly lastMs: number;
}

export class StoreFailures {
  readonly #context: TieringContext;
  readonly #byScope = new Map<FailureScope, Failing>();

  constructor(context: TieringContext) {
    this.#context = context;
  }

  /** Why the cluster's own store cannot be used; null if it can. */
  get own(): StoreProblem | null {
    const failing = this.#byScope.get('Own');
    return failing === undefined ? null : (storeProblemOf(failing.error) ?? 'Failed');
  }

  /** Logs only the first of a series. @returns the error. */
  note(scope: FailureScope, error: WalrusError): WalrusError {
    const { clock, logger } = this.#context;
    const [known, lastMs] = [this.#byScope.get(scope), clock.monotonicMs()];
    if (known === undefined)
      logger.log('warn', 'cannot use the object store', { why: error.message });
    this.#byScope.set(scope, { error, sinceMs: known?.sinceMs ?? lastMs, lastMs });
    return error;
  }

  /** @returns whether there was a failure. */
  clear(scope: FailureScope): boolean {
    return this.#byScope.delete(scope);
  }

  list(): StoreFailure[] {
    const { self, clock } = this.#context;
    const nowMs = clock.monotonicMs();
    for (const [scope, { lastMs }] of this.#byScope) {
      if (scope !== 'Own' && nowMs - lastMs > REMEMBERED_MS) this.clear(scope);
    }
    return [...this.#byScope].map(([scope, { error, sinceMs }]) => ({
      nodeId: self.nodeId,
      problem: storeProblemOf(error) ?? 'Failed',
      message: error.message,
      ageMs: Math.round(nowMs - sinceMs),
      ...(scope === 'Own' ? {} : { only: scope }),
    }));
  }
}
