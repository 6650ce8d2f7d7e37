/**
 * One pass over the WalrusTopics of one cluster. It lists the topics once, decides which objects
 * are followed, and looks only at those that are due. It is short, so that a team with many changes
 * does not keep the others waiting (ADR 0521).
 */
import { isMirrored as belongsToSource } from '../../base/cluster/mirrors.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { TopicInfo } from '../../protocol/client/metadata.ts';
import { isOfTeam, clusterKeyOf } from '../api/declared.ts';
import type { TopicJudgement } from '../api/topicReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { topicNameOf } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import type { Ledger } from '../apply/ledger.ts';
import { namesOf } from '../desired/names.ts';
import { isSilence } from '../observe/topicClient.ts';
import type { ConnectTopics } from '../observe/topicClient.ts';
import { findTopicQuota } from '../plan/grants/storageQuotas.ts';
import { type TopicOwner, admitTopics, mayDelete } from '../plan/grants/teamTopics.ts';
import { declaredTwice, holdersOf } from '../plan/topics.ts';
import type { FoundTopic } from '../plan/topics.ts';
import { Finalizers } from './finalizers.ts';
import type { FinalizersOptions } from './finalizers.ts';
import { Ledgers } from './ledgers.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place } from './place.ts';
import { keepQuotas, managesQuotas } from './quotaKeeper.ts';
import { TopicClaims } from './topicClaims.ts';
import { TopicKeeper, isTopicPaused } from './topicKeeper.ts';
import type { TopicKeeperOptions, TopicPass, TopicVisit } from './topicKeeper.ts';
import { TopicSchedule } from './topicSchedule.ts';
import type { Scheduled } from './topicSchedule.ts';

/** After this much work, a pass ends if another change is waiting... */
const YIELD_MS = 1000;
/** ...and after this much in any case, so that its listing and its claims are never old. */
const WORK_MS_MAX = 5000;
/** Checks that are due within this share of the resync interval share a pass. */
const EARLY_SHARE = 0.2;

const DELETION_PAUSED: TopicJudgement = [
  'False',
  'ClusterPaused',
  'The topic is deleted once you unset spec.paused on the WalrusCluster. To keep it, set spec.deletionPolicy to Retain',
];

export interface TopicReconcilerOptions extends TopicKeeperOptions, FinalizersOptions {
  readonly connect: ConnectTopics;
  /** How soon to look for changes that no watch reports, such as by `walrus topic alter`. */
  readonly resyncMs: number;
}

/** The WalrusTopics that name a cluster, and what is known of it. */
export interface ClusterTopics extends Place {
  readonly key: string;
  readonly topics: readonly WalrusTopic[];
  readonly revision: number;
  /** Whether the cluster or an object has changed since the pass began. */
  readonly isOutdated: () => boolean;
}

interface Sorted extends ClusterTopics {
  /** Deleted objects, whose topics are to be deleted as well. They are not in `topics`. */
  readonly leaving: readonly WalrusTopic[];
  /** When the pass began. */
  readonly startMs: number;
}

interface Reached extends Sorted {
  readonly cluster: WalrusCluster;
  readonly admin: TopicPass['admin'];
  readonly quotaLedger: Ledger<true>;
  readonly schedule: TopicSchedule;
}

interface Admission {
  /** null unless a team has objects. */
  readonly owners: Ledger<TopicOwner> | null;
  readonly findDenial: (topic: WalrusTopic) => TopicJudgement | null;
  /** How soon to continue with the deleted objects; Infinity if none is left. */
  readonly deletionDueMs: number;
}

export class TopicReconciler {
  readonly #options: TopicReconcilerOptions;
  readonly #keeper: TopicKeeper;
  readonly #ledgers: Ledgers;
  readonly #finalizers: Finalizers;
  /** By the cluster's key. */
  readonly #schedules = new Map<string, TopicSchedule>();

  constructor(options: TopicReconcilerOptions) {
    this.#options = options;
    this.#finalizers = new Finalizers(options);
    this.#keeper = new TopicKeeper(options, this.#finalizers);
    this.#ledgers = new Ledgers(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: ClusterTopics): Promise<number | null> {
    const startMs = this.#options.clock.monotonicMs();
    const { staying, leaving, released } = await this.#finalizers.sort(given.topics, given);
    if (released.length > 0 && (await this.#finalizers.release(released))) return 0;
    const delayMs = await this.#reconcile({ ...given, topics: staying, leaving, startMs });
    return leaving.length + released.length > 0 ? Math.min(delayMs ?? RETRY_MS, RETRY_MS) : delayMs;
  }

  /** Only lets the objects go that are torn down with their cluster. */
  async releaseTornDown(topics: readonly WalrusTopic[], place: Place): Promise<void> {
    await this.#finalizers.release((await this.#finalizers.sort(topics, place)).released);
  }

  async #reconcile(given: Sorted): Promise<number | null> {
    const { key, topics, leaving, revision } = given;
    const { lease, connect } = this.#options;
    const place = reach(given, lease, topics[0]);
    if (topics.length === 0 || 'retryMs' in place) this.#schedules.delete(key);
    if ('retryMs' in place) {
      if (place.why !== null) await this.#reportAll([...topics, ...leaving], place.why);
      return place.retryMs;
    }
    const { cluster, addresses, access } = place;
    const revised = { cluster, revision };
    const quotaLedger = await this.#ledgers.read<true>(revised, namesOf(cluster).storageQuotas);
    if (topics.length + leaving.length === 0 && !managesQuotas(cluster, quotaLedger)) return null;
    const schedule = this.#schedules.getOrInsertComputed(key, () => new TopicSchedule());
    const client = await connect(addresses, access);
    try {
      const kept = { quotaLedger, schedule };
      return await this.#keepAll({ ...given, ...kept, cluster, admin: client.admin });
    } finally {
      client.abort();
    }
  }

  async #keepAll(given: Reached): Promise<number> {
    const { admin, cluster, schedule } = given;
    const { clock, resyncMs } = this.#options;
    let unreported = new Set(given.topics);
    try {
      // First, so that no topic of a team is ever without its quota.
      const quotas = await keepQuotas({ ...this.#options, ...given, ledger: given.quotaLedger });
      const infos = new Map((await admin.listTopics()).map((info) => [info.name, info]));
      // After the topics, so that none of those is taken for an ordinary one.
      const listed = await admin.listMirrors();
      const mirrored = new Set(
        listed.topics.filter(({ mirror }) => belongsToSource(mirror)).map(({ topic }) => topic),
      );
      const { owners, findDenial, deletionDueMs } = await this.#admit(given, infos);
      const visits = given.topics.map((topic) => {
        const visit = {
          topic,
          info: infos.get(topicNameOf(topic)) ?? null,
          denial: findDenial(topic),
          isMirrored: mirrored.has(topicNameOf(topic)),
          storageQuota: findTopicQuota(topic, quotas),
        };
        return { ...visit, fingerprint: takeFingerprint(cluster, visit, null) };
      });
      const due = schedule.selectDue(visits, clock.monotonicMs() + EARLY_SHARE * resyncMs);
      unreported = new Set(due.map(({ topic }) => topic));
      const claims = owners && new TopicClaims(owners, this.#listCreations(cluster, due));
      await this.#visit({ ...given, listed, claims }, due, unreported).finally(() =>
        claims?.settle(),
      );
      if (unreported.size > 0) return 0;
      const nextDueMs = schedule.nextDueMs - clock.monotonicMs();
      return Math.max(0, Math.min(resyncMs, deletionDueMs, nextDueMs));
    } catch (error) {
      if (!isWalrusError(error) || !isSilence(error)) throw error;
      schedule.forget(unreported);
      await this.#reportAll([...unreported], ['Unknown', 'ClusterUnreachable', error.message]);
      return RETRY_MS;
    }
  }

  /** Removes from `unreported` the objects that it has had time for. */
  async #visit(
    pass: Reached & TopicPass,
    due: readonly (TopicVisit & Scheduled)[],
    unreported: Set<WalrusTopic>,
  ): Promise<void> {
    const { clock, resyncMs } = this.#options;
    const startMs = clock.monotonicMs();
    for (const visit of due) {
      const workedMs = clock.monotonicMs() - startMs;
      if (workedMs >= (pass.isOutdated() ? YIELD_MS : WORK_MS_MAX)) break;
      const { isSettled, found } = await this.#keeper.keep(pass, visit);
      const checked = { ...visit, fingerprint: takeFingerprint(pass.cluster, visit, found) };
      pass.schedule.note(checked, clock.monotonicMs() + (isSettled ? resyncMs : RETRY_MS));
      unreported.delete(visit.topic);
    }
  }

  /** A name that a mirror may take is not claimed ahead: the team would own the mirror's topic. */
  #listCreations(cluster: WalrusCluster, due: readonly TopicVisit[]): WalrusTopic[] {
    const { mirrors } = this.#options;
    return due
      .filter(({ topic, info, denial }) => info === null && denial === null && isOfTeam(topic))
      .map(({ topic }) => topic)
      .filter((topic) => !isTopicPaused(cluster, topic))
      .filter((topic) => mirrors.selecting(clusterKeyOf(topic), topicNameOf(topic)).length === 0);
  }

  /** Decides which objects are followed, and deletes the topics that go with theirs. */
  async #admit(given: Reached, existing: Map<string, TopicInfo>): Promise<Admission> {
    const { cluster, topics, leaving } = given;
    const hasTeams = [...topics, ...leaving].some(isOfTeam);
    const name = namesOf(cluster).teamTopics;
    const owners = hasTeams ? await this.#ledgers.read<TopicOwner>(given, name) : null;
    const facts = { cluster, existing, owners: owners?.entries ?? new Map<string, TopicOwner>() };
    const admission = admitTopics(facts, topics);
    const { denials } = admission;
    const holders = holdersOf(topics.filter(({ metadata }) => !denials.has(metadata.uid)));
    const findDenial = (topic: WalrusTopic): TopicJudgement | null => {
      const denial = denials.get(topic.metadata.uid);
      if (denial !== undefined) return ['False', 'NotGranted', denial];
      const holder = holders.get(topicNameOf(topic)) ?? topic;
      return holder === topic ? null : declaredTwice(holder);
    };
    if (cluster.spec.paused) {
      await this.#reportAll(leaving, DELETION_PAUSED);
      return { owners, findDenial, deletionDueMs: Infinity };
    }
    await owners?.save(admission.owners); // if not, the next pass decides the same
    const isDeleted = (topic: WalrusTopic): boolean => {
      const isSame = (other: WalrusTopic): boolean =>
        other.metadata.namespace === topic.metadata.namespace &&
        topicNameOf(other) === topicNameOf(topic);
      const isDeclared = holders.has(topicNameOf(topic)) || topics.some(isSame);
      return mayDelete(facts, topic) && !isDeclared && !isTopicPaused(cluster, topic);
    };
    return { owners, findDenial, deletionDueMs: await this.#delete(given, existing, isDeleted) };
  }

  /** @returns how soon to continue. */
  async #delete(
    given: Reached,
    existing: Map<string, TopicInfo>,
    isDeleted: (topic: WalrusTopic) => boolean,
  ): Promise<number> {
    const { clock } = this.#options;
    for (const [index, topic] of given.leaving.entries()) {
      if (index > 0 && clock.monotonicMs() - given.startMs >= YIELD_MS) return 0;
      await this.#keeper.delete(given, topic, existing, isDeleted(topic));
      await this.#finalizers.release([topic]);
    }
    return Infinity;
  }

  async #reportAll(topics: readonly WalrusTopic[], judgement: TopicJudgement): Promise<void> {
    for (const topic of topics) await this.#keeper.writeStatus(topic, judgement);
  }
}

/** @param found - What is newer than the visit's listing, if anything. */
function takeFingerprint(
  { metadata }: WalrusCluster,
  { topic, info, denial, isMirrored, storageQuota: quota }: TopicVisit,
  found: FoundTopic | null,
): string {
  const layout = found ?? (info && { ...info, partitions: info.partitions.length });
  return JSON.stringify([
    [metadata.uid, metadata.generation, topic.metadata.generation],
    [layout?.topicId, layout?.partitions, layout?.replicas, isMirrored, denial],
    [quota?.prefix, quota?.limit, quota?.usedPercent, quota?.full],
  ]);
}
