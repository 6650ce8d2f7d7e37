/**
 * Signing in on one connection: by SCRAM in any protocol that can carry its messages, or with the
 * password itself where the connection is encrypted.
 *
 * Guessing is slow: one attempt at a time, a pause after each failure, and few failures for a
 * connection. A name that nobody has takes the same course as a wrong password.
 */
import { WalrusError } from '../../../base/errors.ts';
import { randomHex } from '../../../base/random.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../../protocol/client/authenticate.ts';
import {
  SCRAM_MECHANISMS,
  challenge,
  checkProof,
  readScramStart,
} from '../../../protocol/scram.ts';
import type { ScramChallenge, ScramMechanism } from '../../../protocol/scram.ts';
import type { Caller } from './accessControl.ts';
import type { AuditEvent, AuditLog } from './auditLog.ts';
import type { Passwords } from './passwords.ts';

const NONCE_BYTES = 18;
export const FAILURE_PAUSE_MS = 1000;
/** After so many, only a new connection can sign in. */
export const FAILURE_COUNT_MAX = 3;

export class SignIn {
  readonly #caller: Caller;
  readonly #passwords: Passwords | null;
  readonly #audit: AuditLog;
  #challenge: ScramChallenge | null = null;
  #isBusy = false;
  #failureCount = 0;

  constructor(caller: Caller, passwords: Passwords | null, audit: AuditLog) {
    this.#caller = caller;
    this.#passwords = passwords;
    this.#audit = audit;
  }

  /** The connection came with a certificate that names its user. */
  byCertificate(): void {
    this.#record({ user: this.#caller.user, outcome: 'done', what: 'certificate' });
  }

  /** The port does not take the certificate, or misses one. Anybody may have chosen its name. */
  certificateRefused({ message }: WalrusError): void {
    this.#record({ outcome: 'failed', what: 'certificate', reason: message });
  }

  /**
   * Answers the next message of SCRAM.
   * @throws {WalrusError} AUTHENTICATION_FAILED, MALFORMED
   */
  async scram({ mechanism, message }: AuthenticateRequest): Promise<AuthenticateResponse> {
    const passwords = this.#begin();
    const pending = this.#challenge;
    this.#challenge = null;
    if (pending === null) {
      const known = checkMechanism(mechanism);
      const start = readScramStart(message);
      const verifier = passwords.verifierOf(start.userName, known);
      const nonce = randomHex(passwords.random, NONCE_BYTES);
      this.#challenge = challenge(known, start, verifier, nonce);
      return { message: this.#challenge.message, isDone: false };
    }
    const answer = checkProof(passwords.math, pending, message);
    const { userName } = pending.start;
    if (answer === null) throw await this.#failed(passwords, userName, pending.mechanism);
    this.#signedIn(userName, pending.mechanism);
    return { message: answer, isDone: true };
  }

  /**
   * Signs in with a password that was sent.
   * @throws {WalrusError} AUTHENTICATION_FAILED, OVERLOADED
   */
  async password(userName: string, password: string): Promise<void> {
    const passwords = this.#begin();
    if (!this.#caller.isEncrypted) {
      throw refused('the password came without TLS, so change it, and connect with TLS');
    }
    this.#isBusy = true;
    try {
      if (await passwords.check(userName, password)) this.#signedIn(userName, 'password');
      else throw await this.#failed(passwords, userName, 'password');
    } finally {
      this.#isBusy = false;
    }
  }

  /** @throws {WalrusError} AUTHENTICATION_FAILED if this connection may not try now. */
  #begin(): Passwords {
    const { user, hasPassword } = this.#caller;
    if (this.#passwords === null) throw refused('this node has no passwords');
    if (hasPassword)
      throw refused(`this connection belongs to ${user}, connect again for another user`);
    if (this.#isBusy) throw refused('the last attempt on this connection is not answered yet');
    if (this.#failureCount >= FAILURE_COUNT_MAX) {
      throw refused('it has failed too often on this connection, connect again');
    }
    return this.#passwords;
  }

  #signedIn(user: string, what: string): void {
    this.#caller.user = user;
    this.#caller.hasPassword = true;
    this.#record({ user, outcome: 'done', what });
  }

  #record(attempt: Omit<AuditEvent, 'event' | 'address'>): void {
    this.#audit.record({ event: 'sign-in', ...attempt, address: this.#caller.address });
  }

  async #failed(passwords: Passwords, user: string, what: string): Promise<WalrusError> {
    // The pause begins first, so that its end does not tell whether a line was written.
    const pause = new Promise<void>((end) => passwords.clock.setTimer(FAILURE_PAUSE_MS, end));
    // A name that nobody has may be a password in the wrong place.
    this.#record({ ...(passwords.hasUser(user) ? { user } : {}), outcome: 'failed', what });
    this.#failureCount += 1;
    this.#isBusy = true;
    await pause;
    this.#isBusy = false;
    return refused('the user name and the password do not belong together');
  }
}

function refused(reason: string): WalrusError {
  return new WalrusError('AUTHENTICATION_FAILED', `Cannot sign in: ${reason}`);
}

function checkMechanism(mechanism: string): ScramMechanism {
  if (Object.hasOwn(SCRAM_MECHANISMS, mechanism)) return mechanism as ScramMechanism;
  const known = Object.keys(SCRAM_MECHANISMS).join(' and ');
  throw refused(`this node knows ${known}, not "${mechanism.slice(0, 40)}"`);
}
