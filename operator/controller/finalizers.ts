/**
 * The finalizer of WalrusTopics and WalrusUsers with `deletionPolicy: Delete` (ADR 0722). It keeps
 * a deleted object until an operator has read its last spec, so that a missing object never
 * deletes anything.
 */
import { type Clock, sleep } from '../../base/system/clock.ts';
import { isOfTeam } from '../api/declared.ts';
import { GROUP, operatorOf } from '../api/walrusCluster.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { MERGE, isKubeError, isRefusal } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { type Term, assertHeld } from '../kube/lease.ts';
import { kindOf, objectPath } from '../kube/paths.ts';
import { isTornDown } from '../observe/teardown.ts';
import type { Place } from './place.ts';

export const FINALIZER = `${GROUP}/deletion-policy`;
/** An API server learns that a definition is being deleted from a watch of its own. */
const DISCOVERY_LAG_MS = 500;

type Finalizable = WalrusTopic | WalrusUser;

export interface FinalizersOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly clock: Clock;
  readonly term: Term;
  /** `namespace/name` of this installation. */
  readonly lease: string;
}

/** The objects that name a cluster. One that is deleted and has no finalizer is in no list. */
export interface SortedObjects<T> {
  /** Those that are not deleted. */
  readonly staying: readonly T[];
  /** Their topics or users are to be deleted before they are released. */
  readonly leaving: readonly T[];
  /** They are to be released at once, and their topics or users stay. */
  readonly released: readonly T[];
  /** Whether `released` has objects that go with their cluster or their definition. */
  readonly isTornDown: boolean;
}

export function hasFinalizer({ metadata }: Finalizable): boolean {
  return metadata.finalizers?.includes(FINALIZER) === true;
}

export function saysDelete({ spec }: Finalizable): boolean {
  return spec.deletionPolicy === 'Delete';
}

/** Whether the other objects can continue. A team controls what its namespace answers. */
export function concernsOnly(object: Finalizable, error: unknown): boolean {
  return isKubeError(error) && (error.status === 404 || isOfTeam(object) || isRefusal(error));
}

export class Finalizers {
  readonly #options: FinalizersOptions;
  /** The watch still has them until it catches up. */
  readonly #released = new WeakSet<Finalizable>();
  /** The deleted objects for which a pass has waited out the discovery lag. */
  readonly #awaited = new WeakSet<Finalizable>();

  constructor(options: FinalizersOptions) {
    this.#options = options;
  }

  /** @throws {KubeError} */
  async sort<T extends Finalizable>(
    objects: readonly T[],
    { cluster, addresses }: Place,
  ): Promise<SortedObjects<T>> {
    const { api, clock, lease } = this.#options;
    const staying = objects.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const held = objects.filter((each) => hasFinalizer(each) && !this.#released.has(each));
    const none = { staying, leaving: [], released: [], isTornDown: false };
    // Also those that stay: the operator may be uninstalled before they are deleted.
    if (cluster === null || cluster.metadata.deletionTimestamp !== undefined)
      return { ...none, released: held };
    if (operatorOf(cluster) !== lease) return none;
    // A namespace loses its pods first, and then the roles that the operator needs for this.
    if (held[0] !== undefined && addresses.length === 0) {
      if (await isTornDown(api, cluster, held[0].kind))
        return { ...none, released: held, isTornDown: true };
    }
    const deleted = held.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
    const leaving = deleted.filter(saysDelete);
    if (leaving[0] === undefined) return { ...none, released: deleted };
    if (!leaving.every((each) => this.#awaited.has(each))) await sleep(clock, DISCOVERY_LAG_MS);
    for (const each of leaving) this.#awaited.add(each);
    if (await isTornDown(api, cluster, leaving[0].kind))
      return { ...none, released: deleted, isTornDown: true };
    return { ...none, leaving, released: deleted.filter((each) => !saysDelete(each)) };
  }

  /**
   * Adds or removes the finalizer, unless the object has changed since it was read.
   * @returns the object with its new version.
   * @throws {KubeError} also for a conflict; {Deposed}
   */
  async set<T extends Finalizable>(object: T, isWanted: boolean): Promise<T> {
    if (hasFinalizer(object) === isWanted) return object;
    const { namespace, name, resourceVersion, finalizers: present = [] } = object.metadata;
    const finalizers = isWanted ? [...present, FINALIZER] : present.filter((f) => f !== FINALIZER);
    assertHeld(this.#options.term);
    const written = await this.#options.api.request({
      method: 'PATCH',
      path: objectPath(kindOf(object.kind), namespace, name),
      contentType: MERGE,
      body: { metadata: { resourceVersion, finalizers } },
    });
    return { ...object, metadata: { ...object.metadata, ...(written['metadata'] as object) } };
  }

  /**
   * Lets objects go.
   * @returns whether all are released.
   * @throws {KubeError}, {Deposed}
   */
  async release(objects: readonly Finalizable[]): Promise<boolean> {
    let areReleased = true;
    for (const object of objects) {
      const failure = await this.set(object, false).then(
        () => null,
        (error: unknown) => {
          if (!concernsOnly(object, error)) throw error;
          return error;
        },
      );
      if (failure === null || isKubeError(failure, 404)) this.#released.add(object);
      else areReleased = false;
    }
    return areReleased;
  }
}
