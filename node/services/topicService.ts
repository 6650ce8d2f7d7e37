/** Describing, creating, altering and deleting topics. */
import type { Access, Operation } from '../../base/access/access.ts';
import { showResource } from '../../base/access/access.ts';
import { isCompacted, isExpiring } from '../../base/configs/cleanupPolicy.ts';
import { WalrusError } from '../../base/errors.ts';
import type { StoredConfigs } from '../../base/configs/storedConfigs.ts';
import { offset } from '../../base/units.ts';
import type { AlterTopicRequest } from '../../protocol/client/alterTopic.ts';
import type { AwaitTopicRequest } from '../../protocol/client/awaitTopic.ts';
import type { CreateTopicRequest, CreateTopicResponse } from '../../protocol/client/createTopic.ts';
import type { DeleteRecordsResponse } from '../../protocol/client/deleteRecords.ts';
import type {
  DescribeSettingsRequest,
  DescribeSettingsResponse,
} from '../../protocol/client/describeSettings.ts';
import type { DescribeTopicResponse } from '../../protocol/client/describeTopic.ts';
import type { MetadataRequest, MetadataResponse } from '../../protocol/client/metadata.ts';
import { checkTopicName } from '../../protocol/topicName.ts';
import type { Reservation } from '../log/read/responseBudget.ts';
import type { PartitionName } from '../log/router.ts';
import { onCluster, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { topicConfigsOf } from '../state/queries.ts';
import { factorOf } from '../state/replicationFactor.ts';
import type { Replication, TopicRecord } from '../state/types.ts';
import { Service } from './service.ts';
import type { TopicView } from './topicView.ts';
import { viewOf } from './topicView.ts';
import { openMirrorOf, readOnly } from '../state/mirrors/queries.ts';

type TopicSpec = Omit<CreateTopicRequest, 'name'>;

/** What Create on one topic allows. */
export interface TopicCreator {
  /** The topic's replication factor, if it exists as far as this node knows. */
  existing(): number | undefined;
  /** Validates only. */
  check(spec: TopicSpec): Promise<Replication>;
  create(spec: TopicSpec): Promise<CreateTopicResponse>;
}

/** Changes one topic, or the cluster's topic defaults. */
export interface TopicEditor<Change> {
  /** The topic after all changes so far; null for the cluster's defaults. */
  current(): Promise<TopicRecord | null>;
  alter(change: Change, options?: { readonly isOnlyChecked: boolean }): Promise<void>;
}

/** What the library's producers look up. Rejected writes would reveal the same. */
const WRITER_CONFIGS: readonly string[] = ['maxRecordBytes', 'cleanup.policy'];

export class TopicService extends Service {
  /** Describes the nodes and the named topics; without names, all that the principal may see. */
  async metadata(principal: Principal, request: MetadataRequest): Promise<MetadataResponse> {
    const needs = (request.topics ?? []).map((name) => onTopic('Describe', name));
    this.guard.authorize(principal, 'Metadata', needs);
    if (request.topics === undefined) await this.backend.router.awaitReplay();
    const topics = request.topics ?? this.#visible(principal);
    return await this.backend.describe.metadata({ topics }, principal.listener);
  }

  /** Lists the topics that the principal may see, by name. */
  list(principal: Principal): readonly TopicView[] {
    this.guard.authorize(principal, 'Metadata', []);
    return this.#visible(principal).map((name) => viewOf(this.backend, name));
  }

  #visible(principal: Principal): string[] {
    const names = [...this.backend.router.metadata.topics.keys()];
    return names.filter((name) => this.guard.permits(principal, onTopic('Describe', name))).sort();
  }

  /** Opens a topic for describing. It need not exist. */
  view(principal: Principal, name: string): TopicView {
    this.guard.authorize(principal, 'Metadata', [onTopic('Describe', name)]);
    return viewOf(this.backend, name);
  }

  async describe(principal: Principal, name: string): Promise<DescribeTopicResponse> {
    this.guard.authorize(principal, 'DescribeTopic', [onTopic('Describe', name)]);
    return await this.backend.describe.topic(name);
  }

  /** Describes the settings in effect. The cluster's defaults are public. */
  async settings(
    principal: Principal,
    request: DescribeSettingsRequest,
  ): Promise<DescribeSettingsResponse> {
    const needs = request.topic === undefined ? [] : [onTopic('DescribeConfigs', request.topic)];
    const isOnlyWriter =
      request.topic !== undefined && this.#isOnlyWriter(principal, request.topic);
    this.guard.authorize(principal, 'DescribeSettings', isOnlyWriter ? [] : needs);
    const all = await this.backend.describe.settings(request);
    if (!isOnlyWriter) return all;
    const isShown = ({ name }: { name: string }): boolean => WRITER_CONFIGS.includes(name);
    return { ...all, settings: all.settings.filter(isShown), configs: all.configs.filter(isShown) };
  }

  /** With Kafka's semantics, Write lacks DescribeConfigs, but must suffice to produce. */
  #isOnlyWriter(principal: Principal, topic: string): boolean {
    const { guard } = this;
    return (
      guard.hasKafkaSemantics &&
      guard.permits(principal, onTopic('Write', topic)) &&
      !guard.permits(principal, onTopic('DescribeConfigs', topic))
    );
  }

  /** Returns the configs that are set on the topic itself. */
  async overrides(principal: Principal, name: string): Promise<StoredConfigs> {
    this.guard.authorize(principal, 'DescribeSettings', [onTopic('DescribeConfigs', name)]);
    checkTopicName(name);
    return (await this.backend.router.findTopic(name)).configs;
  }

  async awaitChange(
    principal: Principal,
    request: AwaitTopicRequest,
    reservation: Reservation,
  ): Promise<void> {
    this.guard.authorize(principal, 'AwaitTopic', [onTopic('Describe', request.topic)]);
    await this.backend.watch.changed(request, reservation);
  }

  creator(principal: Principal, name: string): TopicCreator {
    const audited = this.guard.authorizeChange(principal, 'CreateTopic', onTopic('Create', name));
    const { router, topics } = this.backend;
    return {
      existing() {
        const topic = router.knownTopic(name);
        return topic && factorOf(topic);
      },
      check: (spec) => topics.check({ ...spec, name }),
      create: (spec) => audited(() => topics.create({ ...spec, name })),
    };
  }

  /** Changes configs, partitions and the replication factor. */
  async alter(principal: Principal, request: AlterTopicRequest): Promise<void> {
    const { name, changes, partitions, replicationFactor } = request;
    const isLayout = (partitions ?? replicationFactor) !== undefined;
    if (isLayout && Object.keys(changes).length > 0) {
      this.guard.authorize(principal, 'AlterTopic', [onTopicOrCluster('AlterConfigs', name)]);
    }
    const operation = isLayout ? 'Alter' : 'AlterConfigs';
    await this.#editor(principal, name, operation).alter(request);
  }

  /** @param name - undefined for the cluster's defaults. */
  configEditor(
    principal: Principal,
    name: string | undefined,
  ): TopicEditor<Pick<AlterTopicRequest, 'changes'>> {
    return this.#editor(principal, name, 'AlterConfigs');
  }

  partitionEditor(
    principal: Principal,
    name: string,
  ): TopicEditor<{ readonly partitions: number }> {
    return this.#editor(principal, name, 'Alter');
  }

  #editor(
    principal: Principal,
    name: string | undefined,
    operation: Operation,
  ): TopicEditor<Partial<AlterTopicRequest>> {
    const access = onTopicOrCluster(operation, name);
    const audited = this.guard.authorizeChange(principal, 'AlterTopic', access);
    const { router, topics, movedKeys } = this.backend;
    return {
      async current() {
        await router.barrier();
        return name === undefined ? null : await router.findTopic(name);
      },
      alter: (change, options) =>
        audited(async () => {
          const request = { changes: {}, ...change, name };
          if (request.protectsKeys === true) await movedKeys.check(request);
          await topics.alter(request, options);
        }),
    };
  }

  /**
   * @param by - How the request has identified the topic.
   * @returns the id of the deleted topic.
   */
  async delete(principal: Principal, name: string, by: 'name' | 'id' = 'name'): Promise<number> {
    const needs = this.#deletionNeeds(principal, name, by);
    const audited = this.guard.authorizeChange(principal, 'DeleteTopic', ...needs);
    const subject = showResource(onTopic('Delete', name));
    return await audited(() => this.backend.topics.delete(name), subject);
  }

  /** On Kafka, Delete on the cluster deletes any topic, and a denied Describe hides a name. */
  #deletionNeeds(principal: Principal, name: string, by: 'name' | 'id'): [Access, ...Access[]] {
    const deletion = onTopic('Delete', name);
    if (!this.guard.hasKafkaSemantics) return [deletion];
    if (this.guard.allows(principal, onCluster('Delete'))) return [onCluster('Delete')];
    return by === 'id' ? [deletion] : [deletion, onTopic('Describe', name)];
  }

  /**
   * Deletes the records before an offset, or before the high watermark.
   * With `sparesCompacted`, it rejects a topic whose only cleanup policy is `compact`, as Kafka
   * does.
   */
  async deleteRecords(
    principal: Principal,
    { topic, partition }: PartitionName,
    before: number | 'latest',
    { sparesCompacted = false } = {},
  ): Promise<DeleteRecordsResponse> {
    const audited = this.guard.authorizeChange(
      principal,
      'DeleteRecords',
      onTopic('Delete', topic),
    );
    const { router, offsets, deletion } = this.backend;
    return await audited(async () => {
      const isMirror = async (): Promise<boolean> =>
        openMirrorOf(await router.findPartition({ topic, partition })) !== undefined;
      // This node may not have heard of a cutover yet.
      if ((await isMirror()) && (await router.barrier().then(isMirror))) throw readOnly(topic);
      if (sparesCompacted) await this.#rejectCompacted(topic);
      const at =
        before === 'latest'
          ? (await offsets.list({ topic, partition, at: { type: before } })).offset
          : before;
      if (at < 0)
        throw new WalrusError('OFFSET_OUT_OF_RANGE', `Cannot delete records before offset ${at}`);
      return await deletion.delete({ topic, partition, beforeOffset: offset(at) });
    });
  }

  async #rejectCompacted(topic: string): Promise<void> {
    const { router } = this.backend;
    // The policy may just have been changed through another node.
    await router.barrier();
    const configs = topicConfigsOf(router.metadata, topic);
    if (!isCompacted(configs) || isExpiring(configs)) return;
    const message = `Cannot delete records of topic ${topic}: its cleanup.policy lacks delete`;
    throw new WalrusError('INVALID_CONFIG', message, { details: { problem: 'CLEANUP_POLICY' } });
  }
}

function onTopicOrCluster(operation: Operation, name: string | undefined): Access {
  return name === undefined ? onCluster(operation) : onTopic(operation, name);
}
