/**
 * Which user a connection has authenticated as. The name is not enough: a user who is deleted and
 * created again is another user, and must not inherit the connections of the first.
 *
 * This node sees each deletion that it applies. A snapshot can hide one, and then the creation
 * index tells. Users created below feature level 3 have none, so one who may have been recreated
 * counts as recreated: that only makes its clients authenticate again.
 */
import type { LogIndex } from '../../base/units.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { MetadataChange } from '../state/change.ts';

/** One user, from creation to deletion. It outlasts password changes. */
export interface Account {
  readonly name: string;
  readonly createdAt: LogIndex;
  /** Permanent. Only `Accounts` sets it. */
  isRevoked: boolean;
  /** One for each open connection of the user. */
  readonly onRevoked: Set<() => void>;
}

type AppliedMetadata = Pick<MetadataService, 'state' | 'onApplied'>;

export class Accounts {
  readonly #source: AppliedMetadata;
  /** At most one for each existing user. */
  readonly #accounts = new Map<string, Account>();
  #seenIndex: LogIndex;

  constructor(source: AppliedMetadata) {
    this.#source = source;
    this.#seenIndex = source.state.lastApplied;
    source.onApplied((change) => this.#revokeDeleted(change));
  }

  /** The account that has this name now; null if there is no such user. */
  of(name: string): Account | null {
    const user = this.#source.state.users.get(name);
    if (user === undefined) return null;
    return this.#accounts.getOrInsertComputed(name, () => createAccount(name, user.createdAt));
  }

  #revokeDeleted({ index, isRestored }: MetadataChange): void {
    const { users, accessRemovedAt } = this.#source.state;
    const seenIndex = this.#seenIndex;
    this.#seenIndex = index;
    if (accessRemovedAt <= seenIndex) return;
    for (const account of this.#accounts.values()) {
      const user = users.get(account.name);
      const isUncertain = isRestored && user?.createdAt === 0 && user.changedAt > seenIndex;
      if (user?.createdAt === account.createdAt && !isUncertain) continue;
      account.isRevoked = true;
      this.#accounts.delete(account.name);
      for (const notify of account.onRevoked) notify();
    }
  }
}

function createAccount(name: string, createdAt: LogIndex): Account {
  return { name, createdAt, isRevoked: false, onRevoked: new Set() };
}
