/**
 * Authentication on one connection: by SCRAM in any protocol that can carry its messages, or with
 * a token or the password itself where the connection is encrypted.
 *
 * Guessing is slow: one attempt at a time, a pause after each failure, and few failures for a
 * connection. An unknown user name takes the same course as a wrong password.
 *
 * Clients do not retry AUTHENTICATION_FAILED, so a password is called wrong only if it was checked
 * against the cluster's current credential. Otherwise, the error is retriable.
 */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { LoginPolicy, Mechanism } from '../../base/access/logins.ts';
import { ANONYMOUS } from '../../base/access/principals.ts';
import { randomHex } from '../../base/system/random.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponse,
} from '../../protocol/client/authenticate.ts';
import { SCRAM_MECHANISMS, challenge, checkProof, readScramStart } from '../../protocol/scram.ts';
import type { ScramChallenge, ScramMechanism } from '../../protocol/scram.ts';
import type { Caller } from './authorizer.ts';
import type { AuditEvent, AuditLog } from './auditLog.ts';
import { LoginSession } from './loginSession.ts';
import type { Credential, Passwords } from './passwords.ts';
import type { Security } from './security.ts';
import { SESSION_MS, claimOf, isSigned, signToken } from './sessionTokens.ts';
import type { TokenVerifier } from './tokenVerifier.ts';

const NONCE_BYTES = 18;
const SIGNED_OUT = 'the user has signed out of this session';
/** After this time, a login continues with the users that this node knows. */
const CATCH_UP_MS_MAX = 500;
export const FAILURE_PAUSE_MS = 1000;
/** After so many, only a new connection can authenticate. */
export const FAILURE_COUNT_MAX = 3;
/** A token is checked again after this time, in case its issuer has withdrawn the key. */
const TOKEN_SESSION_MS_MAX = 60 * 60_000;

interface Attempt {
  readonly passwords: Passwords;
  /** null: the password itself is sent. */
  readonly mechanism: ScramMechanism | null;
  readonly credential: Credential;
  /** What was sent in place of a password. */
  readonly means?: string;
  /** Of a session token. */
  readonly expiresAtMs?: number;
}

export class Authenticator {
  readonly #caller: Caller;
  readonly #policy: LoginPolicy;
  readonly #passwords: Passwords | null;
  readonly #audit: AuditLog;
  #pending: (Attempt & { readonly challenge: ScramChallenge }) | null = null;
  /** The attempt that has succeeded. */
  #admitted: Attempt | null = null;
  readonly #verifyToken: TokenVerifier | null;
  readonly session: LoginSession;
  #hasOidcUser = false;
  #isBusy = false;
  #failureCount = 0;
  /** The last failure was not certain, so neither is the rejection of further attempts. */
  #isInDoubt = false;

  constructor(
    caller: Caller,
    { passwords, authorizer, verifyToken, clock }: Security,
    policy: LoginPolicy,
  ) {
    this.#policy = policy;
    this.#caller = caller;
    this.#passwords = passwords;
    this.#audit = authorizer.audit;
    this.#verifyToken = verifyToken;
    this.session = new LoginSession(clock);
  }

  /** Whether a user has authenticated with a password or a token. */
  get isDone(): boolean {
    return this.#caller.account !== null || this.#hasOidcUser;
  }

  /** Whether the client must authenticate before it is served. */
  get isOwed(): boolean {
    return this.#policy.isRequired && !this.isDone && this.#caller.user === ANONYMOUS;
  }

  /** The SASL mechanisms that the listener offers. */
  get mechanisms(): readonly string[] {
    return this.#policy.mechanisms.filter(
      (each) => each !== 'CERTIFICATE' && (each !== 'OAUTHBEARER' || this.#verifyToken !== null),
    );
  }

  /** Whether the listener accepts the tokens of an OIDC issuer. */
  get acceptsTokens(): boolean {
    return this.mechanisms.includes('OAUTHBEARER');
  }

  get #maySendSecrets(): boolean {
    return this.#caller.isEncrypted || this.#policy.allowsPlaintext;
  }

  #checkEnabled(mechanism: Mechanism): void {
    const { mechanisms } = this.#policy;
    if (!mechanisms.includes(mechanism))
      throw rejected(`this listener accepts ${mechanisms.join(', ')}, not ${mechanism}`);
  }

  /** The connection came with a certificate that names its user. */
  byCertificate(): void {
    this.#record({ user: this.#caller.user, outcome: 'done', what: 'certificate' });
  }

  /** The port does not take the certificate, or misses one. Anybody may have chosen its name. */
  certificateRejected({ message }: WalrusError): void {
    this.#record({ outcome: 'failed', what: 'certificate', reason: message });
  }

  /**
   * Handles the next message of SCRAM.
   * @throws {WalrusError} AUTHENTICATION_FAILED, MALFORMED, METADATA_UNAVAILABLE
   */
  async scram({ mechanism, message }: AuthenticateRequest): Promise<AuthenticateResponse> {
    const passwords = this.#begin();
    const pending = this.#pending;
    this.#pending = null;
    if (pending === null) {
      const known = checkMechanism(mechanism);
      this.#checkEnabled(known);
      const start = readScramStart(message);
      const attempt = await this.#busy(attemptOf(passwords, start.userName, known));
      const nonce = randomHex(passwords.random, NONCE_BYTES);
      const sent = challenge(known, start, attempt.credential.verifier, nonce);
      this.#pending = { ...attempt, challenge: sent };
      return { message: sent.message, isDone: false };
    }
    const answer = checkProof(passwords.math, pending.challenge, message);
    if (answer === null || !this.#admit(pending)) throw await this.#busy(this.#failed(pending));
    return { message: answer, isDone: true };
  }

  /**
   * Authenticates with a password that was sent.
   * @throws {WalrusError} AUTHENTICATION_FAILED, OVERLOADED, METADATA_UNAVAILABLE
   */
  async password(userName: string, password: string): Promise<void> {
    await this.#checkPassword(userName, password);
  }

  /** As `password`, for a client that repeats it. A repetition needs no quorum, and little CPU. */
  async repeatedPassword(userName: string, password: string): Promise<void> {
    const passwords = this.#begin();
    this.#checkEnabled('PLAIN');
    const credential = passwords.credentialOf(userName, null);
    const login = { userName, password, verifier: credential.verifier, host: this.#caller.host };
    const isKnown = this.#maySendSecrets && passwords.verified.has(login);
    if (isKnown && this.#admit({ passwords, credential, mechanism: null })) return;
    const { verifier } = (await this.#checkPassword(userName, password)).credential;
    passwords.verified.add({ ...login, verifier });
  }

  /** As `password`, and returns a token for `sessionToken`. */
  async openSession(
    userName: string,
    password: string,
  ): Promise<{ token: string; expiresAtMs: number }> {
    const { passwords, credential } = await this.#checkPassword(userName, password);
    const expiresAtMs = Math.floor(passwords.clock.wallMs()) + SESSION_MS;
    const clientKey = await passwords.clientKey(credential, password, this.#caller.address);
    return {
      token: signToken(passwords.math, credential, { clientKey, expiresAtMs }),
      expiresAtMs,
    };
  }

  /**
   * Authenticates with a token from any node's `openSession`.
   * @throws {WalrusError} AUTHENTICATION_FAILED, METADATA_UNAVAILABLE
   */
  async sessionToken(token: string): Promise<void> {
    const passwords = this.#begin();
    this.#checkEnabled('PLAIN');
    const { userName, expiresAtMs } = claimOf(token);
    if (expiresAtMs <= passwords.clock.wallMs())
      throw rejected('the token is malformed or has expired');
    if (passwords.hasSessionEnded(userName, expiresAtMs)) throw rejected(SIGNED_OUT);
    const isRight = ({ credential }: Attempt): boolean =>
      isSigned(passwords.math, credential, token);
    const known = {
      passwords,
      mechanism: null,
      credential: passwords.credentialOf(userName, null),
    };
    const latest = isRight(known) ? known : await this.#busy(attemptOf(passwords, userName, null));
    const attempt = { ...latest, means: 'token', expiresAtMs };
    if (!isRight(attempt) || !this.#admit(attempt)) throw await this.#busy(this.#failed(attempt));
    this.session.renew(Math.max(0, Math.min(expiresAtMs - passwords.clock.wallMs(), SESSION_MS)));
  }

  /**
   * Revokes, on all nodes, the session token that has authenticated this caller, if one has.
   * @throws {WalrusError} As `Passwords.endSession`.
   */
  async closeSession(): Promise<void> {
    if (this.#admitted?.expiresAtMs === undefined) return;
    const { passwords, credential, expiresAtMs } = this.#admitted;
    await passwords.endSession(credential.userName, expiresAtMs);
    this.#record({ user: credential.userName, outcome: 'done', what: 'sign-out' });
  }

  /**
   * For a request that lasts: the password or session token that it began with must still be valid.
   * @throws {WalrusError} AUTHENTICATION_FAILED
   */
  checkStillValid(): void {
    if (this.#admitted === null) return;
    const { passwords, credential, mechanism, expiresAtMs } = this.#admitted;
    if (!passwords.isCurrent(credential, mechanism))
      throw rejected('the password has changed, or the user has been deleted');
    if (expiresAtMs !== undefined && passwords.hasSessionEnded(credential.userName, expiresAtMs))
      throw rejected(SIGNED_OUT);
  }

  /**
   * Authenticates with an OIDC token, or extends the session with another one of the same user.
   * @param actsFor - SASL's authorization id.
   * @returns the time in ms after which the connection closes, unless this is repeated.
   * @throws {WalrusError} AUTHENTICATION_FAILED, or a retriable error.
   */
  async oidcToken(token: string, actsFor = ''): Promise<number> {
    const passwords = this.#begin({ isRenewal: this.#hasOidcUser });
    try {
      const { user, groups, lifetimeMs } = await this.#busy(this.#checkToken(passwords, token));
      if (![user, user.slice(user.indexOf(':') + 1), ''].includes(actsFor))
        throw rejected("the authorization id is not the token's user");
      const sessionMs = Math.min(lifetimeMs, TOKEN_SESSION_MS_MAX);
      this.#caller.user = user;
      this.#caller.groups = groups;
      this.#hasOidcUser = true;
      this.#failureCount = 0;
      this.session.renew(sessionMs);
      this.#record({ user, outcome: 'done', what: 'OIDC' });
      return sessionMs;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (!error.retriable) this.#failureCount += 1;
      this.#record({ outcome: 'failed', what: 'OIDC', reason: error.message });
      throw error;
    }
  }

  async #checkToken(passwords: Passwords, token: string): ReturnType<TokenVerifier> {
    if (this.#verifyToken === null) throw rejected('this node trusts no OIDC issuer');
    this.#checkEnabled('OAUTHBEARER');
    if (!this.#maySendSecrets) throw rejected('tokens need TLS');
    const verified = await this.#verifyToken(token);
    const { user } = verified;
    if (passwords.hasUser(user)) throw rejected(`${user} is a user with a password`);
    if (this.#hasOidcUser && user !== this.#caller.user)
      throw rejected(`this connection belongs to ${this.#caller.user}, not to ${user}`);
    return verified;
  }

  async #checkPassword(userName: string, password: string): Promise<Attempt> {
    const passwords = this.#begin();
    this.#checkEnabled('PLAIN');
    if (!this.#maySendSecrets) {
      throw rejected('the password was sent without TLS, so change it and connect with TLS');
    }
    const attempt = await this.#busy(attemptOf(passwords, userName, null));
    const isRight = await this.#busy(
      passwords.check(attempt.credential, password, this.#caller.address),
    );
    if (!isRight || !this.#admit(attempt)) throw await this.#busy(this.#failed(attempt));
    return attempt;
  }

  async #busy<Result>(step: Promise<Result>): Promise<Result> {
    this.#isBusy = true;
    try {
      return await step;
    } finally {
      this.#isBusy = false;
    }
  }

  /** @throws {WalrusError} AUTHENTICATION_FAILED if this connection may not try now. */
  #begin({ isRenewal = false } = {}): Passwords {
    const { user } = this.#caller;
    if (this.#passwords === null) throw rejected('this node has no passwords');
    if (this.isDone && !isRenewal)
      throw rejected(`this connection belongs to ${user}, connect again for another user`);
    if (this.#isBusy) throw rejected('the last attempt on this connection is still in progress');
    if (this.#failureCount >= FAILURE_COUNT_MAX) {
      const error = rejected('too many failed attempts on this connection, connect again');
      throw this.#isInDoubt ? new WalrusError('CONNECTION_FAILED', error.message) : error;
    }
    return this.#passwords;
  }

  /** The password is right. @returns false if its user has been deleted in the meantime. */
  #admit(attempt: Attempt): boolean {
    const { passwords, credential, mechanism, means = 'password' } = attempt;
    const { account } = credential;
    if (account === null || account.isRevoked) return false;
    this.#admitted = attempt;
    this.#caller.user = account.name;
    this.#caller.account = account;
    this.session.follow(account, () => passwords.isCurrent(credential, mechanism));
    this.#record({ user: account.name, outcome: 'done', what: mechanism ?? means });
    return true;
  }

  #record(attempt: Omit<AuditEvent, 'event' | 'address'>): void {
    this.#audit.record({ event: 'sign-in', ...attempt, address: this.#caller.address });
  }

  async #failed({
    passwords,
    credential,
    mechanism,
    means = 'password',
  }: Attempt): Promise<WalrusError> {
    // The pause begins first, so that its end does not tell whether a line was written.
    const pause = new Promise<void>((end) => passwords.clock.setTimer(FAILURE_PAUSE_MS, end));
    const { userName: user } = credential;
    const what = mechanism ?? means;
    // An unknown user name may be a password in the wrong place.
    this.#record({ ...(passwords.hasUser(user) ? { user } : {}), outcome: 'failed', what });
    this.#failureCount += 1;
    const hasCaughtUp = await passwords.catchUp(FAILURE_PAUSE_MS);
    const isCertain = hasCaughtUp && passwords.isCurrent(credential, mechanism);
    this.#isInDoubt = !isCertain;
    await pause;
    if (isCertain) return rejected(`invalid user name or ${means}`);
    const message = 'Cannot check the password: this node may lack the latest changes of users';
    return new WalrusError('METADATA_UNAVAILABLE', `${message}, try again`);
  }
}

async function attemptOf(
  passwords: Passwords,
  userName: string,
  mechanism: ScramMechanism | null,
): Promise<Attempt> {
  // The user may just have been created through another node.
  await passwords.catchUp(CATCH_UP_MS_MAX);
  return { passwords, mechanism, credential: passwords.credentialOf(userName, mechanism) };
}

function rejected(reason: string): WalrusError {
  return new WalrusError('AUTHENTICATION_FAILED', `Cannot authenticate: ${reason}`);
}

function checkMechanism(mechanism: string): ScramMechanism {
  if (Object.hasOwn(SCRAM_MECHANISMS, mechanism)) return mechanism as ScramMechanism;
  const known = Object.keys(SCRAM_MECHANISMS).join(' and ');
  throw rejected(`this node supports ${known}, not "${mechanism.slice(0, 40)}"`);
}
