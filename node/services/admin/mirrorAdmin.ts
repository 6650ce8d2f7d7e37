/** Creates, changes and describes mirrored topics, on any node. */
import { assert, assertDefined } from '../../../base/assert.ts';
import { sleep } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import {
  MIRROR_CHANGES_MAX,
  MIRROR_OFFSETS_MAX,
  offsetCountOf,
} from '../../../base/cluster/mirrors.ts';
import type { MirrorChange } from '../../../base/cluster/mirrors.ts';
import { changedConfigs } from '../../../base/configs/storedConfigs.ts';
import { offset } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type {
  AlterMirrorsResponse,
  CreateMirrorRequest,
  DescribeMirrorRequest,
  MirroredPartition,
} from '../../../protocol/client/mirrors.ts';
import type { OffsetServices } from '../../log/read/offsetLookup.ts';
import { topicNotFound } from '../../log/router.ts';
import { NEW_PARTITION_MIRROR } from '../../state/mirrors/fields.ts';
import type { PartitionMirror } from '../../state/mirrors/fields.ts';
import type { TopicRecord } from '../../state/types.ts';
import { callLeader } from './leaderRequests.ts';
import { lossRejection } from './mirrorLosses.ts';
import { checkChanges } from './configChanges.ts';

const LEADER_TIMEOUT_MS = 6000;
/** How long a description waits for seals, and then for leaders. */
const DESCRIBE_WAIT_MS = 1000;
const SEAL_POLL_MS = 10;
/** A partition that was added after the cutover has no copied records. */
const NEVER_MIRRORED: PartitionMirror = { ...NEW_PARTITION_MIRROR, cutoverAt: 0 };

export class MirrorAdmin {
  readonly #services: OffsetServices;

  constructor(services: OffsetServices) {
    this.#services = services;
    services.context.rpc.handle(APIS.CreateMirror, async (request) => ({
      topicId: await this.#createAsLeader(request),
    }));
  }

  /** @throws {WalrusError} As the creation of any topic. */
  async create(wanted: CreateMirrorRequest): Promise<{ readonly topicId: number }> {
    const { context, router } = this.#services;
    await router.barrier(); // a config may need a feature level
    checkChanges(wanted.configs, {}, router.metadata.featureLevel);
    const request = { ...wanted, configs: changedConfigs({}, wanted.configs) };
    const response = await callLeader(
      context,
      { api: APIS.CreateMirror, request },
      { timeoutMs: LEADER_TIMEOUT_MS, isRetried: ({ retriable }) => retriable },
    );
    await router.barrier();
    return response;
  }

  async #createAsLeader(request: CreateMirrorRequest): Promise<number> {
    const { context, router } = this.#services;
    try {
      return await context.controller.topics.create({ ...request, replication: null });
    } catch (error) {
      const known = router.knownTopic(request.name);
      if (known?.mirror === undefined || !isWalrusError(error, 'TOPIC_EXISTS')) throw error;
      const { clusterId, topicId } = known.mirror.source;
      if (clusterId !== request.source.clusterId || topicId !== request.source.topicId) throw error;
      return known.topicId;
    }
  }

  /** @throws {WalrusError} TOO_LARGE, FEATURE_UNAVAILABLE, METADATA_UNAVAILABLE, TIMED_OUT */
  async alter(changes: readonly MirrorChange[]): Promise<AlterMirrorsResponse> {
    const count = changes.reduce((sum, each) => sum + offsetCountOf(each), 0);
    if (changes.length > MIRROR_CHANGES_MAX || count > MIRROR_OFFSETS_MAX) {
      const limits = `${MIRROR_CHANGES_MAX} changes with ${MIRROR_OFFSETS_MAX} offsets`;
      throw new WalrusError('TOO_LARGE', `Cannot alter mirrors: a request has up to ${limits}`);
    }
    if (changes.every(({ type }) => type !== 'Promote')) return await this.#propose(changes);
    const errors = await Promise.all(
      changes.map((each) => lossRejection(this.#services.context, each)),
    );
    const proposed = [...changes.keys()].filter((at) => errors[at] === null);
    const { index, rejected } = await this.#propose(changes.filter((_, at) => errors[at] === null));
    for (const { change, error } of rejected)
      errors[assertDefined(proposed[change], 'A rejected change was proposed')] = error;
    return { index, rejected: errors.flatMap((error, change) => (error ? { change, error } : [])) };
  }

  async #propose(changes: readonly MirrorChange[]): Promise<AlterMirrorsResponse> {
    const { metadata, clock } = this.#services.context;
    const nowMs = Math.floor(clock.wallMs());
    const result = await metadata.propose({ type: 'UpdateMirrors', changes, nowMs });
    if (!result.ok) throw new WalrusError(result.code, result.message);
    assert(result.value.type === 'Mirrors', 'AlterMirrors lists what it has rejected');
    const rejected = result.value.rejected.map(({ change, code, message }) => ({
      change,
      error: new WalrusError(code, message),
    }));
    return { index: result.value.index, rejected };
  }

  /** @throws {WalrusError} TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, METADATA_UNAVAILABLE */
  async describe(request: DescribeMirrorRequest): Promise<MirroredPartition[]> {
    const {
      context: { clock },
      router,
      reader,
    } = this.#services;
    const { topic } = request;
    await router.barrier();
    const numbers = [...new Set(request.partitions ?? this.#topic(request).partitions.keys())];
    const current = (): PartitionMirror[] => mirrorsOf(this.#topic(request), numbers);
    const deadlineMs = clock.monotonicMs() + DESCRIBE_WAIT_MS;
    while (current().some(({ advance }) => advance !== null) && clock.monotonicMs() < deadlineMs) {
      await sleep(clock, SEAL_POLL_MS);
    }
    const before = current();
    const names = numbers.map((partition) => ({ topic, partition }));
    const ends = await reader.watermarks.confirm(names, DESCRIBE_WAIT_MS);
    // An end from a later segment, with the epoch of an earlier one, would look like a divergence.
    await router.barrier();
    return current().map(({ sourceEpoch, sourceStart, advance, cutoverAt }, at) => {
      const isSettled = advance === null && before[at]?.sourceEpoch === sourceEpoch;
      const end = isSettled ? (ends[at]?.highWatermark ?? null) : null;
      return {
        partition: numbers[at] ?? 0,
        endOffset: cutoverAt === null ? end : offset(cutoverAt),
        sourceEpoch,
        sourceStart,
        isCutOver: cutoverAt !== null,
      };
    });
  }

  #topic({ topic: name, topicId }: DescribeMirrorRequest): TopicRecord {
    const topic = this.#services.router.knownTopic(name);
    if (topic?.topicId !== topicId) throw topicNotFound(name);
    return topic;
  }
}

function mirrorsOf(topic: TopicRecord, numbers: readonly number[]): PartitionMirror[] {
  return numbers.map((number) => {
    const record = topic.partitions[number];
    if (record !== undefined) return record.mirror ?? NEVER_MIRRORED;
    throw new WalrusError('PARTITION_NOT_FOUND', `Topic ${topic.name} has no partition ${number}`);
  });
}
