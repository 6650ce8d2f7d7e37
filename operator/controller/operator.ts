/**
 * The operator: its watches, its lease, and its workers while it leads. Everything from outside is
 * passed in.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../base/system/clock.ts';
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { randomHex } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { withSecurityDefaults } from '../api/securityDefaults.ts';
import { KIND } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { topicNameOf } from '../api/walrusTopic.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { userNameOf } from '../api/walrusUser.ts';
import { Applier } from '../apply/applier.ts';
import { EventRecorder } from '../apply/events.ts';
import type { IrreversibleStep } from '../apply/irreversible.ts';
import { CERTIFICATE_KIND } from '../desired/certificate.ts';
import { MONITORING_KINDS } from '../desired/monitoring.ts';
import { CLUSTER_LABEL, MANAGER, MANAGER_LABEL } from '../desired/names.ts';
import type { OperatorDefaults } from '../desired/types.ts';
import { isKubeError } from '../kube/api.ts';
import type { KubeApi } from '../kube/api.ts';
import { withCircuitBreaker } from '../kube/circuitBreaker.ts';
import { Deposed, LeaderElection } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { ListWatch } from '../kube/listWatch.ts';
import type { ListWatchOptions, Stored } from '../kube/listWatch.ts';
import { kindOf } from '../kube/paths.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { ClusterAccess } from '../observe/clusterAccess.ts';
import { Observer } from '../observe/observer.ts';
import type { Stores } from '../observe/observer.ts';
import { runningOf } from '../observe/running.ts';
import type { ConnectTopics } from '../observe/topicClient.ts';
import type { DeclaredNames } from '../observe/types.ts';
import type { ConnectUsers } from '../observe/userClient.ts';
import { clientAddresses } from '../observe/views.ts';
import type { RiskyAction } from '../plan/types.ts';
import { DEFINITION_MISSING, DefinitionCheck } from './definition.ts';
import { MirrorController } from './mirrorController.ts';
import { Reconciler } from './reconciler.ts';
import { RetiringHosts } from './retiringHosts.ts';
import { ZoneKeeper } from './zoneKeeper.ts';
import { SecurityKeeper } from './securityKeeper.ts';
import type { MakeVerifiers } from './securityKeeper.ts';
import type { DeclaredOptions } from './declaredObjects.ts';
import { TopicController } from './topicController.ts';
import { UserController } from './userController.ts';
import { WorkQueue } from './workQueue.ts';

const WORKERS = 4;
const OURS = `${MANAGER_LABEL}=${MANAGER}`;
const OF_NODES = 'app.kubernetes.io/name=walrus,app.kubernetes.io/component=node';
/** Children other than the StatefulSet, of kinds that every API server has. */
const OTHER_KINDS = ['ServiceAccount', 'Service', 'PodDisruptionBudget', 'NetworkPolicy'];
const IDENTITY_BYTES = 4;
/** Before everything has been read, children would seem to be missing. */
const NOT_SYNCED_MS = 200;

export interface OperatorOptions {
  readonly api: KubeApi;
  readonly admin: AdminClient;
  readonly connectTopics: ConnectTopics;
  readonly connectUsers: ConnectUsers;
  readonly access: ClusterAccess;
  readonly makeVerifiers: MakeVerifiers;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly defaults: OperatorDefaults;
  /** Manages only the clusters of one namespace; null: of all. */
  readonly namespace: string | null;
  /** With `namespace`: where else it watches WalrusTopics and WalrusUsers. */
  readonly teamNamespaces?: readonly string[] | undefined;
  readonly leaseNamespace: string;
  readonly leaseName: string;
  /** The identity of this process: the name of the pod. */
  readonly identity: string;
  /** How often the operator checks a cluster in which nothing changes. */
  readonly resyncMs: number;
  readonly onAction: (action: RiskyAction) => void;
  readonly onIrreversible: (step: IrreversibleStep) => void;
  readonly onFailure: (kind: 'conflict' | 'error') => void;
  /**
   * Called around each pass. It returns a function that is called at the end, with whether the pass
   * succeeded.
   */
  readonly onPass: (cluster: WalrusCluster) => (isDone: boolean) => void;
  /** A watch has ended because of a bug, so the process must stop. */
  readonly onBroken: (error: unknown) => void;
}

/** The stores of the objects that belong to clusters. */
interface Watches extends Stores {
  readonly statefulSets: ListWatch;
  readonly pods: ListWatch;
  readonly claims: ListWatch;
  readonly others: ReadonlyMap<string, ListWatch>;
}

/** A kind that is watched, and how to find the cluster of an object. */
type Watched = Pick<
  ListWatchOptions,
  'labelSelector' | 'isOptional' | 'ifMissing' | 'onServedChange'
> & {
  readonly keyOf: (object: Stored) => string | null;
};

export class Operator {
  readonly #options: OperatorOptions;
  readonly #identity: string;
  readonly #definition: DefinitionCheck;
  readonly #clusters: ListWatch;
  readonly #stores: Stores;
  readonly #watches: readonly ListWatch[];
  readonly #election: LeaderElection;
  readonly #observer: Observer;
  readonly #topics: TopicController;
  readonly #users: UserController;
  readonly #mirrors: MirrorController;
  #queue: WorkQueue | null = null;
  #isStopping = false;

  constructor(options: OperatorOptions) {
    this.#options = options;
    const { api, admin, access, clock, random, logger, leaseNamespace, leaseName } = options;
    this.#identity = `${options.identity}_${randomHex(random, IDENTITY_BYTES)}`;
    this.#election = new LeaderElection({
      api,
      clock,
      random,
      logger,
      identity: this.#identity,
      namespace: leaseNamespace,
      name: leaseName,
      canLead: () => this.isSynced,
      onStarted: (term) => this.#lead(term),
      onStopped: () => void this.#follow(),
    });
    this.#clusters = this.#watch(KIND, { keyOf, ifMissing: DEFINITION_MISSING });
    this.#definition = new DefinitionCheck({
      api,
      clock,
      logger,
      isInstalled: () => this.#clusters.isSynced,
    });
    const stores = this.#childWatches();
    this.#stores = stores;
    this.#observer = new Observer({
      api,
      clock,
      stores,
      admin,
      access,
      declaredIn: (cluster) => this.#namesIn(cluster),
    });
    const { statefulSets, pods, claims, others } = stores;
    const declared = this.#declaredIn(pods);
    this.#mirrors = new MirrorController({ ...declared, teamNamespaces: [] });
    // Until the mirrors are known, a WalrusTopic could take the name of a topic that one brings.
    const isSynced = (): boolean => this.isSynced && this.#mirrors.watch.isSynced;
    this.#topics = new TopicController({ ...declared, isSynced });
    this.#users = new UserController(declared);
    const ofClusters = [statefulSets, pods, claims, ...others.values()];
    this.#watches = [
      this.#clusters,
      ...ofClusters,
      ...this.#topics.watches,
      ...this.#users.watches,
      this.#mirrors.watch,
    ];
  }

  /** The clusters that are known. */
  get clusters(): readonly WalrusCluster[] {
    return [...this.#clusters.objects.values()].map((object) => this.#asCluster(object));
  }

  get declared(): readonly (WalrusTopic | WalrusUser)[] {
    return [...this.#topics.all(), ...this.#users.all()];
  }

  get queueDepth(): number {
    return this.#queue?.depth ?? 0;
  }

  /** The installation: all its processes share one lease, and no others use it. */
  get lease(): string {
    const { leaseNamespace, leaseName } = this.#options;
    return `${leaseNamespace}/${leaseName}`;
  }

  get isLeading(): boolean {
    return this.#election.isLeading;
  }

  /**
   * Whether everything that clusters need has been read from the API server, and the watches are up
   * to date.
   */
  get isSynced(): boolean {
    return (
      this.#definition.problem === null &&
      this.#watches.every((watch) => watch.isOptional || watch.isSynced)
    );
  }

  /** Why it is not synced, one sentence per reason. */
  get problems(): readonly string[] {
    const needed = this.#watches.filter((watch) => !watch.isOptional);
    return [...new Set([this.#definition, ...needed].flatMap(({ problem }) => problem ?? []))];
  }

  start(): void {
    for (const part of [this.#definition, ...this.#watches]) {
      part.run().catch(this.#options.onBroken);
    }
    this.#campaign();
  }

  /**
   * Campaigns only once everything has been read. Otherwise, an operator without the permissions
   * could lead, and keep the lease from those that can work.
   */
  #campaign(): void {
    if (this.#isStopping) return;
    if (this.isSynced) this.#election.start();
    else this.#options.clock.setTimer(NOT_SYNCED_MS, () => this.#campaign());
  }

  /** Stops everything and releases the lease. */
  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    const { leaseNamespace } = this.#options;
    const left = [this.#topics, this.#users].map((each) => each.leave(leaseNamespace));
    await Promise.all([...left, this.#follow()]);
    await this.#election.stop();
    for (const part of [this.#definition, ...this.#watches]) part.stop();
  }

  #childWatches(): Watches {
    const child = { labelSelector: OURS, keyOf: ownerKeyOf };
    const ofNodes = { labelSelector: OF_NODES, keyOf: instanceKeyOf };
    const optional = { ...child, isOptional: true, onServedChange: () => this.#addAll() };
    return {
      statefulSets: this.#watch('StatefulSet', child),
      pods: this.#watch('Pod', ofNodes),
      claims: this.#watch('PersistentVolumeClaim', ofNodes),
      others: new Map([
        ...OTHER_KINDS.map((kind) => [kind, this.#watch(kind, child)] as const),
        ...[CERTIFICATE_KIND, ...MONITORING_KINDS].map(
          (kind) => [kind, this.#watch(kind, optional)] as const,
        ),
      ]),
    };
  }

  #watch(kind: string, { keyOf: key, ...options }: Watched): ListWatch {
    const { api, clock, random, logger, namespace } = this.#options;
    return new ListWatch({
      api,
      clock,
      random,
      logger,
      namespace,
      ...options,
      kind: kindOf(kind),
      onChange: (object, before) => {
        const of = key(object);
        if (of === null || isOwnStatus(object, before)) return;
        this.#queue?.add(of);
        if (kind !== KIND) return;
        this.#topics.add(of);
        this.#users.add(of);
        this.#mirrors.add(of);
      },
    });
  }

  #asCluster(object: Stored): WalrusCluster {
    const cluster = object as unknown as WalrusCluster;
    return withSecurityDefaults(cluster, runningOf(cluster, this.#stores));
  }

  #namesIn({ metadata: { namespace, name } }: WalrusCluster): DeclaredNames {
    const key = `${namespace}/${name}`;
    return {
      topics: this.#topics.listNames(key, topicNameOf),
      users: this.#users.listNames(key, userNameOf),
    };
  }

  #declaredIn(pods: ListWatch): DeclaredOptions {
    const { api, clock, random, logger, namespace } = this.#options;
    return {
      api,
      clock,
      random,
      logger,
      namespace,
      teamNamespaces: this.#options.teamNamespaces ?? [],
      isSynced: () => this.isSynced,
      clusterOf: (key) => {
        const found = this.#clusters.objects.get(key);
        return found === undefined ? null : this.#asCluster(found);
      },
      addressesOf: (cluster) => clientAddresses(pods.objects.values(), cluster),
      accessOf: (cluster) => this.#options.access.clients(cluster),
      onFailure: (key, error) => this.#failed(key, error),
    };
  }

  /** Everything that writes belongs to this term. */
  #lead(term: Term): void {
    if (this.#isStopping) return;
    const { admin, clock, random, logger, connectTopics, connectUsers } = this.#options;
    const hasNoCluster = (namespace: string): boolean =>
      [...this.#clusters.objects.keys()].every((key) => !key.startsWith(`${namespace}/`));
    const api = withCircuitBreaker(this.#options.api, clock, hasNoCluster);
    logger.log('info', 'this operator leads');
    const applier = new Applier({ api, admin, logger, term });
    const events = new EventRecorder({ ...this.#options, api, term, identity: this.#identity });
    const reconciler = this.#reconciler(applier, events);
    this.#queue = new WorkQueue({
      clock,
      random,
      workers: WORKERS,
      work: (key) => this.#work(reconciler, key),
      onFailure: (key, error) => this.#failed(key, error),
    });
    this.#addAll();
    const own = { term, applier, events, lease: this.lease, resyncMs: this.#options.resyncMs };
    const topicTerm = { ...own, connect: connectTopics, mirrors: this.#mirrors };
    this.#topics.lead(topicTerm, this.#clusters.objects.keys());
    this.#mirrors.lead({ ...own, connect: connectTopics, defaults: this.#options.defaults });
    this.#users.lead({ ...own, admin, connect: connectUsers }, this.#clusters.objects.keys());
  }

  #addAll(): void {
    for (const key of this.#clusters.objects.keys()) this.#queue?.add(key);
  }

  #reconciler(applier: Applier, events: EventRecorder): Reconciler {
    const { clock, random, logger, defaults, onAction, resyncMs } = this.#options;
    const security = new SecurityKeeper({ ...this.#options, applier });
    return new Reconciler({
      security,
      retiringHosts: new RetiringHosts({ ...this.#options, applier }),
      zones: new ZoneKeeper({ ...this.#options, applier }),
      clock,
      random,
      logger,
      defaults,
      onAction,
      resyncMs,
      lease: this.lease,
      onChangedAnswer: (change) =>
        logger.log(
          'warn',
          'an object differs from what was applied: something changed it on the way, or also writes to it',
          {
            ...change,
          },
        ),
      observer: this.#observer,
      applier,
      events,
    });
  }

  async #follow(): Promise<void> {
    const queue = this.#queue;
    this.#queue = null;
    await Promise.all([
      queue?.stop(),
      this.#topics.follow(),
      this.#users.follow(),
      this.#mirrors.follow(),
    ]);
  }

  async #work(reconciler: Reconciler, key: string): Promise<number | null> {
    if (!this.isSynced) return NOT_SYNCED_MS;
    const found = this.#clusters.objects.get(key);
    if (found === undefined) {
      this.#queue?.forget(key);
      this.#options.access.forget(key);
      return null;
    }
    const cluster = this.#asCluster(found);
    const onEnd = this.#options.onPass(cluster);
    let isDone = false;
    try {
      const delayMs = await reconciler.reconcile(cluster);
      isDone = true;
      return delayMs;
    } finally {
      onEnd(isDone);
    }
  }

  #failed(key: string, error: unknown): void {
    const isRace = isKubeError(error, 409) || error instanceof Deposed;
    this.#options.onFailure(isRace ? 'conflict' : 'error');
    this.#options.logger.log(isRace ? 'info' : 'error', 'a pass failed and is retried', {
      cluster: key,
      reason: messageOf(error),
    });
  }
}

/** Only the status has changed, and the operator has written that itself. No new pass is needed. */
function isOwnStatus(object: Stored, before: Stored | undefined): boolean {
  if (object['kind'] !== KIND || before === undefined) return false;
  const wanted = ({ metadata }: Stored): unknown => {
    const { uid, generation, annotations, deletionTimestamp } = metadata;
    return { uid, generation, annotations, deletionTimestamp };
  };
  return isDeepStrictEqual(wanted(object), wanted(before));
}

function keyOf({ metadata: { namespace, name } }: Stored): string {
  return `${namespace}/${name}`;
}

function ownerKeyOf({ metadata }: Stored): string | null {
  const owners = (metadata['ownerReferences'] ?? []) as readonly {
    kind: string;
    name: string;
    controller?: boolean;
  }[];
  const owner = owners.find(
    ({ kind, controller }) => kind === 'WalrusCluster' && controller === true,
  );
  return owner === undefined ? null : `${metadata.namespace}/${owner.name}`;
}

/** Pods and claims belong to the StatefulSet. Their label names the cluster. */
function instanceKeyOf({ metadata }: Stored): string | null {
  const labels = (metadata['labels'] ?? {}) as Readonly<Record<string, string>>;
  const name = labels[CLUSTER_LABEL];
  return name === undefined ? null : `${metadata.namespace}/${name}`;
}
