/** The passwords of all users, as far as a node knows them: what checks them. */
import type { ScramVerifier } from '../../../base/access.ts';
import type { Clock } from '../../../base/clock.ts';
import { concatBytes } from '../../../base/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { Random } from '../../../base/random.ts';
import { decoyVerifier, isPassword } from '../../../protocol/scram.ts';
import type { ScramMath, ScramMechanism } from '../../../protocol/scram.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { userOf } from '../../state/access.ts';

/** To check a password that is sent takes milliseconds, in which the node does nothing else. */
const CHECK_INTERVAL_MS = 50;
/** How long such a check may wait for its turn. */
const CHECK_DELAY_MAX_MS = 5000;

export class Passwords {
  readonly math: ScramMath;
  readonly random: Random;
  readonly clock: Clock;
  readonly #metadata: MetadataService;
  #nextCheckMs = 0;

  constructor(options: {
    readonly math: ScramMath;
    readonly random: Random;
    readonly clock: Clock;
    readonly metadata: MetadataService;
  }) {
    this.math = options.math;
    this.random = options.random;
    this.clock = options.clock;
    this.#metadata = options.metadata;
  }

  /** Whether there is such a user. No client may learn the answer. */
  hasUser(userName: string): boolean {
    return userOf(this.#metadata.metadata, userName) !== undefined;
  }

  /** What checks the password of a user. No password fits that of a name that nobody has. */
  verifierOf(userName: string, mechanism: ScramMechanism): ScramVerifier {
    const user = userOf(this.#metadata.metadata, userName);
    if (user !== undefined) return mechanism === 'SCRAM-SHA-256' ? user.sha256 : user.sha512;
    return decoyVerifier(this.math, mechanism, this.#secret(), userName);
  }

  /**
   * The same on all nodes: what they keep of the passwords of the first user, which no client ever
   * gets. Without users, there is nothing to hide.
   */
  #secret(): Uint8Array {
    const { users } = this.#metadata.metadata;
    let first: string | null = null;
    for (const name of users.keys()) if (first === null || name < first) first = name;
    const user = first === null ? undefined : users.get(first);
    return user === undefined
      ? new Uint8Array(1)
      : concatBytes([user.sha256.serverKey, user.sha512.serverKey]);
  }

  /**
   * Checks a password that was sent.
   * @throws {WalrusError} OVERLOADED if too many wait for it.
   */
  async check(userName: string, password: string): Promise<boolean> {
    const nowMs = this.clock.monotonicMs();
    const atMs = Math.max(nowMs, this.#nextCheckMs);
    if (atMs > nowMs + CHECK_DELAY_MAX_MS) {
      throw new WalrusError('OVERLOADED', 'overloaded: too many clients sign in, try again');
    }
    this.#nextCheckMs = atMs + CHECK_INTERVAL_MS;
    if (atMs > nowMs) {
      await new Promise<void>((resolve) => this.clock.setTimer(atMs - nowMs, resolve));
    }
    const mechanism = 'SCRAM-SHA-256';
    return isPassword(this.math, mechanism, password, this.verifierOf(userName, mechanism));
  }
}
