/** How long an authenticated connection may be used. */
import type { Clock, Timer } from '../../base/system/clock.ts';
import type { Account } from './accounts.ts';

/** How often a connection's password is compared with the current one. */
const PASSWORD_CHECK_MS = 5 * 60_000;
/** How long it lasts after that has failed, so that the new password can reach its client. */
const ROTATION_GRACE_MS = 10 * 60_000;

export class LoginSession {
  readonly #clock: Clock;
  #tokenTimer: Timer | null = null;
  #passwordTimer: Timer | null = null;
  #unwatchAccount: (() => void) | null = null;
  #onExpiry: (() => void) | null = null;
  #expiry: string | null = null;
  #isOver = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Why the connection must close; null while it may be used. Permanent. */
  get expiry(): string | null {
    return this.#expiry;
  }

  /** Replaces the time that its token has left. */
  renew(lifetimeMs: number): void {
    if (this.#isOver) return;
    this.#tokenTimer?.cancel();
    this.#tokenTimer = this.#expireAfter(lifetimeMs, 'The token has expired');
  }

  /** Expires at once when the user is deleted, and 10 to 15 minutes after a new password. */
  follow(account: Account, isPasswordCurrent: () => boolean): void {
    if (this.#isOver) return;
    const revoke = (): void => this.#expire(`The user ${account.name} has been deleted`);
    account.onRevoked.add(revoke);
    this.#unwatchAccount = () => account.onRevoked.delete(revoke);
    this.#checkPasswordLater(isPasswordCurrent);
  }

  /** Sets what closes the connection. It is called at once if the session has expired. */
  onExpiry(close: () => void): void {
    this.#onExpiry = close;
    if (this.#expiry !== null) close();
  }

  /** The connection has closed. */
  end(): void {
    this.#isOver = true;
    this.#onExpiry = null;
    this.#tokenTimer?.cancel();
    this.#passwordTimer?.cancel();
    this.#unwatchAccount?.();
  }

  #checkPasswordLater(isCurrent: () => boolean): void {
    this.#passwordTimer = this.#clock.setTimer(PASSWORD_CHECK_MS, () => {
      if (isCurrent()) this.#checkPasswordLater(isCurrent);
      else this.#passwordTimer = this.#expireAfter(ROTATION_GRACE_MS, 'The password has changed');
    });
  }

  #expireAfter(delayMs: number, reason: string): Timer {
    return this.#clock.setTimer(delayMs, () => this.#expire(reason));
  }

  #expire(reason: string): void {
    if (this.#expiry !== null) return;
    this.#expiry = `${reason}: connect and authenticate again`;
    // A deletion arrives while the metadata is being applied.
    this.#clock.defer(() => this.#onExpiry?.());
  }
}
