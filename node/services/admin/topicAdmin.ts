/**
 * Creates, changes and deletes topics through the metadata leader, on any node that gets the
 * request, and hides elections. Before it responds, it makes sure that this node knows of the
 * change.
 */
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { isBackedUp } from '../../../base/configs/tieringConfigs.ts';
import { changedConfigs } from '../../../base/configs/storedConfigs.ts';
import type { ConfigChanges, StoredConfigs } from '../../../base/configs/storedConfigs.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { EMPTY, inVersion } from '../../../protocol/client/codec.ts';
import type { AlterTopicRequest } from '../../../protocol/client/alterTopic.ts';
import type {
  CreateTopicRequest,
  CreateTopicResponse,
} from '../../../protocol/client/createTopic.ts';
import { CUT_NOW, CUT_NOW_TIMEOUT_MS } from '../../../protocol/peer/cuts.ts';
import { storedReplication } from '../../controller/placement/topicPlacement.ts';
import type { Command } from '../../state/commands.ts';
import { whyNotCreated } from '../../state/handlers/createTopic.ts';
import { checkFactor } from '../../state/handlers/setReplication.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import { DEFAULT_FACTOR } from '../../state/replicationFactor.ts';
import type { Refusal } from '../../state/result.ts';
import { checkBackupConflict, checkTiering } from '../../state/tiering/configs.ts';
import type { Replication } from '../../state/types.ts';
import { callLeader } from './leaderRequests.ts';
import { topicNotFound } from '../../log/router.ts';
import type { Router } from '../../log/router.ts';
import { checkChanges } from './configChanges.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'controller' | 'metadata' | 'rpc'>;

const LEADER_TIMEOUT_MS = 6000;

export class TopicAdmin {
  readonly #context: Context;
  readonly #router: Router;

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
    const { rpc, controller } = context;
    rpc.handle(APIS.CreateTopic, (request) => this.#createAsLeader(request));
    rpc.handle(APIS.AlterTopic, async ({ name = '', partitions = 0 }) => {
      await controller.topics.addPartitions(name, partitions);
      return EMPTY;
    });
  }

  /**
   * @throws {WalrusError} TOPIC_EXISTS, INVALID_REPLICATION, NOT_ENOUGH_REPLICAS,
   *   METADATA_UNAVAILABLE, INVALID_CONFIG, FEATURE_UNAVAILABLE ...
   */
  async create(request: CreateTopicRequest): Promise<CreateTopicResponse> {
    const known = this.#router.knownTopic(request.name);
    if (known !== undefined && request.ifNotExists) return { topicId: known.topicId, isNew: false };
    if (known === undefined) this.#checkMinimum(request.name, replicationOf(request)?.replicas);
    const configs = await this.#initialConfigs(request);
    const response = await this.#callLeader({ ...request, configs });
    if (this.#router.knownTopic(request.name)?.topicId !== response.topicId) {
      await this.#router.barrier();
    }
    return response;
  }

  /**
   * Finds out whether a topic could be created, but for the places of its replicas.
   * @returns its replication factor.
   * @throws {WalrusError} As `create`.
   */
  async check(request: CreateTopicRequest): Promise<Replication> {
    await this.#router.barrier();
    const { metadata } = this.#router;
    const { replication } = storedReplication(metadata, replicationOf(request));
    await this.#initialConfigs(request);
    throwRejection(whyNotCreated(metadata, { ...request, replication }));
    this.#checkMinimum(request.name, replicationOf(request)?.replicas);
    return replicationOf(request) ?? replication;
  }

  #checkMinimum(name: string, factor = DEFAULT_FACTOR): void {
    const { minReplicationFactor: min = 1 } = this.#context.limits;
    if (factor === DEFAULT_FACTOR || factor >= min) return;
    const why = `minReplicationFactor is ${min}. Request at least that, or the default`;
    throw new WalrusError(
      'INVALID_REPLICATION',
      `Cannot give topic ${name} replication factor ${factor}: ${why}`,
    );
  }

  /** undefined for none. */
  async #initialConfigs({ configs = {} }: CreateTopicRequest): Promise<StoredConfigs | undefined> {
    if (Object.keys(configs).length === 0) return undefined;
    await this.#checkChanges(configs, {});
    return changedConfigs({}, configs);
  }

  /** @param own - The topic's present configs; null for a change of the defaults. */
  async #checkChanges(changes: ConfigChanges, own: StoredConfigs | null): Promise<void> {
    // This node may not have applied the cluster's feature level yet.
    if (this.#router.metadata.featureLevel < FEATURE_LEVEL_MAX) await this.#router.barrier();
    const { metadata } = this.#router;
    throwRejection(checkTiering(metadata, changes) ?? checkBackupConflict(metadata, changes, own));
    checkChanges(changes, own ?? metadata.topicDefaults, metadata.featureLevel);
  }

  /** After an unknown outcome, a retry is only safe if an existing topic counts as success. */
  async #callLeader(request: CreateTopicRequest): Promise<CreateTopicResponse> {
    const call = { api: APIS.CreateTopic, request };
    return await callLeader(this.#context, call, {
      timeoutMs: LEADER_TIMEOUT_MS,
      isRetried: ({ code, retriable }) =>
        retriable && (code !== 'TIMED_OUT' || request.ifNotExists),
    });
  }

  async #createAsLeader(request: CreateTopicRequest): Promise<CreateTopicResponse> {
    const { controller } = this.#context;
    const { name, partitions, ifNotExists, configs } = request;
    try {
      const replication = replicationOf(request);
      return {
        topicId: await controller.topics.create({ name, partitions, replication, configs }),
        isNew: true,
      };
    } catch (error) {
      const known = this.#router.knownTopic(name);
      if (!ifNotExists || known === undefined || !isWalrusError(error, 'TOPIC_EXISTS')) throw error;
      return { topicId: known.topicId, isNew: false };
    }
  }

  /**
   * Changes what is named: the replication factor, the partitions, and then the configs.
   * @throws {WalrusError} TOPIC_NOT_FOUND, INVALID_CONFIG, FEATURE_UNAVAILABLE, LIMIT_REACHED,
   *   NOT_ENOUGH_REPLICAS, METADATA_UNAVAILABLE, TIMED_OUT
   */
  async alter(
    { name, changes, partitions, replicationFactor: factor }: AlterTopicRequest,
    { isOnlyChecked = false }: { readonly isOnlyChecked?: boolean } = {},
  ): Promise<void> {
    if (name === undefined) {
      if ((partitions ?? factor) !== undefined) {
        const message =
          'Name the topic that is to get more partitions or another replication factor';
        throw new WalrusError('INVALID_CONFIG', message);
      }
      await this.#checkChanges(changes, null);
      if (!isOnlyChecked) await this.#propose({ type: 'AlterSettings', topic: null, changes });
      return;
    }
    const { topicId, configs } = await this.#router.findTopic(name);
    await this.#checkChanges(changes, configs);
    if (factor !== undefined) await this.#checkFactor(name, factor);
    if (isOnlyChecked) return;
    if (factor !== undefined) {
      await this.#propose({
        type: 'SetReplication',
        topic: { name, topicId },
        factor,
        isAutomatic: false,
      });
    }
    if (partitions !== undefined) await this.#addPartitions(name, partitions);
    if (Object.keys(changes).length === 0) return;
    await this.#propose({ type: 'AlterSettings', topic: { name, topicId }, changes });
  }

  async #checkFactor(name: string, factor: number): Promise<void> {
    await this.#router.barrier();
    throwRejection(checkFactor(this.#router.metadata, name, factor));
    if (this.#router.knownTopic(name)?.replication.replicas !== factor)
      this.#checkMinimum(name, factor);
  }

  async #addPartitions(name: string, partitions: number): Promise<void> {
    // A leader of the previous release speaks no later version, and needs none.
    const call = { api: inVersion(APIS.AlterTopic, 2), request: { name, partitions, changes: {} } };
    await callLeader(this.#context, call, {
      timeoutMs: LEADER_TIMEOUT_MS,
      isRetried: ({ retriable }) => retriable,
    });
    if (this.#router.knownTopic(name)?.partitions.length !== partitions) {
      await this.#router.barrier();
    }
  }

  async #propose(command: Command): Promise<void> {
    const result = await this.#context.metadata.propose(command);
    if (!result.ok) throwRejection(result);
  }

  /**
   * @returns the id of the deleted topic.
   * @throws {WalrusError} TOPIC_NOT_FOUND, METADATA_UNAVAILABLE, TIMED_OUT
   */
  async delete(name: string): Promise<number> {
    const { topicId } = await this.#router.findTopic(name);
    await this.#awaitCut(name);
    const command = { type: 'DeleteTopic', name, topicId } as const;
    const result = await this.#context.metadata.propose(command);
    if (result.ok) return topicId;
    if (result.code === 'TOPIC_NOT_FOUND') throw topicNotFound(name);
    throw new WalrusError(result.code, result.message);
  }

  /** Lets the backup get a topic's last records. A store that fails must not prevent a deletion. */
  async #awaitCut(name: string): Promise<void> {
    const {
      rpc,
      metadata: { state: metadata, leaderAddress },
    } = this.#context;
    const hasCuts =
      metadata.tiering.lastCut.index > 0 && isBackedUp(topicConfigsOf(metadata, name));
    if (hasCuts && leaderAddress !== null)
      await Promise.allSettled([rpc.call(leaderAddress, CUT_NOW, null, CUT_NOW_TIMEOUT_MS)]);
  }
}

function throwRejection(refusal: Refusal | null): void {
  if (refusal !== null) throw new WalrusError(refusal.code, refusal.message);
}

function replicationOf({ name, replicas, ackQuorum }: CreateTopicRequest): Replication | null {
  if (replicas === undefined && ackQuorum === undefined) return null;
  if (replicas !== undefined && ackQuorum !== undefined) return { replicas, ackQuorum };
  throw new WalrusError(
    'INVALID_REPLICATION',
    `Cannot create topic ${name}: give both replicas and ack quorum, or neither`,
  );
}
