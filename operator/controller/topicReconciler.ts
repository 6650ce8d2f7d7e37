/**
 * One pass over the WalrusTopics of one cluster: it asks the cluster what it has, changes what the
 * objects say, and writes down how each topic is.
 */
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { isMirrored as belongsToSource } from '../../base/cluster/mirrors.ts';
import type { TopicInfo } from '../../protocol/client/metadata.ts';
import type { MirroredTopics } from '../../protocol/client/mirrors.ts';
import { clusterKeyOf, isOfTeam } from '../api/declared.ts';
import type { TopicJudgement } from '../api/topicReasons.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { topicNameOf } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { ClusterSecrets } from '../apply/clusterSecrets.ts';
import { Ledger } from '../apply/ledger.ts';
import { namesOf } from '../desired/names.ts';
import type { KubeApi } from '../kube/api.ts';
import { assertHeld } from '../kube/lease.ts';
import type { Term } from '../kube/lease.ts';
import { isSilence, mirroredTopics } from '../observe/topicClient.ts';
import type { ConnectTopics, TopicClient } from '../observe/topicClient.ts';
import type { Denials } from '../plan/grants/grants.ts';
import { type TopicOwner, admitTopics, mayDelete } from '../plan/grants/teamTopics.ts';
import {
  MIRRORED,
  allowedChange,
  awaitingMirror,
  changeOf,
  declaredTwice,
  holdersOf,
  judge,
  newTopicOf,
  topicStatusOf,
  wordsOf,
} from '../plan/topics.ts';
import type { FoundTopic, TopicChange } from '../plan/topics.ts';
import type { DeletedTopics } from './deletedTopics.ts';
import type { MirrorController } from './mirrorController.ts';
import { MirrorWaits } from './mirrorWaits.ts';
import { RETRY_MS, reach } from './place.ts';
import type { Place } from './place.ts';
import { Reports } from './reports.ts';
import type { ReportsOptions } from './reports.ts';

/** Soon after a topic is created, its id is in the status of its object. */
const CREATED_MAX = 10_000;

type TopicAdmin = TopicClient['admin'];

export interface TopicReconcilerOptions extends ReportsOptions {
  readonly api: Pick<KubeApi, 'request'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly term: Term;
  /** `namespace/name` of this installation. */
  readonly lease: string;
  readonly connect: ConnectTopics;
  readonly deleted: DeletedTopics;
  readonly mirrors: Pick<MirrorController, 'selecting'>;
  /** How soon to look for changes that no watch reports, such as by `walrus topic alter`. */
  readonly resyncMs: number;
}

/** The WalrusTopics that name a cluster, and what is known of it. */
export interface ClusterTopics extends Place {
  readonly topics: readonly WalrusTopic[];
  /** Those whose objects were deleted, to be deleted as well. */
  readonly leaving: readonly WalrusTopic[];
}

interface Visit {
  readonly topic: WalrusTopic;
  readonly info: TopicInfo | null;
  readonly paused: boolean;
  /** null unless a team has objects. */
  readonly owners: Ledger<TopicOwner> | null;
  readonly listed: MirroredTopics;
  /** The names of those that still belong to their source. */
  readonly mirrored: ReadonlySet<string>;
}

interface Admission extends Pick<Visit, 'owners'> {
  readonly denials: Denials;
  readonly holders: ReadonlyMap<string, WalrusTopic>;
}

export class TopicReconciler {
  readonly #options: TopicReconcilerOptions;
  /** Ids of topics that this operator has created, by the UID of their objects. */
  readonly #created = new Map<string, number>();
  readonly #reports: Reports;
  readonly #waits = new MirrorWaits();

  constructor(options: TopicReconcilerOptions) {
    this.#options = options;
    this.#reports = new Reports(options);
  }

  /**
   * @returns the pause until the next pass in ms; null: only after a change.
   * @throws {KubeError}, {Deposed}
   */
  async reconcile(given: ClusterTopics): Promise<number | null> {
    const { topics, leaving } = given;
    const { lease, deleted, connect } = this.#options;
    const place = reach(given, lease, topics[0]);
    if ('retryMs' in place) {
      const { why, retryMs } = place;
      if (why?.[1] === 'ClusterNotFound') for (const topic of leaving) deleted.forget(topic);
      if (why !== null) await this.#reportAll(topics, why);
      return retryMs;
    }
    const { cluster, addresses, access } = place;
    const client = await connect(addresses, access);
    try {
      return await this.#keepAll(client.admin, { ...given, cluster });
    } finally {
      client.abort();
    }
  }

  async #keepAll(
    admin: TopicAdmin,
    given: ClusterTopics & { readonly cluster: WalrusCluster },
  ): Promise<number> {
    const unreported = new Set(given.topics);
    const { paused } = given.cluster.spec;
    let areSettled = true;
    try {
      const infos = new Map((await admin.listTopics()).map((info) => [info.name, info]));
      // After the topics, so that none of those is taken for an ordinary one.
      const listed = await mirroredTopics(admin);
      const mirrored = new Set(
        listed.topics.filter(({ mirror }) => belongsToSource(mirror)).map(({ topic }) => topic),
      );
      const { owners, denials, holders } = await this.#admit(admin, given, infos);
      for (const topic of given.topics) {
        const name = topicNameOf(topic);
        const holder = holders.get(name) ?? topic;
        const denial = denials.get(topic.metadata.uid);
        const visit = { topic, info: infos.get(name) ?? null, paused, owners, listed, mirrored };
        if (denial !== undefined) await this.#writeStatus(topic, ['False', 'NotGranted', denial]);
        else if (holder !== topic) await this.#writeStatus(topic, declaredTwice(holder));
        else if (!(await this.#reconcileTopic(admin, visit))) areSettled = false;
        unreported.delete(topic);
      }
      return areSettled ? this.#options.resyncMs : RETRY_MS;
    } catch (error) {
      if (!isWalrusError(error) || !isSilence(error)) throw error;
      await this.#reportAll([...unreported], ['Unknown', 'ClusterUnreachable', error.message]);
      return RETRY_MS;
    }
  }

  /** Decides which objects are followed, and deletes the topics that go with theirs. */
  async #admit(
    admin: TopicAdmin,
    { cluster, topics, leaving }: ClusterTopics & { readonly cluster: WalrusCluster },
    existing: Map<string, TopicInfo>,
  ): Promise<Admission> {
    const place = {
      secrets: new ClusterSecrets(this.#options),
      cluster,
      name: namesOf(cluster).teamTopics,
    };
    const hasTeams = [...topics, ...leaving].some(isOfTeam);
    const owners = hasTeams ? await Ledger.read<TopicOwner>(place) : null;
    const facts = { cluster, existing, owners: owners?.entries ?? new Map<string, TopicOwner>() };
    const admission = admitTopics(facts, topics);
    const { denials } = admission;
    const holders = holdersOf(topics.filter(({ metadata }) => !denials.has(metadata.uid)));
    if (cluster.spec.paused) return { owners, denials, holders };
    await owners?.save(admission.owners); // if not, the next pass decides the same
    for (const topic of leaving) {
      if (mayDelete(facts, topic) && !holders.has(topicNameOf(topic)))
        await this.#delete(admin, topic, existing);
      else this.#options.deleted.forget(topic);
    }
    return { owners, denials, holders };
  }

  /** @returns whether the topic is known to be as far as it can come. */
  async #reconcileTopic(
    admin: TopicAdmin,
    { topic, info, paused, owners, listed, mirrored }: Visit,
  ): Promise<boolean> {
    const found = info === null ? null : await look(admin, info);
    const isMirrored = mirrored.has(topicNameOf(topic));
    const verdict =
      found === null ? this.#awaiting(topic, listed) : this.#verdict(topic, found, isMirrored);
    if (verdict !== null) {
      await this.#writeStatus(topic, verdict, found);
      return found !== null;
    }
    if (paused) {
      await this.#writeStatus(topic, ['False', 'ClusterPaused', PAUSED], found);
      return true;
    }
    try {
      if (found === null) await this.#create(admin, topic, owners);
      else
        await this.#change(admin, topic, {
          found,
          change: allowedChange(topic, found, isMirrored),
        });
    } catch (error) {
      if (!isWalrusError(error) || isSilence(error)) throw error;
      if (found === null) await disown(owners, topic);
      await this.#writeStatus(topic, ['False', 'Refused', error.message], found);
      // A new cluster has all features within seconds.
      return error.code !== 'FEATURE_UNAVAILABLE';
    }
    return this.#confirm(admin, topic);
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

  /** Another node may answer now, and not know of the change yet. */
  async #confirm(admin: TopicAdmin, topic: WalrusTopic): Promise<boolean> {
    const info = (await admin.listTopics()).find(({ name }) => name === topicNameOf(topic));
    const found = info === undefined ? null : await look(admin, info);
    if (found === null || changeOf(topic, found) !== null) return false;
    await this.#writeStatus(topic, judge(topic, found), found);
    return true;
  }

  async #create(admin: TopicAdmin, topic: WalrusTopic, owners: Visit['owners']): Promise<void> {
    const { term, events } = this.#options;
    const wanted = newTopicOf(topic);
    if (owners !== null && isOfTeam(topic)) {
      // Before the topic exists, so that it is still the team's after a crash.
      const owner = { namespace: topic.metadata.namespace };
      const problem = await owners.save(new Map(owners.entries).set(wanted.name, owner));
      if (problem !== null) throw new WalrusError('INVALID_CONFIG', problem);
    }
    assertHeld(term);
    const { topicId, isNew } = await admin.createTopic({ ...wanted, ifNotExists: true });
    if (this.#created.size >= CREATED_MAX) this.#created.clear();
    this.#created.set(topic.metadata.uid, topicId);
    if (!isNew) return;
    this.#log(topic, 'created a topic', { partitions: wanted.partitions });
    const message = `The topic ${wanted.name} was created`;
    await events.record(topic, { type: 'Normal', reason: 'TopicCreated', message });
  }

  async #change(
    admin: TopicAdmin,
    topic: WalrusTopic,
    { found, change }: { found: FoundTopic; change: TopicChange | null },
  ): Promise<void> {
    const { term, events } = this.#options;
    if (change === null) return;
    assertHeld(term);
    await admin.alterTopic(topicNameOf(topic), change);
    const changes = wordsOf(change, found);
    this.#log(topic, 'changed a topic', { changes });
    const message = `Changed: ${changes}`;
    await events.record(topic, { type: 'Normal', reason: 'TopicChanged', message });
  }

  /** Only the topic that the object was about, and none that has taken its name since. */
  async #delete(
    admin: TopicAdmin,
    topic: WalrusTopic,
    infos: Map<string, TopicInfo>,
  ): Promise<void> {
    const { term, deleted } = this.#options;
    const name = topicNameOf(topic);
    const info = infos.get(name);
    const topicId = topic.status?.topicId ?? this.#created.get(topic.metadata.uid);
    // It may have been declared again since the pass began.
    const isLeaving = deleted.of(clusterKeyOf(topic)).includes(topic);
    if (isLeaving && info !== undefined && info.topicId === topicId) {
      assertHeld(term);
      await admin.deleteTopic(name);
      infos.delete(name);
      this.#log(topic, 'deleted a topic with its WalrusTopic', { topicId });
    }
    deleted.forget(topic);
  }

  async #reportAll(topics: readonly WalrusTopic[], judgement: TopicJudgement): Promise<void> {
    for (const topic of topics) await this.#writeStatus(topic, judgement);
  }

  async #writeStatus(
    topic: WalrusTopic,
    judgement: TopicJudgement,
    found: FoundTopic | null = null,
  ): Promise<void> {
    const nowMs = this.#options.clock.wallMs();
    await this.#reports.write(topic, topicStatusOf(topic, judgement, { found, nowMs }));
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

const PAUSED =
  'The topic does not match the spec. Unset spec.paused on the WalrusCluster to apply pending changes';

/** A topic that was rejected gives no claim to one that somebody else creates later. */
async function disown(owners: Visit['owners'], topic: WalrusTopic): Promise<void> {
  const rest = new Map(owners?.entries);
  if (rest.delete(topicNameOf(topic))) await owners?.save(rest);
}

async function look(admin: TopicAdmin, info: TopicInfo): Promise<FoundTopic> {
  const { name, topicId, replicas, partitions } = info;
  const settings = await admin.describeTopicConfigs(name);
  return { topicId, replicas, partitions: partitions.length, settings };
}
