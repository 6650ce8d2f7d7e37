/** What mirror workers and `walrus mirror` do. */
import { WalrusError } from '../../base/errors.ts';
import type { MirrorChange } from '../../base/cluster/mirrors.ts';
import type {
  AlterMirrorsResponse,
  AppendMirroredRequest,
  CreateMirrorRequest,
  DescribeMirrorRequest,
  ExportQueueRequest,
  ExportQueueResponse,
  ImportQueueRequest,
  ListMirroredOffsetsRequest,
  ListMirroredOffsetsResponse,
  MirroredPartition,
  MirroredTopics,
} from '../../protocol/client/mirrors.ts';
import type { Needs } from '../security/authorizer.ts';
import { onCluster, onGroup, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { uncopiedTopics } from '../state/mirrors/missingTopics.ts';
import { mirroredOffsets } from './admin/mirroredOffsets.ts';
import { exportedQueue, importCommandOf } from './admin/queueTransfer.ts';
import { Service } from './service.ts';

/** The others come every few seconds. */
const AUDITED = new Set<MirrorChange['type']>([
  'Stop',
  'Promote',
  'Failover',
  'FailoverWithGap',
  'Recopy',
]);

export class MirrorService extends Service {
  /** Lists the mirrored topics that the principal may see, by name. */
  async list(principal: Principal): Promise<MirroredTopics> {
    this.guard.authorize(principal, 'ListMirrors', []);
    const { router, context } = this.backend;
    await router.barrier();
    const topics = [...router.metadata.topics.values()].flatMap(
      ({ name: topic, topicId, partitions, mirror }) =>
        mirror !== undefined && this.guard.permits(principal, onTopic('Describe', topic))
          ? { topic, topicId, partitionCount: partitions.length, mirror }
          : [],
    );
    topics.sort((a, b) => (a.topic < b.topic ? -1 : 1));
    const { featureLevel, missingMirrors } = router.metadata;
    const nowMs = Math.floor(context.clock.wallMs());
    const isVisible = ({ topic }: { readonly topic: string }): boolean =>
      this.guard.permits(principal, onTopic('Describe', topic));
    const uncopied = uncopiedTopics(missingMirrors, nowMs).filter(isVisible);
    const deleted = [...missingMirrors.deleted.values()].filter(isVisible);
    return { nowMs, topics, featureLevel, uncopied, deleted };
  }

  /** Lists the offsets whose group and topic the principal may describe. */
  async offsets(
    principal: Principal,
    request: ListMirroredOffsetsRequest,
  ): Promise<ListMirroredOffsetsResponse> {
    this.guard.authorize(principal, 'ListMirroredOffsets', []);
    const { router } = this.backend;
    await router.barrier();
    return mirroredOffsets(
      router.metadata,
      request,
      ({ group, topic }) =>
        this.guard.permits(principal, onGroup('Describe', group)) &&
        this.guard.permits(principal, onTopic('Describe', topic)),
    );
  }

  /** It needs Read on the topic, because the errors of jobs may quote their records. */
  async exportQueue(
    principal: Principal,
    request: ExportQueueRequest,
  ): Promise<ExportQueueResponse> {
    const needs = [onGroup('DescribeConfigs', request.group), onTopic('Read', request.topic)];
    this.guard.authorize(principal, 'ExportQueue', needs);
    const { router } = this.backend;
    await router.barrier();
    return exportedQueue(router.metadata, request);
  }

  /** @throws {WalrusError} CONFLICT, INVALID_CONFIG, MALFORMED, TOO_LARGE, FEATURE_UNAVAILABLE */
  async importQueue(principal: Principal, request: ImportQueueRequest): Promise<void> {
    const audited = this.guard.authorizeChange(
      principal,
      'ImportQueue',
      onTopic('Alter', request.topic),
      onGroup('Read', request.group),
      onGroup('AlterConfigs', request.group),
    );
    await audited(async () => {
      const result = await this.backend.context.metadata.propose(importCommandOf(request));
      if (!result.ok) throw new WalrusError(result.code, result.message);
    });
  }

  async describe(
    principal: Principal,
    request: DescribeMirrorRequest,
  ): Promise<MirroredPartition[]> {
    this.guard.authorize(principal, 'DescribeMirror', [onTopic('Describe', request.topic)]);
    return await this.backend.mirrors.describe(request);
  }

  async create(
    principal: Principal,
    request: CreateMirrorRequest,
  ): Promise<{ readonly topicId: number }> {
    const create = onTopic('Create', request.name);
    const alter = onTopic('Alter', request.name);
    const audited = this.guard.authorizeChange(principal, 'CreateMirror', create, alter);
    return await audited(() => this.backend.mirrors.create(request));
  }

  /** Write alone is not enough: the topic's future producers have that. */
  async append(principal: Principal, request: AppendMirroredRequest): Promise<void> {
    const needs = [onTopic('Write', request.topic), onTopic('Alter', request.topic)];
    this.guard.authorize(principal, 'AppendMirrored', needs);
    await this.backend.appender.mirror(request);
  }

  /** A change that is denied does not hold up the others. */
  async alter(
    principal: Principal,
    changes: readonly MirrorChange[],
  ): Promise<AlterMirrorsResponse> {
    const audited = this.guard.authorizeChange(principal, 'AlterMirrors', onCluster('Describe'));
    // A worker must be able to report a topic that its own ACLs keep it from copying.
    const own = new Set(
      changes.some(({ type }) => type === 'Uncopied') ? this.#mirrorsAlteredBy(principal) : [],
    );
    const judged = changes.map((each, change) => {
      const isOwnReport = each.type === 'Uncopied' && own.has(each.mirror);
      const error = isOwnReport
        ? null
        : this.guard.denial(principal, 'AlterMirrors', needsOf(each));
      return { each, change, error };
    });
    const allowed = judged.filter(({ error }) => error === null);
    const outcome = this.backend.mirrors.alter(allowed.map(({ each }) => each));
    const settled = async (at: number): Promise<void> => {
      const rejection = (await outcome).rejected.find(({ change }) => change === at);
      if (rejection !== undefined) throw rejection.error;
    };
    const audits = allowed.flatMap(({ each: { type, topic } }, at) =>
      AUDITED.has(type) ? audited(() => settled(at), `topic ${topic} (${type})`) : [],
    );
    const [{ index, rejected }] = await Promise.all([outcome, Promise.allSettled(audits)]);
    for (const { change, error } of rejected) Object.assign(allowed[change] ?? {}, { error });
    return {
      index,
      rejected: judged.flatMap(({ change, error }) => (error === null ? [] : { change, error })),
    };
  }

  #mirrorsAlteredBy(principal: Principal): string[] {
    return [...this.backend.router.metadata.topics.values()].flatMap(({ name, mirror }) =>
      mirror !== undefined && this.guard.permits(principal, onTopic('Alter', name))
        ? mirror.mirror
        : [],
    );
  }
}

function needsOf(change: MirrorChange): Needs {
  const alter = onTopic('Alter', change.topic);
  return 'group' in change ? [alter, onGroup('Read', change.group)] : [alter];
}
