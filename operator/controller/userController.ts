/** The WalrusUsers: their watch, and who handles them while this operator leads. */
import { USER_KIND, USER_PLURAL } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { DeclaredObjects, missingDefinition } from './declaredObjects.ts';
import type { DeclaredOptions } from './declaredObjects.ts';
import { UserReconciler } from './userReconciler.ts';
import type { UserReconcilerOptions } from './userReconciler.ts';

/** What belongs to one term of the leader. */
export type UserTerm = Omit<UserReconcilerOptions, 'api' | 'clock' | 'logger'>;

export class UserController extends DeclaredObjects<WalrusUser> {
  constructor(options: DeclaredOptions) {
    super(options, USER_KIND, missingDefinition(USER_PLURAL, USER_KIND));
  }

  /**
   * Everything that writes belongs to this term.
   * @param clusterKeys - Of all clusters: a team's grant or object may have gone unobserved.
   */
  lead(term: UserTerm, clusterKeys: Iterable<string>): void {
    const { api, clock, logger } = this.options;
    const reconciler = new UserReconciler({ ...term, api, clock, logger });
    this.reconciler = reconciler;
    this.begin((key) => this.#work(reconciler, key));
    for (const key of clusterKeys) this.add(key);
  }

  async #work(reconciler: UserReconciler, key: string): Promise<number | null> {
    const users = this.of(key);
    // Without their API, it is not known which users are declared.
    const isServed = this.watch.absence === null;
    const revision = this.getRevision(key);
    const given = { ...this.placeOf(key), key, users, revision, isSeen: this.seenNow() };
    const delayMs = isServed ? await reconciler.reconcile(given) : null;
    if (delayMs === null && users.length === 0) this.forget(key);
    return delayMs;
  }
}
