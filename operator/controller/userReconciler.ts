/**
 * One pass over the WalrusUsers of one cluster: it asks the cluster what it has, changes what the
 * objects say, deletes users whose objects are gone, and writes down how each user is.
 */
import type { AccessRule } from '../../base/access/access.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { UserQuotas } from '../../client/index.ts';
import { OPERATOR_USER } from '../api/security.ts';
import type { UserJudgement } from '../api/userReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { authenticationOf, ownSecretOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { UserCertificates } from '../apply/userCertificates.ts';
import { UserSecrets } from '../apply/userSecrets.ts';
import type { UserPassword } from '../apply/userSecrets.ts';
import { namesOf } from '../desired/names.ts';
import { isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import type { ConnectUsers, UserClient } from '../observe/userClient.ts';
import { isSilence } from '../observe/topicClient.ts';
import { missingSupport, nameConflict } from '../plan/security/identities.ts';
import {
  afterChange,
  statusBefore,
  userChange,
  userHolders,
  userStatusOf,
  userWords,
} from '../plan/security/users.ts';
import type { FoundUser, UserFacts } from '../plan/security/users.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place, Reachable } from './place.ts';
import { Reports } from './reports.ts';
import type { ReportsOptions } from './reports.ts';

export interface UserReconcilerOptions extends ReportsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly term: Term;
  /** `namespace/name` of this installation. */
  readonly lease: string;
  readonly connect: ConnectUsers;
  /** How soon to look for changes that no watch reports: of Secrets, and by `walrus acl`. */
  readonly resyncMs: number;
}

/** The WalrusUsers that name a cluster, and what is known of it. */
export interface ClusterUsers extends Place {
  readonly users: readonly WalrusUser[];
}

/** What a cluster has. */
interface Known {
  readonly names: ReadonlySet<string>;
  readonly rules: readonly AccessRule[];
  readonly limits: readonly UserQuotas[];
}

/** A pass over a cluster that answers. */
interface Visit {
  readonly cluster: WalrusCluster;
  readonly admin: UserClient['admin'];
  /** '' without TLS. */
  readonly ca: string;
  readonly known: Known;
  /** The users that are not reported yet, by UID, with their latest status. */
  readonly untold: Map<string, WalrusUser>;
}

export class UserReconciler {
  readonly #options: UserReconcilerOptions;
  readonly #secrets: UserSecrets;
  readonly #certificates: UserCertificates;
  readonly #reports: Reports;
  /**
   * By UID: the version of a Secret that was rewritten with the same password. It is kept until the
   * status has it, because that write can conflict, and the watch lags.
   */
  readonly #rewrittenVersions = new Map<string, string>();

  constructor(options: UserReconcilerOptions) {
    this.#options = options;
    this.#secrets = new UserSecrets(options);
    this.#certificates = new UserCertificates(options);
    this.#reports = new Reports(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: ClusterUsers): Promise<number | null> {
    const { lease, resyncMs } = this.#options;
    const place = reach(given, lease, given.users[0]?.spec.cluster ?? '');
    if ('retryMs' in place) {
      if (place.why !== null) await this.#tellAll(given.users, place.why);
      return place.retryMs;
    }
    await this.#tellAll(given.users.filter(isOperator), ['False', 'Reserved', RESERVED]);
    const users = given.users.filter((user) => !isOperator(user));
    const { cluster } = place;
    const managed = await this.#secrets.managed(cluster);
    if ((managed?.size ?? 0) + users.length === 0) return null;
    if (managed === null) {
      const message = `The Secret ${namesOf(cluster).users} belongs to something else. Delete it, or give the WalrusCluster another name`;
      await this.#tellAll(users, ['False', 'SecretUnusable', message]);
      return resyncMs;
    }
    if (!cluster.spec.paused) return await this.#visit(place, { users, managed });
    await this.#tellAll(users, ['Unknown', 'ClusterPaused', PAUSED]);
    return null;
  }

  async #visit(
    { cluster, addresses, access }: Reachable,
    { users, managed }: { users: readonly WalrusUser[]; managed: ReadonlyMap<string, string> },
  ): Promise<number> {
    const untold = new Map(users.map((user) => [user.metadata.uid, user]));
    const client = await this.#options.connect(addresses, access);
    try {
      const { admin } = client;
      const { ca = '' } = access.tls ?? {};
      const visit = { cluster, admin, ca, untold, known: await look(admin) };
      const known = await this.#deleteGone(visit, managed);
      const areSettled = await this.#keepAll({ ...visit, known });
      return areSettled ? this.#options.resyncMs : RETRY_MS;
    } catch (error) {
      if (!isWalrusError(error) || !isSilence(error)) throw error;
      await this.#tellAll([...untold.values()], ['Unknown', 'ClusterUnreachable', error.message]);
      return RETRY_MS;
    } finally {
      client.abort();
    }
  }

  /**
   * Deletes the users whose objects are gone. A new object of the same name is about a new user.
   * @returns what the cluster still has.
   */
  async #deleteGone(visit: Visit, managed: ReadonlyMap<string, string>): Promise<Known> {
    const { cluster, known, untold } = visit;
    const holders = holdersOf(visit);
    const leaving = [...holders].filter(([, { spec }]) => spec.deletionPolicy === 'Delete');
    const wanted = new Map(leaving.map(([name, { metadata }]) => [name, metadata.uid]));
    const gone = new Map([...managed].filter(([, uid]) => !untold.has(uid)));
    const noted = new Map([...wanted, ...gone]);
    await this.#secrets.manage(cluster, { before: managed, after: noted });
    for (const name of gone.keys()) await this.#delete(visit, name);
    await this.#secrets.manage(cluster, { before: noted, after: wanted });
    return {
      names: new Set([...known.names].filter((name) => !gone.has(name))),
      rules: known.rules.filter(({ principal }) => !gone.has(principal)),
      limits: known.limits.filter(({ user }) => !gone.has(user)),
    };
  }

  /** @returns whether all users are as far as they can come. */
  async #keepAll(visit: Visit): Promise<boolean> {
    const users = [...visit.untold.values()];
    const holders = holdersOf(visit);
    let areSettled = true;
    for (const user of users) {
      const holder = holders.get(userNameOf(user)) ?? user;
      const conflict = nameConflict(visit.cluster, user, visit.known.names);
      if (conflict !== null) await this.#writeStatus(user, ['False', 'Reserved', conflict]);
      else if (holder !== user)
        await this.#writeStatus(user, ['False', 'DeclaredTwice', twice(holder)]);
      else if (!(await this.#reconcileUser(visit, user))) areSettled = false;
      visit.untold.delete(user.metadata.uid);
    }
    return areSettled;
  }

  /** @returns false if it is worth trying again soon. */
  async #reconcileUser(visit: Visit, user: WalrusUser): Promise<boolean> {
    const { untold } = visit;
    try {
      if (authenticationOf(user) === 'Password') await this.#keepWithPassword(visit, user);
      else await this.#keepWithoutPassword(visit, user);
      return true;
    } catch (error) {
      const isOfCluster = isWalrusError(error) && !isSilence(error);
      if (!isOfCluster && !isRefusal(error)) throw error;
      const latest = untold.get(user.metadata.uid) ?? user;
      await this.#writeStatus(latest, ['False', 'Refused', error.message]);
      // A new cluster has all features within seconds.
      return !isOfCluster || error.code !== 'FEATURE_UNAVAILABLE';
    }
  }

  async #keepWithPassword(visit: Visit, user: WalrusUser): Promise<void> {
    const { cluster, ca, known, untold } = visit;
    const isThere = known.names.has(userNameOf(user));
    const password = await this.#secrets.passwordOf(cluster, user, { ca, isThere });
    if (password !== null && 'problem' in password) {
      await this.#writeStatus(user, ['False', 'SecretUnusable', password.problem]);
      return;
    }
    await this.#setPassword(visit, user, password);
    const found = await this.#change(visit, user);
    const changed = untold.get(user.metadata.uid) ?? user;
    if (password === null) {
      await this.#writeStatus(changed, ['True', 'PasswordKept', keptMessage(user)], { found });
      return;
    }
    const { secretName, version: passwordVersion } = password;
    const login = { ca, password: password.password };
    const remark = await this.#secrets.keepProperties(cluster, user, login);
    await this.#writeStatus(changed, ['True', 'AsDeclared', remark], {
      found,
      secretName,
      passwordVersion,
    });
  }

  /** ACLs come first: removing one must take effect whatever else is wrong. */
  async #keepWithoutPassword(visit: Visit, user: WalrusUser): Promise<void> {
    const { cluster, untold } = visit;
    const found = await this.#change(visit, user);
    const changed = untold.get(user.metadata.uid) ?? user;
    const missing = missingSupport(cluster, user);
    const hasClientCa = cluster.spec.security?.tls?.clientCaSecretName !== undefined;
    if (missing !== null || authenticationOf(user) !== 'Certificate' || hasClientCa) {
      await this.#writeStatus(changed, missing ?? ['True', 'AsDeclared', ''], { found });
      return;
    }
    const problem = await this.#certificates.keep(cluster, user, this.#options.clock.wallMs());
    const secretName = ownSecretOf(user);
    if (problem === null)
      await this.#writeStatus(changed, ['True', 'AsDeclared', ''], { found, secretName });
    else await this.#writeStatus(changed, ['False', 'SecretUnusable', problem], { found });
  }

  /** @returns what the cluster has then. */
  async #change({ admin, known, untold }: Visit, user: WalrusUser): Promise<FoundUser> {
    const { clock, term } = this.#options;
    const name = userNameOf(user);
    const before = foundOf(known, name);
    const change = userChange(user, before);
    if (change === null) return before;
    const status = statusBefore(user, change, clock.wallMs());
    untold.set(user.metadata.uid, await this.#reports.write(user, status));
    const { add, remove, limits } = change;
    assertHeld(term);
    if (add.length + remove.length > 0) await admin.alterAcls({ add, remove });
    if (Object.keys(limits).length > 0) await admin.alterUserQuotas(name, limits);
    await this.#record(user, userWords(change));
    return afterChange(before, change);
  }

  async #setPassword(
    { admin, known: { names } }: Visit,
    user: WalrusUser,
    password: UserPassword | null,
  ): Promise<void> {
    const name = userNameOf(user);
    if (password === null) return;
    // Setting the same password again would invalidate the user's HTTP session tokens.
    const { uid } = user.metadata;
    const reported = user.status?.passwordVersion ?? '';
    const applied = this.#rewrittenVersions.get(uid) ?? reported;
    this.#rewrittenVersions.delete(uid);
    if (names.has(name) && [password.version, password.earlierVersion].includes(applied)) {
      if (password.version !== reported) this.#rewrittenVersions.set(uid, password.version);
      return;
    }
    assertHeld(this.#options.term);
    await admin.upsertUser({ name, password: password.password });
    const what = names.has(name) ? 'has the password of' : 'was created with the password in';
    await this.#record(user, `The user ${name} ${what} the Secret ${password.secretName}`);
  }

  /**
   * With all rules and limits: without them, a user of the same name that is created later may do
   * nothing. The user goes first, because a rule may have denied something.
   */
  async #delete({ admin, known, cluster }: Visit, name: string): Promise<void> {
    const { term, logger } = this.#options;
    const { rules, limits } = foundOf(known, name);
    const none = Object.fromEntries(Object.keys(limits).map((limit) => [limit, null]));
    assertHeld(term);
    if (known.names.has(name)) await admin.deleteUser(name);
    if (rules.length > 0) await admin.alterAcls({ remove: rules });
    if (Object.keys(none).length > 0) await admin.alterUserQuotas(name, none);
    const of = `${cluster.metadata.namespace}/${cluster.metadata.name}`;
    logger.log('info', 'deleted a user with its WalrusUser', { cluster: of, user: name });
  }

  async #record(user: WalrusUser, message: string): Promise<void> {
    await this.#options.events.record(user, { type: 'Normal', reason: 'UserChanged', message });
  }

  async #tellAll(users: readonly WalrusUser[], judgement: UserJudgement): Promise<void> {
    for (const user of users) await this.#writeStatus(user, judgement);
  }

  async #writeStatus(
    user: WalrusUser,
    judgement: UserJudgement,
    facts: UserFacts = {},
  ): Promise<void> {
    const nowMs = this.#options.clock.wallMs();
    await this.#reports.write(user, userStatusOf(user, judgement, { facts, nowMs }));
  }
}

const RESERVED = `The operator authenticates as ${OPERATOR_USER}. Create the WalrusUser with another name`;
const PAUSED = 'Unset spec.paused on the WalrusCluster to reconcile this user';
const KEPT =
  'The user existed before, and keeps its password. Name a Secret in spec.password to change it';

/** The API server fills in `Delete`, so the operator cannot tell whether anybody chose it. */
function keptMessage({ spec }: WalrusUser): string {
  if (spec.deletionPolicy !== 'Delete') return KEPT;
  return `${KEPT}. Deleting this WalrusUser deletes the user: set spec.deletionPolicy to Retain to keep it`;
}

function isOperator(user: WalrusUser): boolean {
  return userNameOf(user) === OPERATOR_USER;
}

/** An object never manages, or deletes, a user of another kind. */
function holdersOf({ cluster, known, untold }: Visit): ReadonlyMap<string, WalrusUser> {
  const users = [...untold.values()];
  return userHolders(users.filter((user) => nameConflict(cluster, user, known.names) === null));
}

function twice(holder: WalrusUser): string {
  return `WalrusUser ${holder.metadata.name} declares the same user and takes precedence. Delete one of the two`;
}

async function look(admin: UserClient['admin']): Promise<Known> {
  const names = new Set(await admin.listUsers());
  return { names, rules: await admin.listAcls(), limits: await admin.listUserQuotas() };
}

function foundOf({ rules, limits }: Known, name: string): FoundUser {
  return {
    rules: rules.filter(({ principal }) => principal === name),
    limits: limits.find(({ user }) => user === name)?.quotas ?? {},
  };
}
