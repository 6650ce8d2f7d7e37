/** Gives one user the credentials, ACLs and quotas of its WalrusUser, and writes down how it is. */
import { isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isOfTeam } from '../api/declared.ts';
import type { UserJudgement } from '../api/userReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { authenticationOf, ownSecretOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { UserCertificates } from '../apply/userCertificates.ts';
import { UserSecrets } from '../apply/userSecrets.ts';
import type { UserPassword } from '../apply/userSecrets.ts';
import { isKubeError, isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { isSilence } from '../observe/topicClient.ts';
import type { UserClient } from '../observe/userClient.ts';
import { withinGrant } from '../plan/grants/teamUsers.ts';
import { missingSupport } from '../plan/security/identities.ts';
import {
  afterChange,
  foundOf,
  restrictionOf,
  statusBefore,
  userChange,
  userStatusOf,
  userWords,
} from '../plan/security/users.ts';
import type { FoundUser, KnownUsers, UserFacts } from '../plan/security/users.ts';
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
  canAuthenticate(user: string, password: string): Promise<boolean>;
}

interface Outcome extends UserFacts {
  readonly judgement: UserJudgement;
}

export class UserKeeper {
  readonly #options: UserKeeperOptions;
  readonly #secrets: UserSecrets;
  readonly #certificates: UserCertificates;
  readonly #reports: Reports;
  /**
   * By UID: the version of the Secret whose password the cluster has. It is kept until the status
   * has it, because that write can conflict, and the watch lags.
   */
  readonly #appliedVersions = new Map<string, string>();

  constructor(options: UserKeeperOptions) {
    this.#options = options;
    this.#secrets = new UserSecrets(options);
    this.#certificates = new UserCertificates(options);
    this.#reports = new Reports(options);
  }

  /** @returns false if it is worth trying again soon. */
  async keep(visit: Visit, declared: WalrusUser): Promise<boolean> {
    const { user, problems } = withinGrant(visit.cluster, declared);
    const latest = (): WalrusUser => ({
      ...(visit.unreported.get(user.metadata.uid) ?? user),
      spec: user.spec,
    });
    try {
      const { judgement, ...facts } =
        authenticationOf(user) === 'Password'
          ? await this.#keepWithPassword(visit, user)
          : await this.#keepWithoutPassword(visit, user);
      const isPartial = judgement[0] === 'True' && problems.length > 0;
      const message = `Only the granted part is applied: ${problems.join('; ')}`;
      await this.writeStatus(
        latest(),
        isPartial ? ['False', 'NotGranted', message] : judgement,
        facts,
      );
      return true;
    } catch (error) {
      if (!isOwnProblem(user, error)) throw error;
      await this.writeStatus(latest(), ['False', 'Refused', error.message]);
      // A new cluster has all features within seconds.
      return !isWalrusError(error, 'FEATURE_UNAVAILABLE');
    }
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
      if (isOwnProblem(user, error)) await this.#change(visit, user, 'restrict');
      throw error;
    });
    if (typeof password === 'string') {
      const found = await this.#change(visit, user, 'restrict');
      return { judgement: ['False', 'SecretUnusable', password], found };
    }
    const found = await this.#change(visit, user);
    if (password === null) return { judgement: ['True', 'PasswordKept', keptMessage(user)], found };
    const { secretName, version: passwordVersion } = password;
    const login = { ca: visit.ca, password: password.password };
    const remark = await this.#secrets.keepProperties(visit.cluster, user, login);
    return { judgement: ['True', 'AsDeclared', remark], found, secretName, passwordVersion };
  }

  /** @returns the password, why there is none, or null if only the user knows it. */
  async #keepPassword(visit: Visit, user: WalrusUser): Promise<UserPassword | string | null> {
    const { cluster, ca, known, generated } = visit;
    const name = userNameOf(user);
    const recall = async (): Promise<string | null> => {
      const former = generated.get(name);
      if (former !== undefined && (await visit.canAuthenticate(name, former))) return former;
      generated.delete(name);
      return null;
    };
    const isThere = known.names.has(name);
    const password = await this.#secrets.passwordOf(cluster, user, { ca, isThere, recall });
    if (password === null) return null;
    if ('problem' in password) return password.problem;
    await this.#setPassword(visit, user, password);
    if (user.spec.password === undefined && !isOfTeam(user)) generated.set(name, password.password);
    else generated.delete(name);
    return password;
  }

  /** ACLs come first: removing one must take effect whatever else is wrong. */
  async #keepWithoutPassword(visit: Visit, user: WalrusUser): Promise<Outcome> {
    const { cluster } = visit;
    const found = await this.#change(visit, user);
    const missing = missingSupport(cluster, user);
    const hasClientCa = cluster.spec.security?.tls?.clientCaSecretName !== undefined;
    if (missing !== null || authenticationOf(user) !== 'Certificate' || hasClientCa)
      return { judgement: missing ?? ['True', 'AsDeclared', ''], found };
    const problem = await this.#certificates.keep(cluster, user, this.#options.clock.wallMs());
    if (problem !== null) return { judgement: ['False', 'SecretUnusable', problem], found };
    return { judgement: ['True', 'AsDeclared', ''], found, secretName: ownSecretOf(user) };
  }

  /** @returns what the cluster has then. */
  async #change(
    { admin, known, unreported }: Visit,
    user: WalrusUser,
    extent: 'all' | 'restrict' = 'all',
  ): Promise<FoundUser> {
    const { clock, term } = this.#options;
    const name = userNameOf(user);
    const before = foundOf(known, name);
    const whole = userChange(user, before);
    const change = extent === 'all' ? whole : restrictionOf(whole);
    if (change === null) return before;
    const status = statusBefore(user, change, clock.wallMs());
    unreported.set(user.metadata.uid, await this.#reports.write(user, status));
    const { add, remove, limits } = change;
    assertHeld(term);
    try {
      if (add.length + remove.length > 0) await admin.alterAcls({ add, remove });
    } finally {
      // An invalid ACL must not free a user from its quotas.
      assertHeld(term);
      if (Object.keys(limits).length > 0) await admin.alterUserQuotas(name, limits);
    }
    await this.#record(user, userWords(change));
    return afterChange(before, change);
  }

  async #setPassword(
    { admin, known: { names } }: Visit,
    user: WalrusUser,
    password: UserPassword,
  ): Promise<void> {
    const name = userNameOf(user);
    const { uid } = user.metadata;
    const reported = user.status?.passwordVersion ?? '';
    const applied = this.#appliedVersions.get(uid) ?? reported;
    const isSet = names.has(name) && [password.version, password.earlierVersion].includes(applied);
    // Setting the same password again would invalidate the user's HTTP session tokens.
    if (!isSet) {
      assertHeld(this.#options.term);
      await admin.upsertUser({ name, password: password.password });
    }
    if (password.version === reported) this.#appliedVersions.delete(uid);
    else this.#appliedVersions.set(uid, password.version);
    if (isSet) return;
    const what = names.has(name) ? 'has the password of' : 'was created with the password in';
    await this.#record(user, `The user ${name} ${what} the Secret ${password.secretName}`);
  }

  async #record(user: WalrusUser, message: string): Promise<void> {
    await this.#options.events.record(user, { type: 'Normal', reason: 'UserChanged', message });
  }
}

/** Whether the other users can continue. A team controls what its namespace answers. */
function isOwnProblem(user: WalrusUser, error: unknown): error is Error {
  if (isWalrusError(error)) return !isSilence(error);
  return isOfTeam(user) ? isKubeError(error) : isRefusal(error);
}

const KEPT =
  'The user existed before, and keeps its password. Name a Secret in spec.password to change it';

/** The API server fills in `Delete`, so the operator cannot tell whether anybody chose it. */
function keptMessage(user: WalrusUser): string {
  if (user.spec.deletionPolicy !== 'Delete' || isOfTeam(user)) return KEPT;
  return `${KEPT}. Deleting this WalrusUser deletes the user: set spec.deletionPolicy to Retain to keep it`;
}
