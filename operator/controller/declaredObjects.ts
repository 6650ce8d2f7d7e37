/**
 * Watches objects that declare something in a cluster, such as WalrusTopics, and handles those of
 * one cluster at a time, with a queue of its own: a cluster that does not answer keeps no other
 * work waiting. Without their definition, which `helm upgrade` does not install, there are none,
 * and clusters are managed all the same.
 */
import { isDeepStrictEqual } from 'node:util';
import { clusterKeyOf } from '../api/declared.ts';
import type { Declared } from '../api/declared.ts';
import { GROUP } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ListWatch } from '../kube/listWatch.ts';
import type { ListWatchOptions, Stored } from '../kube/listWatch.ts';
import { kindOf } from '../kube/paths.ts';
import type { ClientAccess } from '../observe/clusterAccess.ts';
import { INSTALL } from './definition.ts';
import type { Place } from './place.ts';
import { WorkQueue } from './workQueue.ts';

const WORKERS = 4;
const NOT_SYNCED_MS = 1000;

export interface DeclaredOptions extends Pick<
  ListWatchOptions,
  'api' | 'clock' | 'random' | 'logger' | 'namespace'
> {
  /** Watched too, if the operator is limited to one namespace. */
  readonly teamNamespaces: readonly string[];
  /** Whether the clusters and their pods have been read from the API server. */
  readonly isSynced: () => boolean;
  /** Of `namespace/name`. */
  readonly clusterOf: (key: string) => WalrusCluster | null;
  /** `host:port` of the nodes that are ready. */
  readonly addressesOf: (cluster: WalrusCluster) => readonly string[];
  readonly accessOf: (cluster: WalrusCluster) => ClientAccess | null;
  readonly onFailure: (key: string, error: unknown) => void;
}

interface Finalizing<T> {
  releaseTornDown(objects: readonly T[], place: Place): Promise<void>;
}

export function missingDefinition(plural: string, kind: string): string {
  return `The CustomResourceDefinition ${plural}.${GROUP} is missing, so there are no ${kind}s. Clusters are still managed. To use ${kind}s, install it (${INSTALL}): the operator notices within half a minute`;
}

export abstract class DeclaredObjects<T extends Declared> {
  protected readonly options: DeclaredOptions;
  readonly watch: ListWatch;
  readonly #teamWatches: ReadonlyMap<string, ListWatch>;
  #queue: WorkQueue | null = null;
  /** By cluster: the number of the last change of it, or of its objects. */
  readonly #revisions = new Map<string, number>();
  #changeCount = 0;
  /** Of the present term, if these objects have finalizers. */
  protected reconciler: Finalizing<T> | null = null;

  constructor(options: DeclaredOptions, kind: string, ifMissing: string) {
    this.options = options;
    const { namespace, teamNamespaces } = options;
    const teams = namespace === null ? [] : teamNamespaces.filter((each) => each !== namespace);
    const watched = { kind: kindOf(kind), ifMissing };
    this.watch = this.#watchIn(namespace, watched);
    this.#teamWatches = new Map(teams.map((each) => [each, this.#watchIn(each, watched)]));
  }

  get watches(): readonly ListWatch[] {
    return [this.watch, ...this.#teamWatches.values()];
  }

  #watchIn(
    namespace: string | null,
    watched: Pick<ListWatchOptions, 'kind' | 'ifMissing'>,
  ): ListWatch {
    const { api, clock, random, logger } = this.options;
    return new ListWatch({
      api,
      clock,
      random,
      logger,
      namespace,
      ...watched,
      isOptional: true,
      onChange: (object, before) => {
        if (before === undefined || !isOwnWrite(object, before)) {
          this.add(clusterKeyOf(object as unknown as T));
        }
      },
    });
  }

  /** Tells for each team's namespace whether its objects are known at this moment. */
  protected seenNow(): (namespace: string) => boolean {
    const seen = [...this.#teamWatches].filter(
      ([, each]) => each.isSynced && each.absence === null,
    );
    return (namespace) =>
      this.options.namespace === null || seen.some(([each]) => each === namespace);
  }

  /** Resolves when all running passes have ended. */
  async follow(): Promise<void> {
    const queue = this.#queue;
    this.#queue = null;
    this.reconciler = null;
    await queue?.stop();
  }

  /**
   * As `follow`, for an operator that stops. If that is because its namespace is being deleted,
   * nobody would be left to remove the finalizers for the clusters in it.
   */
  async leave(ownNamespace: string): Promise<void> {
    const { reconciler } = this;
    await this.follow();
    for (const [key, objects] of Map.groupBy(this.all(), clusterKeyOf)) {
      if (!key.startsWith(`${ownNamespace}/`)) continue;
      await reconciler
        ?.releaseTornDown(objects, { ...this.placeOf(key), addresses: [] })
        .catch((error: unknown) => this.options.onFailure(key, error));
    }
  }

  /** Something has changed about a cluster (`namespace/name`) or its objects. */
  add(clusterKey: string): void {
    const { namespace } = this.options;
    // A cluster in another namespace has another operator.
    if (namespace !== null && !clusterKey.startsWith(`${namespace}/`)) return;
    if (this.#queue === null) return;
    this.#revisions.set(clusterKey, (this.#changeCount += 1));
    this.#queue.add(clusterKey);
  }

  /** Returns a number that changes with a cluster or any of its objects. */
  protected getRevision(clusterKey: string): number {
    return this.#revisions.get(clusterKey) ?? 0;
  }

  /**
   * Begins to work, until `follow`.
   * @param work - Handles the objects of a cluster (`namespace/name`), and returns the pause until
   *   the next pass in ms; null: only after a change.
   */
  protected begin(work: (key: string) => Promise<number | null>): void {
    const { clock, random, onFailure, isSynced } = this.options;
    this.#queue = new WorkQueue({
      clock,
      random,
      workers: WORKERS,
      onFailure,
      work: async (key) => {
        // Objects of a list arrive one by one: all of them decide which one is followed.
        await Promise.resolve();
        return isSynced() && this.watch.isSynced ? work(key) : NOT_SYNCED_MS;
      },
    });
    for (const object of this.all()) this.add(clusterKeyOf(object));
  }

  protected forget(clusterKey: string): void {
    this.#queue?.forget(clusterKey);
    this.#revisions.delete(clusterKey);
  }

  *all(): Generator<T> {
    for (const { objects } of this.watches)
      for (const object of objects.values()) yield object as unknown as T;
  }

  /** Returns the names that a cluster's objects declare; undefined until all have been read. */
  listNames(clusterKey: string, nameOf: (object: T) => string): ReadonlySet<string> | undefined {
    if (!this.watches.every(({ isSynced }) => isSynced)) return undefined;
    return new Set(this.of(clusterKey).map(nameOf));
  }

  protected of(clusterKey: string): readonly T[] {
    return [...this.all()].filter((object) => clusterKeyOf(object) === clusterKey);
  }

  protected placeOf(clusterKey: string): Place {
    const { clusterOf, addressesOf, accessOf } = this.options;
    const cluster = clusterOf(clusterKey);
    if (cluster === null) return { cluster, addresses: [], access: null };
    return { cluster, addresses: addressesOf(cluster), access: accessOf(cluster) };
  }
}

/** Only the status has changed, or a finalizer was added: what the operator writes itself. */
function isOwnWrite(object: Stored, before: Stored): boolean {
  const identify = ({ metadata }: Stored): unknown => [
    metadata.uid,
    metadata['generation'],
    metadata['annotations'],
    metadata['deletionTimestamp'],
  ];
  const finalizersOf = ({ metadata }: Stored): ReadonlySet<string> =>
    new Set(metadata['finalizers'] as readonly string[] | undefined);
  return (
    isDeepStrictEqual(identify(object), identify(before)) &&
    finalizersOf(object).isSupersetOf(finalizersOf(before))
  );
}
