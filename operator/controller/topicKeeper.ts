/** Creates, changes or deletes the topic of one WalrusTopic, and writes down how it is. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import type { TopicInfo } from '../../protocol/client/metadata.ts';
import type { MirroredTopics } from '../../protocol/client/mirrors.ts';
import { clusterKeyOf, isOfTeam } from '../api/declared.ts';
import type { TopicJudgement } from '../api/topicReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { topicNameOf } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { isRefusal } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { isSilence } from '../observe/topicClient.ts';
import type { TopicClient } from '../observe/topicClient.ts';
import type { QuotaStatus } from '../plan/grants/storageQuotas.ts';
import { chooseReplicas } from '../plan/grants/topicPolicy.ts';
import {
  MIRRORED,
  allowedChange,
  awaitingMirror,
  changeOf,
  judge,
  newTopicOf,
  refused,
  topicStatusOf,
  wordsOf,
} from '../plan/topics.ts';
import type { FoundTopic, TopicChange } from '../plan/topics.ts';
import { type Finalizers, concernsOnly, saysDelete } from './finalizers.ts';
import type { MirrorController } from './mirrorController.ts';
import { MirrorWaits } from './mirrorWaits.ts';
import { Reports } from './reports.ts';
import type { ReportsOptions } from './reports.ts';
import type { TopicClaims } from './topicClaims.ts';

/** Creations and deletions are remembered only until their objects show them. */
const REMEMBERED_MAX = 10_000;

export interface TopicKeeperOptions extends ReportsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly term: Term;
  readonly mirrors: Pick<MirrorController, 'selecting'>;
}

/** A pass over a cluster that answers. */
export interface TopicPass {
  readonly admin: TopicClient['admin'];
  readonly cluster: WalrusCluster;
  readonly listed: MirroredTopics;
  /** null unless a team has objects. */
  readonly claims: TopicClaims | null;
}

/** One object, and what the listing of all topics says about it. */
export interface TopicVisit {
  readonly topic: WalrusTopic;
  readonly info: TopicInfo | null;
  /** Why the object is not followed; null if it is. */
  readonly denial: TopicJudgement | null;
  /** It still belongs to its source. */
  readonly isMirrored: boolean;
  readonly storageQuota: QuotaStatus | undefined;
}

export interface Outcome {
  /** Whether the topic is known to be as far as it can come. */
  readonly isSettled: boolean;
  readonly found: FoundTopic | null;
}

interface Judged extends Outcome {
  /** null while a change cannot be seen yet. */
  readonly judgement: TopicJudgement | null;
}

/** Whether an administrator manages a topic by hand for now. */
export function isTopicPaused({ spec }: WalrusCluster, topic: WalrusTopic): boolean {
  return spec.pausedTopics?.includes(topicNameOf(topic)) === true;
}

export class TopicKeeper {
  readonly #options: TopicKeeperOptions;
  /** Ids of topics that this operator has created, by the UID of their objects. */
  readonly #created = new Map<string, number>();
  /** The UIDs of objects whose topics the cluster was asked to delete. The answer may be lost. */
  readonly #asked = new Set<string>();
  readonly #finalizers: Finalizers;
  readonly #reports: Reports;
  readonly #waits = new MirrorWaits();

  constructor(options: TopicKeeperOptions, finalizers: Finalizers) {
    this.#finalizers = finalizers;
    this.#options = options;
    this.#reports = new Reports(options);
  }

  /** @throws {WalrusError} if the cluster does not answer; {KubeError}, {Deposed} */
  async keep(pass: TopicPass, visit: TopicVisit): Promise<Outcome> {
    const { info, denial, storageQuota } = visit;
    if (denial !== null) {
      await this.writeStatus(visit.topic, denial);
      return { isSettled: true, found: null };
    }
    const topic = await this.#keepFinalizer(visit.topic);
    if (topic === null) return { isSettled: false, found: null };
    const before = info === null ? null : await look(pass.admin, info);
    const { judgement, ...outcome } = await this.#reconcile(pass, visit, before);
    if (judgement !== null) await this.writeStatus(topic, judgement, outcome.found, storageQuota);
    return outcome;
  }

  /** @returns null if that has failed for this object alone. */
  async #keepFinalizer(topic: WalrusTopic): Promise<WalrusTopic | null> {
    try {
      return await this.#finalizers.set(topic, saysDelete(topic));
    } catch (error) {
      if (!concernsOnly(topic, error)) throw error;
      if (isRefusal(error)) await this.writeStatus(topic, ['False', 'Refused', error.message]);
      return null;
    }
  }

  async #reconcile(
    pass: TopicPass,
    { topic, isMirrored }: TopicVisit,
    found: FoundTopic | null,
  ): Promise<Judged> {
    const { cluster, listed, claims } = pass;
    if (isTopicPaused(cluster, topic)) return { judgement: PAUSED, isSettled: true, found };
    const verdict =
      found === null ? this.#awaiting(topic, listed) : this.#verdict(topic, found, isMirrored);
    if (verdict !== null) return { judgement: verdict, isSettled: found !== null, found };
    if (cluster.spec.paused) return { judgement: CLUSTER_PAUSED, isSettled: true, found };
    try {
      if (found === null) await this.#create(pass, topic);
      else await this.#change(pass, topic, found, allowedChange(topic, found, isMirrored));
    } catch (error) {
      if (!isWalrusError(error) || isSilence(error)) throw error;
      if (found === null) claims?.noteRejected(topic);
      // A new cluster has all features within seconds.
      const isSettled = error.code !== 'FEATURE_UNAVAILABLE';
      return { judgement: refused(topic, error), isSettled, found };
    }
    return await confirm(pass.admin, topic);
  }

  /** @returns null if the topic must be created. */
  #awaiting(topic: WalrusTopic, listed: MirroredTopics): TopicJudgement | null {
    const mirrors = this.#options.mirrors.selecting(clusterKeyOf(topic), topicNameOf(topic));
    const awaited = this.#waits.awaited(topic, mirrors, listed);
    return awaited === undefined ? null : awaitingMirror(awaited.metadata.name);
  }

  /** @returns null if the topic must be changed. */
  #verdict(topic: WalrusTopic, found: FoundTopic, isMirrored: boolean): TopicJudgement | null {
    this.#waits.end(topic);
    if (allowedChange(topic, found, isMirrored) !== null) return null;
    return isMirrored ? MIRRORED : judge(topic, found);
  }

  async #create({ admin, cluster, claims }: TopicPass, topic: WalrusTopic): Promise<void> {
    const { term, events } = this.#options;
    const wanted = newTopicOf(topic, chooseReplicas(cluster, topic));
    const ownClaims = isOfTeam(topic) ? claims : null;
    const problem = (await ownClaims?.claim(topic)) ?? null;
    if (problem !== null) throw new WalrusError('INVALID_CONFIG', problem);
    assertHeld(term);
    const { topicId, isNew } = await admin.createTopic({ ...wanted, ifNotExists: true });
    ownClaims?.noteCreated(topic, topicId);
    if (this.#created.size >= REMEMBERED_MAX) this.#created.clear();
    this.#created.set(topic.metadata.uid, topicId);
    if (!isNew) return;
    this.#log(topic, 'created a topic', { partitions: wanted.partitions });
    const message = `The topic ${wanted.name} was created`;
    await events.record(topic, { type: 'Normal', reason: 'TopicCreated', message });
  }

  async #change(
    { admin }: TopicPass,
    topic: WalrusTopic,
    found: FoundTopic,
    change: TopicChange | null,
  ): Promise<void> {
    const { term, events } = this.#options;
    if (change === null) return;
    assertHeld(term);
    await admin.alterTopic(topicNameOf(topic), change);
    const changes = wordsOf(change, found);
    this.#log(topic, 'changed a topic', { changes });
    const message = `Changed: ${changes}`;
    await events.record(topic, { type: 'Normal', reason: 'TopicChanged', message });
    if (change.partitions === undefined) return;
    const added = `The topic ${topicNameOf(topic)} now has ${change.partitions} partitions, so keys map to other ones`;
    await events.record(topic, { type: 'Normal', reason: 'PartitionsAdded', message: added });
  }

  /** Only the topic that the object was about, and none that has taken its name since. */
  async delete(
    { admin, cluster }: Pick<TopicPass, 'admin' | 'cluster'>,
    topic: WalrusTopic,
    infos: Map<string, TopicInfo>,
    isAllowed: boolean,
  ): Promise<void> {
    const { term, events } = this.#options;
    const { uid } = topic.metadata;
    const name = topicNameOf(topic);
    const topicId = topic.status?.topicId ?? this.#created.get(uid);
    const exists = (): boolean => topicId !== undefined && infos.get(name)?.topicId === topicId;
    if (isAllowed && exists()) {
      assertHeld(term);
      if (this.#asked.size >= REMEMBERED_MAX) this.#asked.clear();
      this.#asked.add(uid);
      await admin.deleteTopic(name);
      infos.delete(name);
    }
    if (this.#asked.delete(uid) && !exists()) {
      const message = `Deleted the topic ${name} (id ${topicId}) with its WalrusTopic in ${topic.metadata.namespace}`;
      await events.record(cluster, { type: 'Normal', reason: 'TopicDeleted', message });
    }
  }

  async writeStatus(
    topic: WalrusTopic,
    judgement: TopicJudgement,
    found: FoundTopic | null = null,
    storageQuota?: QuotaStatus,
  ): Promise<void> {
    const observation = { found, storageQuota, nowMs: this.#options.clock.wallMs() };
    await this.#reports.write(topic, topicStatusOf(topic, judgement, observation));
  }

  #log(
    topic: WalrusTopic,
    message: string,
    fields: Readonly<Record<string, string | number>>,
  ): void {
    const of = { cluster: clusterKeyOf(topic), topic: topicNameOf(topic) };
    this.#options.logger.log('info', message, { ...of, ...fields });
  }
}

const PAUSED: TopicJudgement = [
  'False',
  'Paused',
  'An administrator has paused the topic. The spec applies again once it is removed from spec.pausedTopics of the WalrusCluster',
];
const CLUSTER_PAUSED: TopicJudgement = [
  'False',
  'ClusterPaused',
  'The topic does not match the spec. Unset spec.paused on the WalrusCluster to apply pending changes',
];

async function look(admin: TopicPass['admin'], info: TopicInfo): Promise<FoundTopic> {
  const { name, topicId, replicas, partitions } = info;
  const configs = await admin.describeTopicConfigs(name);
  return { topicId, replicas, partitions: partitions.length, configs };
}

/** Another node may answer now, and not know of the change yet. */
async function confirm(admin: TopicPass['admin'], topic: WalrusTopic): Promise<Judged> {
  const found = await lookAgain(admin, topicNameOf(topic));
  const isSettled = found !== null && changeOf(topic, found) === null;
  return { judgement: isSettled ? judge(topic, found) : null, isSettled, found };
}

async function lookAgain(admin: TopicPass['admin'], name: string): Promise<FoundTopic | null> {
  try {
    const { topicId, replicas, partitions, settings: configs } = await admin.describeTopic(name);
    return { topicId, replicas, partitions: partitions.length, configs };
  } catch (error) {
    if (!isWalrusError(error, 'TOPIC_NOT_FOUND')) throw error;
    return null;
  }
}
