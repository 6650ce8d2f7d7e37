/** Gives one user the credentials, ACLs and quotas of its WalrusUser, and writes down how it is. */
import { type WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isOfTeam } from '../api/declared.ts';
import type { UserJudgement } from '../api/userReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { authenticationOf, ownSecretOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser, WalrusUserStatus } from '../api/walrusUser.ts';
import { UserCertificates } from '../apply/userCertificates.ts';
import { UserSecrets } from '../apply/userSecrets.ts';
import type { UserPassword } from '../apply/userSecrets.ts';
import { isKubeError, isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import type { PasswordOrigins } from '../observe/passwordOrigins.ts';
import { isSilence } from '../observe/topicClient.ts';
import type { UserClient } from '../observe/userClient.ts';
import { withinGrant } from '../plan/grants/teamUsers.ts';
import { missingSupport } from '../plan/security/identities.ts';
import {
  UNKNOWN_KEY,
  acceptedPart,
  afterChange,
  appliedKeyOf,
  foundOf,
  hasUnenforcedAcls,
  isUserPaused,
  planRevocations,
  restrictionOf,
  statusBefore,
  userChange,
  userStatusOf,
  userWords,
} from '../plan/security/users.ts';
import type { FoundUser, KnownUsers, UserFacts } from '../plan/security/users.ts';
import { changeAcls, removeAcls } from './aclChanges.ts';
import { Reports } from './reports.ts';
import type { ReportsOptions } from './reports.ts';

export interface UserKeeperOptions extends ReportsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly clock: Clock;
  readonly term: Term;
}

/** A pass over a cluster that answers. */
export interface Visit {
  readonly cluster: WalrusCluster;
  readonly admin: UserClient['admin'];
  /** '' without TLS. */
  readonly ca: string;
  readonly known: KnownUsers;
  /** The users that are not reported yet, by UID, with their latest status. */
  readonly unreported: Map<string, WalrusUser>;
  /** The passwords that the operator has generated for users beside the cluster, by name. */
  readonly generated: Map<string, string>;
  readonly origins: PasswordOrigins;
  canAuthenticate(user: string, password: string): Promise<boolean>;
}

interface Changed {
  /** What the cluster has now. */
  readonly found: FoundUser;
  /** Why an ACL or a quota is not applied. */
  readonly rejection: WalrusError | null;
}

type AppliedPassword = Pick<UserPassword, 'version' | 'key'>;

interface Outcome extends Changed, Omit<UserFacts, 'found'> {
  readonly judgement: UserJudgement;
}

export class UserKeeper {
  readonly #options: UserKeeperOptions;
  readonly #secrets: UserSecrets;
  readonly #certificates: UserCertificates;
  readonly #reports: Reports;
  /**
   * By UID: the source of the password that the cluster has. It is kept until the status
   * has it, because that write can conflict, and the watch lags.
   */
  readonly #appliedPasswords = new Map<string, AppliedPassword>();
  /** The UIDs of users with a generated password that the cluster has not recorded as such yet. */
  readonly #justSet = new Set<string>();

  constructor(options: UserKeeperOptions) {
    this.#options = options;
    this.#secrets = new UserSecrets(options);
    this.#certificates = new UserCertificates(options);
    this.#reports = new Reports(options);
  }

  /** @returns false if it is worth trying again soon. */
  async keep(visit: Visit, declared: WalrusUser): Promise<boolean> {
    const { user, problems } = withinGrant(visit.cluster, declared);
    try {
      const { judgement, rejection, ...facts } = await this.#apply(visit, user);
      const shortfall = judgement[0] === 'True' ? findShortfall(visit, user, problems) : null;
      await this.writeStatus(
        latest(visit, user),
        rejection === null ? (shortfall ?? judgement) : ['False', 'Refused', rejection.message],
        facts,
      );
      return !isBrief(rejection);
    } catch (error) {
      if (!isOwnProblem(user, error)) throw error;
      await this.writeStatus(latest(visit, user), ['False', 'Refused', error.message]);
      return !isBrief(error);
    }
  }

  async #apply(visit: Visit, user: WalrusUser): Promise<Outcome> {
    if (isUserPaused(visit.cluster, userNameOf(user)))
      return { judgement: USER_PAUSED, ...(await this.#change(visit, user)) };
    return authenticationOf(user) === 'Password'
      ? await this.#keepWithPassword(visit, user)
      : await this.#keepWithoutPassword(visit, user);
  }

  /** Renews the certificate of a user in a paused cluster. */
  async renewCertificate(cluster: WalrusCluster, user: WalrusUser): Promise<void> {
    if (isUserPaused(cluster, userNameOf(user))) return;
    try {
      await this.#certificates.renew(cluster, user, this.#options.clock.wallMs());
    } catch (error) {
      if (!isOwnProblem(user, error)) throw error;
      const message = `The certificate could not be renewed: ${error.message}`;
      await this.#options.events.record(user, { type: 'Warning', reason: 'Refused', message });
    }
  }

  /** Only removes the allow ACLs that the spec no longer has. That needs no status. */
  async revoke({ admin, known }: Visit, user: WalrusUser): Promise<void> {
    const change = restrictionOf(userChange(user, foundOf(known, userNameOf(user))));
    await removeAcls({ admin, term: this.#options.term }, change?.remove ?? []);
  }

  async writeStatus(
    user: WalrusUser,
    judgement: UserJudgement,
    facts: UserFacts = {},
  ): Promise<void> {
    const nowMs = this.#options.clock.wallMs();
    await this.#reports.write(user, userStatusOf(user, judgement, { facts, nowMs }));
  }

  /** Without its password, a user gains no rights. But it loses them whatever else is wrong. */
  async #keepWithPassword(visit: Visit, user: WalrusUser): Promise<Outcome> {
    const password = await this.#keepPassword(visit, user).catch(async (error: unknown) => {
      if (isOwnProblem(user, error) || isOutage(error)) await this.#change(visit, user, 'restrict');
      throw error;
    });
    if (typeof password === 'string') {
      const changed = await this.#change(visit, user, 'restrict');
      return { judgement: ['False', 'SecretUnusable', password], ...changed };
    }
    const changed = await this.#change(visit, user);
    if (password === null)
      return { judgement: ['True', 'PasswordKept', keptMessage(user)], ...changed };
    const { secretName, version: passwordVersion, key: passwordKey } = password;
    const login = { ca: visit.ca, password: password.password };
    const remark = await this.#secrets.keepProperties(visit.cluster, user, login);
    return {
      judgement: ['True', 'AsDeclared', remark],
      ...changed,
      secretName,
      passwordVersion,
      passwordKey,
    };
  }

  /** @returns the password, why there is none, or null if only the user knows it. */
  async #keepPassword(visit: Visit, user: WalrusUser): Promise<UserPassword | string | null> {
    const { cluster, ca, known, generated, origins } = visit;
    const name = userNameOf(user);
    const recall = async (): Promise<string | null> => {
      const former = generated.get(name);
      if (former !== undefined && (await visit.canAuthenticate(name, former))) return former;
      generated.delete(name);
      return null;
    };
    const isThere = known.names.has(name);
    const password = await this.#secrets.passwordOf(cluster, user, {
      ca,
      isThere,
      recall,
      isGenerated: () => origins.isGenerated(name),
    });
    if (password !== null && 'problem' in password) return password.problem;
    if (password !== null) await this.#setPassword(visit, user, password);
    if (user.spec.password === undefined) await this.#recordOrigin(visit, user, password);
    if (password === null) return null;
    if (user.spec.password === undefined && !isOfTeam(user)) generated.set(name, password.password);
    else generated.delete(name);
    return password;
  }

  /** Setting a password clears its origin, so one that a person set never counts as generated. */
  async #recordOrigin(
    visit: Visit,
    user: WalrusUser,
    password: UserPassword | null,
  ): Promise<void> {
    const { uid } = user.metadata;
    const name = userNameOf(user);
    const isJustSet = this.#justSet.has(uid);
    if (!isJustSet && !(await visit.origins.isUnrecorded(name))) return;
    const isGenerated =
      password !== null && (isJustSet || (await visit.canAuthenticate(name, password.password)));
    assertHeld(this.#options.term);
    if (await visit.origins.record(name, isGenerated)) this.#justSet.delete(uid);
  }

  /** ACLs come first: removing one must take effect whatever else is wrong. */
  async #keepWithoutPassword(visit: Visit, user: WalrusUser): Promise<Outcome> {
    const { cluster } = visit;
    const changed = await this.#change(visit, user);
    const missing = missingSupport(cluster, user);
    const hasClientCa = cluster.spec.security?.tls?.clientCaSecretName !== undefined;
    if (missing !== null || authenticationOf(user) !== 'Certificate' || hasClientCa)
      return { judgement: missing ?? ['True', 'AsDeclared', ''], ...changed };
    const problem = await this.#certificates.keep(cluster, user, this.#options.clock.wallMs());
    if (problem !== null) return { judgement: ['False', 'SecretUnusable', problem], ...changed };
    return { judgement: ['True', 'AsDeclared', ''], ...changed, secretName: ownSecretOf(user) };
  }

  async #change(
    visit: Visit,
    user: WalrusUser,
    extent: 'all' | 'restrict' = 'all',
  ): Promise<Changed> {
    const { clock, term } = this.#options;
    const { admin } = visit;
    const name = userNameOf(user);
    const before = foundOf(visit.known, name);
    const isPaused = isUserPaused(visit.cluster, name);
    const whole = isPaused ? planRevocations(user, before) : userChange(user, before);
    const change = acceptedPart(visit.cluster, extent === 'all' ? whole : restrictionOf(whole));
    if (change === null) return { found: before, rejection: null };
    const status = statusBefore(latest(visit, user), change, clock.wallMs());
    await this.#writeAhead(visit, user, status).catch(async (error: unknown) => {
      if (isOutage(error)) await this.revoke(visit, user);
      throw error;
    });
    const { applied, rejection } = await changeAcls({ admin, term }, change);
    assertHeld(term);
    if (Object.keys(change.quotas).length > 0) await admin.alterUserQuotas(name, change.quotas);
    const done = { ...change, ...applied };
    const words = userWords(done);
    if (words !== '') await this.#record(user, words);
    return { found: afterChange(before, done), rejection };
  }

  async #writeAhead(visit: Visit, user: WalrusUser, status: WalrusUserStatus): Promise<void> {
    const written = await this.#reports.write(latest(visit, user), status);
    visit.unreported.set(user.metadata.uid, written);
  }

  async #setPassword(visit: Visit, user: WalrusUser, password: UserPassword): Promise<void> {
    const { admin, known } = visit;
    const { metadata, status } = user;
    const name = userNameOf(user);
    const { version, key } = password;
    const exists = known.names.has(name);
    // Setting the same password again would invalidate the user's HTTP session tokens.
    const isSet = exists && (await this.#hasPassword(visit, user, password));
    if (!isSet) {
      // After an interruption, the spec may return to a source whose password the cluster has lost.
      this.#appliedPasswords.delete(metadata.uid);
      if (status?.passwordVersion !== undefined)
        await this.#writeAhead(visit, user, { ...status, passwordVersion: '' });
      assertHeld(this.#options.term);
      await admin.upsertUser({ name, password: password.password });
      if (user.spec.password === undefined) this.#justSet.add(metadata.uid);
    }
    const isReported = isSet && version === status?.passwordVersion && key === status.passwordKey;
    if (isReported) this.#appliedPasswords.delete(metadata.uid);
    else this.#appliedPasswords.set(metadata.uid, { version, key });
    if (isSet) return;
    const what = exists ? 'has the password of' : 'was created with the password in';
    await this.#record(user, `The user ${name} ${what} the Secret ${password.secretName}`);
  }

  /** Whether the user's password was last set from this source. */
  async #hasPassword(visit: Visit, user: WalrusUser, password: UserPassword): Promise<boolean> {
    const { version, key } = this.#appliedPasswords.get(user.metadata.uid) ?? {
      version: user.status?.passwordVersion ?? '',
      key: appliedKeyOf(user),
    };
    const versions = [password.version, password.earlierVersion];
    if (versions.includes(version) && key !== UNKNOWN_KEY) return key === password.key;
    // A stored status may lack the key, or the cluster's id before the version.
    if (!versions.some((each) => each === version || each?.endsWith(`/${version}`))) return false;
    return await visit.canAuthenticate(userNameOf(user), password.password);
  }

  async #record(user: WalrusUser, message: string): Promise<void> {
    await this.#options.events.record(user, { type: 'Normal', reason: 'UserChanged', message });
  }
}

/** Returns why a user that works is still not as declared, or null. */
function findShortfall(
  { cluster }: Visit,
  user: WalrusUser,
  ungranted: readonly string[],
): UserJudgement | null {
  if (ungranted.length > 0)
    return ['False', 'NotGranted', `Only the granted part is applied: ${ungranted.join('; ')}`];
  return hasUnenforcedAcls(cluster, user) ? NOT_ENFORCED : null;
}

/** The object with what this pass has written into its status. */
function latest({ unreported }: Visit, user: WalrusUser): WalrusUser {
  return { ...(unreported.get(user.metadata.uid) ?? user), spec: user.spec };
}

/** A new cluster has all features within seconds. */
function isBrief(error: unknown): boolean {
  return isWalrusError(error, 'FEATURE_UNAVAILABLE');
}

/** A conflict is none: the next pass follows at once, and makes the whole change. */
function isOutage(error: unknown): boolean {
  return isKubeError(error) && error.status !== 409;
}

/** Whether the other users can continue. A team controls what its namespace answers. */
function isOwnProblem(user: WalrusUser, error: unknown): error is Error {
  if (isWalrusError(error)) return !isSilence(error);
  return isOfTeam(user) ? isKubeError(error) : isRefusal(error);
}

const NOT_ENFORCED: UserJudgement = [
  'False',
  'NotEnforced',
  'Its ACLs have no effect, because access control is off and anybody may do anything. See "Close the client port" in docs/kubernetes-security.md',
];

const USER_PAUSED: UserJudgement = [
  'False',
  'Paused',
  'An administrator has paused the user, so only revocations apply until it is removed from spec.pausedUsers of the WalrusCluster',
];

const KEPT =
  'The user existed before, and keeps its password. Name a Secret in spec.password to change it';

/** The API server fills in `Delete`, so the operator cannot tell whether anybody chose it. */
function keptMessage(user: WalrusUser): string {
  if (user.spec.deletionPolicy !== 'Delete' || isOfTeam(user)) return KEPT;
  return `${KEPT}. Deleting this WalrusUser deletes the user: set spec.deletionPolicy to Retain to keep it`;
}
