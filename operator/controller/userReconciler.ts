/**
 * One pass over the WalrusUsers of one cluster: it asks the cluster what it has, changes what the
 * objects say, deletes users whose objects are gone, and writes down how each user is.
 */
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { isOfTeam } from '../api/declared.ts';
import { OPERATOR_USER } from '../api/security.ts';
import type { UserJudgement } from '../api/userReasons.ts';
import { authenticationOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { ClusterSecrets } from '../apply/clusterSecrets.ts';
import { Ledger } from '../apply/ledger.ts';
import { UserSecrets } from '../apply/userSecrets.ts';
import { namesOf } from '../desired/names.ts';
import { type KubeError, isKubeError } from '../kube/api.ts';
import { isSilence } from '../observe/topicClient.ts';
import { type ConnectUsers, type UserClient, canAuthenticate } from '../observe/userClient.ts';
import { type UserOwner, admitUsers } from '../plan/grants/teamUsers.ts';
import { nameConflict } from '../plan/security/identities.ts';
import { type KnownUsers, userHolders } from '../plan/security/users.ts';
import { Ledgers } from './ledgers.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place, Reachable } from './place.ts';
import { UserKeeper } from './userKeeper.ts';
import type { UserKeeperOptions, Visit } from './userKeeper.ts';
import { deleteUser, revoke } from './userRemoval.ts';
import { UserSchedule } from './userSchedule.ts';

export interface UserReconcilerOptions extends UserKeeperOptions {
  readonly logger: Logger;
  /** `namespace/name` of this installation. */
  readonly lease: string;
  readonly connect: ConnectUsers;
  /** How soon to look for changes that no watch reports: of Secrets, and by `walrus acl`. */
  readonly resyncMs: number;
}

/** The WalrusUsers that name a cluster, and what is known of it. */
export interface ClusterUsers extends Place {
  readonly key: string;
  readonly revision: number;
  readonly users: readonly WalrusUser[];
  /** Whether `users` has all of a team's namespace. */
  readonly isSeen: (namespace: string) => boolean;
}

interface Declarations extends Pick<ClusterUsers, 'users' | 'isSeen' | 'revision'> {
  readonly schedule: UserSchedule;
  /** null if their Secret is not the operator's. */
  readonly managed: ReadonlyMap<string, string> | null;
  readonly owners: Ledger<UserOwner>;
}

export class UserReconciler {
  readonly #options: UserReconcilerOptions;
  readonly #secrets: UserSecrets;
  readonly #keeper: UserKeeper;
  readonly #ledgers: Ledgers;
  /** By the cluster's key. */
  readonly #schedules = new Map<string, UserSchedule>();

  constructor(options: UserReconcilerOptions) {
    this.#options = options;
    this.#secrets = new UserSecrets(options);
    this.#keeper = new UserKeeper(options);
    this.#ledgers = new Ledgers(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: ClusterUsers): Promise<number | null> {
    const { lease } = this.#options;
    const { key } = given;
    const schedule = this.#schedules.get(key) ?? new UserSchedule();
    const place = reach(given, lease, given.users[0]);
    if (given.users.length === 0 || 'retryMs' in place) this.#schedules.delete(key);
    else this.#schedules.set(key, schedule);
    if ('retryMs' in place) {
      if (place.why !== null) await this.#reportAll(given.users, place.why);
      return place.retryMs;
    }
    await this.#reportAll(given.users.filter(isOperator), ['False', 'Reserved', RESERVED]);
    const users = given.users.filter((user) => !isOperator(user));
    const { cluster } = place;
    const managed = await this.#secrets.managed(cluster);
    // In every pass: while this ledger is lost, the users of a withdrawn grant cannot be found.
    const owners = await Ledger.read<UserOwner>({
      secrets: new ClusterSecrets(this.#options),
      cluster,
      name: namesOf(cluster).teamUsers,
    });
    if ((managed?.size ?? 0) + owners.entries.size + users.length === 0) return null;
    if (!cluster.spec.paused)
      return await this.#visit(place, { ...given, users, managed, owners, schedule });
    await this.#reportAll(users, ['Unknown', 'ClusterPaused', PAUSED]);
    const certified = users.filter((user) => authenticationOf(user) === 'Certificate');
    for (const user of certified) await this.#keeper.renewCertificate(cluster, user);
    return certified.length === 0 ? null : PAUSED_RENEWAL_MS;
  }

  async #visit({ cluster, addresses, access }: Reachable, declared: Declarations): Promise<number> {
    const { connect } = this.#options;
    const unreported = new Map(declared.users.map((user) => [user.metadata.uid, user]));
    const passwords = await this.#ledgers.read<string>(
      { ...declared, cluster },
      namesOf(cluster).passwords,
    );
    const client = await connect(addresses, access);
    try {
      const known = await look(client.admin);
      let visit: Visit = {
        cluster,
        admin: client.admin,
        ca: access.tls?.ca ?? '',
        unreported,
        known,
        generated: new Map([...passwords.entries].filter(([name]) => known.names.has(name))),
        canAuthenticate: (user, password) =>
          canAuthenticate(connect, addresses, { ...access, credentials: { user, password } }),
      };
      visit = { ...visit, known: await this.#enforceGrants(visit, declared) };
      if (declared.managed === null) {
        await this.#restrictAll(visit);
        const message = `The Secret ${namesOf(cluster).users} belongs to something else. Delete it, or give the WalrusCluster another name`;
        await this.#reportAll([...unreported.values()], ['False', 'SecretUnusable', message]);
        return this.#options.resyncMs;
      }
      visit = { ...visit, known: await this.#deleteGone(visit, declared.managed) };
      const areSettled = await this.#keepAll(visit, declared.schedule);
      await passwords.save(visit.generated); // users work without it
      return areSettled ? this.#options.resyncMs : RETRY_MS;
    } catch (error) {
      if (!isWalrusError(error) || !isSilence(error)) throw error;
      await this.#reportAll(
        [...unreported.values()],
        ['Unknown', 'ClusterUnreachable', error.message],
      );
      return RETRY_MS;
    } finally {
      client.abort();
    }
  }

  /**
   * Reports the objects of teams that are not followed. The others are written down before they get
   * any access, so that it can always be ended.
   * @returns what the cluster still has.
   */
  async #enforceGrants(visit: Visit, { users, isSeen, owners }: Declarations): Promise<KnownUsers> {
    const admission = admitUsers({ ...visit, isSeen, owners: owners.entries }, users);
    const known = await revoke({ ...this.#options, ...visit }, admission);
    const problem = await owners.save(admission.owners);
    for (const user of users.filter(isOfTeam)) {
      const { uid } = user.metadata;
      const denial = admission.denials.get(uid);
      if (denial === undefined && owners.entries.get(userNameOf(user))?.uid === uid) continue;
      const reason = denial === undefined ? 'Refused' : 'NotGranted';
      const found = { acls: [], quotas: {} };
      await this.#keeper.writeStatus(user, ['False', reason, denial ?? problem ?? ''], { found });
      visit.unreported.delete(uid);
    }
    return known;
  }

  /**
   * Deletes the users whose objects are gone. A new object of the same name is about a new user.
   * @returns what the cluster still has.
   */
  async #deleteGone(visit: Visit, managed: ReadonlyMap<string, string>): Promise<KnownUsers> {
    const { cluster, unreported } = visit;
    const holders = holdersOf(visit);
    const leaving = [...holders].filter(
      ([, user]) => user.spec.deletionPolicy === 'Delete' && !isOfTeam(user),
    );
    const wanted = new Map(leaving.map(([name, { metadata }]) => [name, metadata.uid]));
    const gone = new Map([...managed].filter(([, uid]) => !unreported.has(uid)));
    const noted = new Map([...wanted, ...gone]);
    const failure = await failureOf(
      this.#secrets.manage(cluster, { before: managed, after: noted }),
    );
    let { known } = visit;
    for (const [name, uid] of gone) {
      known = await deleteUser({ ...this.#options, ...visit, known }, name, { uid });
      visit.generated.delete(name);
    }
    const problem =
      failure ?? (await failureOf(this.#secrets.manage(cluster, { before: noted, after: wanted })));
    if (problem === null) return known;
    await this.#restrictAll({ ...visit, known });
    throw problem;
  }

  /** While new users cannot be written down, nobody gains a right, but removals take effect. */
  async #restrictAll(visit: Visit): Promise<void> {
    for (const user of holdersOf(visit).values())
      await failureOf(this.#keeper.restrict(visit, user));
  }

  /** One user's failure does not hold up the others. @returns whether all are settled. */
  async #keepAll(visit: Visit, schedule: UserSchedule): Promise<boolean> {
    const holders = holdersOf(visit);
    for (const uid of schedule.selectResting(visit)) visit.unreported.delete(uid);
    let firstFailure: KubeError | null = null;
    let areSettled = true;
    for (const user of [...visit.unreported.values()]) {
      const result = await this.#keep(visit, user, holders).catch(asKubeError);
      if (typeof result === 'boolean') areSettled &&= result;
      else firstFailure ??= result;
      if (result === true) schedule.note(visit, user);
      visit.unreported.delete(user.metadata.uid);
    }
    if (firstFailure !== null) throw firstFailure;
    return areSettled;
  }

  async #keep(
    visit: Visit,
    user: WalrusUser,
    holders: ReadonlyMap<string, WalrusUser>,
  ): Promise<boolean> {
    const holder = holders.get(userNameOf(user)) ?? user;
    const conflict = nameConflict(visit.cluster, user, visit.known.names);
    if (conflict !== null) {
      // The ACLs that it made before the name was taken. A team can forge that list.
      if (!isOfTeam(user) && holder === user) await this.#keeper.revoke(visit, user);
      await this.#keeper.writeStatus(user, ['False', 'Reserved', conflict]);
    } else if (holder !== user)
      await this.#keeper.writeStatus(user, ['False', 'DeclaredTwice', twice(holder)]);
    else return await this.#keeper.keep(visit, user);
    return true;
  }

  async #reportAll(users: readonly WalrusUser[], judgement: UserJudgement): Promise<void> {
    for (const user of users) await this.#keeper.writeStatus(user, judgement);
  }
}

const RESERVED = `The operator authenticates as ${OPERATOR_USER}. Create the WalrusUser with another name`;
/** How often a paused cluster's users are checked for certificates that are due. */
const PAUSED_RENEWAL_MS = 60_000;
const PAUSED = 'Unset spec.paused on the WalrusCluster to reconcile this user';

function asKubeError(error: unknown): KubeError {
  if (isKubeError(error)) return error;
  throw error;
}

function failureOf(work: Promise<void>): Promise<KubeError | null> {
  return work.then(() => null, asKubeError);
}

function isOperator(user: WalrusUser): boolean {
  return userNameOf(user) === OPERATOR_USER;
}

/** An object never manages, or deletes, a user of another kind. */
function holdersOf({ cluster, known, unreported }: Visit): ReadonlyMap<string, WalrusUser> {
  const users = [...unreported.values()];
  return userHolders(users.filter((user) => nameConflict(cluster, user, known.names) === null));
}

function twice(holder: WalrusUser): string {
  return `WalrusUser ${holder.metadata.name} declares the same user and takes precedence. Delete one of the two`;
}

async function look(admin: UserClient['admin']): Promise<KnownUsers> {
  const names = new Set(await admin.listUsers());
  return { names, acls: await admin.listAcls(), quotas: await admin.listUserQuotas() };
}
