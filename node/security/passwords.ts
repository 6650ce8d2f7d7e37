/** The passwords of all users, as far as a node knows them: what checks them. */
import { isAbsent } from '../../base/access/access.ts';
import type { ScramVerifier } from '../../base/access/access.ts';
import type { Clock } from '../../base/system/clock.ts';
import { bytesEqual, concatBytes } from '../../base/binary/bytes.ts';
import type { Random } from '../../base/system/random.ts';
import { SCRAM_MECHANISMS, clientKeyOf, decoyVerifier, isPassword } from '../../protocol/scram.ts';
import type { ScramMath, ScramMechanism } from '../../protocol/scram.ts';
import { PacedBarrier } from '../metadata/pacedBarrier.ts';
import type { MetadataService } from '../metadata/types.ts';
import { userOf } from '../state/access.ts';
import { hasSessionEnded } from '../state/endedSessions.ts';
import { Accounts } from './accounts.ts';
import type { Account } from './accounts.ts';
import { PasswordQueue } from './passwordQueue.ts';
import { VerifiedPasswords } from './verifiedPasswords.ts';

/** Logins within this time share one read barrier. */
const BARRIER_INTERVAL_MS = 10;

/** What a password is checked against. */
export interface Credential {
  readonly userName: string;
  readonly mechanism: ScramMechanism;
  readonly verifier: ScramVerifier;
  /** null: there is no such credential, and no password fits the verifier. */
  readonly account: Account | null;
}

export class Passwords {
  readonly math: ScramMath;
  readonly random: Random;
  readonly clock: Clock;
  readonly verified: VerifiedPasswords;
  readonly #metadata: MetadataService;
  readonly #accounts: Accounts;
  readonly #queue: PasswordQueue;
  readonly #barrier: PacedBarrier;

  constructor(options: {
    readonly math: ScramMath;
    readonly random: Random;
    readonly clock: Clock;
    readonly metadata: MetadataService;
  }) {
    this.math = options.math;
    this.random = options.random;
    this.clock = options.clock;
    this.verified = new VerifiedPasswords(options.math);
    this.#metadata = options.metadata;
    this.#accounts = new Accounts(options.metadata);
    this.#queue = new PasswordQueue(options.clock);
    this.#barrier = new PacedBarrier({
      clock: options.clock,
      intervalMs: BARRIER_INTERVAL_MS,
      barrier: () => options.metadata.barrier(),
    });
  }

  /** Whether there is such a user. No client may find that out. */
  hasUser(userName: string): boolean {
    return userOf(this.#metadata.state, userName) !== undefined;
  }

  /** Waits until this node knows all earlier changes of users. @returns false if it does not. */
  catchUp(withinMs: number): Promise<boolean> {
    return this.#barrier.waitAtMost(withinMs);
  }

  /** @param wanted - null for a password that is sent, which either mechanism can check. */
  credentialOf(userName: string, wanted: ScramMechanism | null): Credential {
    const user = userOf(this.#metadata.state, userName);
    const lacksSha256 = user !== undefined && isAbsent(user.sha256);
    const mechanism = wanted ?? (lacksSha256 ? 'SCRAM-SHA-512' : 'SCRAM-SHA-256');
    const verifier = user?.[SCRAM_MECHANISMS[mechanism].hash];
    if (verifier !== undefined && !isAbsent(verifier)) {
      return { userName, mechanism, verifier, account: this.#accounts.of(userName) };
    }
    const decoy = decoyVerifier(this.math, mechanism, this.#secret(), userName);
    return { userName, mechanism, verifier: decoy, account: null };
  }

  /** Whether `credentialOf` would still return the same. */
  isCurrent({ userName, verifier, account }: Credential, wanted: ScramMechanism | null): boolean {
    const now = this.credentialOf(userName, wanted);
    if (now.account !== account) return false;
    return account === null || bytesEqual(now.verifier.storedKey, verifier.storedKey);
  }

  /** Whether the user has signed out of the session token with this expiry. */
  hasSessionEnded(userName: string, expiresAtMs: number): boolean {
    const user = this.#metadata.state.users.get(userName);
    return user !== undefined && hasSessionEnded(user, expiresAtMs);
  }

  /** @throws {WalrusError} FEATURE_UNAVAILABLE, or the failure of a proposal. */
  async endSession(name: string, expiresAtMs: number): Promise<void> {
    await this.#metadata.propose({ type: 'EndSession', name, expiresAtMs });
  }

  /**
   * The same on all nodes: what they keep of the passwords of the first user, which no client ever
   * gets. Without users, there is nothing to hide.
   */
  #secret(): Uint8Array {
    const { users } = this.#metadata.state;
    let first: string | null = null;
    for (const name of users.keys()) if (first === null || name < first) first = name;
    const user = first === null ? undefined : users.get(first);
    return user === undefined
      ? new Uint8Array(1)
      : concatBytes([user.sha256.serverKey, user.sha512.serverKey]);
  }

  /**
   * Derives the client key of a password that is right, in its turn like a check.
   * @throws {WalrusError} OVERLOADED
   */
  async clientKey(
    { userName, mechanism, verifier }: Credential,
    password: string,
    address: string,
  ): Promise<Uint8Array> {
    let key: Uint8Array = new Uint8Array(0);
    await this.#queue.run({ userName, address }, () => {
      key = clientKeyOf(this.math, mechanism, password, verifier);
      return true;
    });
    return key;
  }

  /**
   * Checks a password that was sent.
   * @throws {WalrusError} OVERLOADED if too many wait for it.
   */
  check(
    { userName, mechanism, verifier }: Credential,
    password: string,
    address: string,
  ): Promise<boolean> {
    return this.#queue.run({ userName, address }, () =>
      isPassword(this.math, mechanism, password, verifier),
    );
  }
}
