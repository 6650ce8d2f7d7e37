/**
 * One pass over the WalrusUsers of one cluster: it asks the cluster what it has, changes what the
 * objects say, deletes users whose objects are deleted, and writes down how each user is.
 */
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { isOfTeam } from '../api/declared.ts';
import { OPERATOR_USER } from '../api/security.ts';
import type { UserJudgement } from '../api/userReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { authenticationOf, userNameOf } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { ClusterSecrets } from '../apply/clusterSecrets.ts';
import { Ledger } from '../apply/ledger.ts';
import { namesOf } from '../desired/names.ts';
import { type KubeError, isKubeError, isRefusal } from '../kube/api.ts';
import { type OriginsClient, PasswordOrigins } from '../observe/passwordOrigins.ts';
import { isSilence } from '../observe/topicClient.ts';
import { type ConnectUsers, type UserClient, canAuthenticate } from '../observe/userClient.ts';
import { type UserOwner, admitUsers, withRetained } from '../plan/grants/teamUsers.ts';
import { nameConflict } from '../plan/security/identities.ts';
import { type KnownUsers, userHolders } from '../plan/security/users.ts';
import { Finalizers, concernsOnly, saysDelete } from './finalizers.ts';
import type { FinalizersOptions, SortedObjects } from './finalizers.ts';
import { Ledgers } from './ledgers.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place, Reachable } from './place.ts';
import { UserKeeper } from './userKeeper.ts';
import type { UserKeeperOptions, Visit } from './userKeeper.ts';
import { deleteUser, revoke } from './userRemoval.ts';
import { UserSchedule } from './userSchedule.ts';

export interface UserReconcilerOptions extends UserKeeperOptions, FinalizersOptions {
  readonly logger: Logger;
  readonly connect: ConnectUsers;
  readonly admin: OriginsClient;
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

interface Sorted extends ClusterUsers {
  /** Deleted objects, whose users are to be deleted as well. They are not in `users`. */
  readonly leaving: readonly WalrusUser[];
}

interface Declarations extends Sorted {
  readonly schedule: UserSchedule;
  readonly owners: Ledger<UserOwner>;
}

export class UserReconciler {
  readonly #options: UserReconcilerOptions;
  readonly #finalizers: Finalizers;
  readonly #keeper: UserKeeper;
  readonly #ledgers: Ledgers;
  /** By the cluster's key. */
  readonly #schedules = new Map<string, UserSchedule>();

  constructor(options: UserReconcilerOptions) {
    this.#options = options;
    this.#finalizers = new Finalizers(options);
    this.#keeper = new UserKeeper(options);
    this.#ledgers = new Ledgers(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: ClusterUsers): Promise<number | null> {
    const { staying, leaving, released } = await this.#sort(given.users, given);
    if (released.length > 0 && (await this.#finalizers.release(released))) return 0;
    const delayMs = await this.#reconcile({ ...given, users: staying, leaving });
    return leaving.length + released.length > 0 ? Math.min(delayMs ?? RETRY_MS, RETRY_MS) : delayMs;
  }

  /** Only lets the objects go that are torn down with their cluster. */
  async releaseTornDown(users: readonly WalrusUser[], place: Place): Promise<void> {
    await this.#finalizers.release((await this.#sort(users, place)).released);
  }

  /** Notes the retained users of teams, who would otherwise lose access with their objects. */
  async #sort(users: readonly WalrusUser[], place: Place): Promise<SortedObjects<WalrusUser>> {
    const sorted = await this.#finalizers.sort(users, place);
    if (sorted.isTornDown && place.cluster !== null && sorted.released.some(isOfTeam)) {
      const owners = await this.#readOwners(place.cluster);
      await owners.save(withRetained(owners.entries, sorted.released));
    }
    return sorted;
  }

  #readOwners(cluster: WalrusCluster): Promise<Ledger<UserOwner>> {
    const secrets = new ClusterSecrets(this.#options);
    return Ledger.read({ secrets, cluster, name: namesOf(cluster).teamUsers });
  }

  async #reconcile(given: Sorted): Promise<number | null> {
    const { lease } = this.#options;
    const { key, leaving } = given;
    const schedule = this.#schedules.get(key) ?? new UserSchedule();
    const place = reach(given, lease, given.users[0]);
    if (given.users.length === 0 || 'retryMs' in place) this.#schedules.delete(key);
    else this.#schedules.set(key, schedule);
    if ('retryMs' in place) {
      if (place.why !== null) await this.#reportAll([...given.users, ...leaving], place.why);
      return place.retryMs;
    }
    await this.#reportAll(given.users.filter(isOperator), ['False', 'Reserved', RESERVED]);
    const users = given.users.filter((user) => !isOperator(user));
    const { cluster } = place;
    // In every pass: while this ledger is lost, the users of a withdrawn grant cannot be found.
    const owners = await this.#readOwners(cluster);
    if (owners.entries.size + users.length + leaving.length === 0) return null;
    if (!cluster.spec.paused)
      return await this.#visit(place, { ...given, users, owners, schedule });
    await this.#reportAll([...users, ...leaving], ['Unknown', 'ClusterPaused', PAUSED]);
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
        origins: new PasswordOrigins(this.#options.admin, cluster, addresses),
        canAuthenticate: (user, password) =>
          canAuthenticate(connect, addresses, { ...access, credentials: { user, password } }),
      };
      visit = { ...visit, known: await this.#enforceGrants(visit, declared) };
      visit = { ...visit, known: await this.#deleteLeaving(visit, declared.leaving) };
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
   * A team's user has lost its access already. A new object of the same name is about a new user.
   * @returns what the cluster still has.
   */
  async #deleteLeaving(visit: Visit, leaving: readonly WalrusUser[]): Promise<KnownUsers> {
    let { known } = visit;
    for (const user of leaving.filter((each) => !isOfTeam(each) && !isOperator(each))) {
      if (nameConflict(visit.cluster, user, known.names) !== null) continue;
      const name = userNameOf(user);
      known = await deleteUser({ ...this.#options, ...visit, known }, name, user.metadata);
      visit.generated.delete(name);
    }
    await this.#finalizers.release(leaving);
    return known;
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
    declared: WalrusUser,
    holders: ReadonlyMap<string, WalrusUser>,
  ): Promise<boolean> {
    const holder = holders.get(userNameOf(declared)) ?? declared;
    const isHolder = holder.metadata.uid === declared.metadata.uid;
    const conflict = nameConflict(visit.cluster, declared, visit.known.names);
    const isHeld = isHolder && conflict === null && saysDelete(declared);
    const user = await this.#keepFinalizer(visit, declared, isHeld);
    if (user === null) return false;
    if (conflict !== null) {
      // The ACLs that it made before the name was taken. A team can forge that list.
      if (!isOfTeam(user) && isHolder) await this.#keeper.revoke(visit, user);
      await this.#keeper.writeStatus(user, ['False', 'Reserved', conflict]);
    } else if (!isHolder)
      await this.#keeper.writeStatus(user, ['False', 'DeclaredTwice', twice(holder)]);
    else return await this.#keeper.keep(visit, user);
    return true;
  }

  /**
   * Without its finalizer, a user gains no rights, because they might outlast its object.
   * @returns null if that has failed for this object alone.
   */
  async #keepFinalizer(
    visit: Visit,
    user: WalrusUser,
    isWanted: boolean,
  ): Promise<WalrusUser | null> {
    try {
      const written = await this.#finalizers.set(user, isWanted);
      visit.unreported.set(user.metadata.uid, written);
      return written;
    } catch (error) {
      if (isWanted && isKubeError(error)) await this.#keeper.revoke(visit, user);
      if (!concernsOnly(user, error)) throw error;
      if (isRefusal(error))
        await this.#keeper.writeStatus(user, ['False', 'Refused', error.message]);
      return null;
    }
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
