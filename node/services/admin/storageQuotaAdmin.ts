/** Sets and lists storage quotas. Only the metadata leader knows their usage. */
import type { StorageQuota } from '../../../base/cluster/storageQuotas.ts';
import { WalrusError } from '../../../base/errors.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import { EMPTY } from '../../../protocol/client/codec.ts';
import type { SetStorageQuotaRequest } from '../../../protocol/client/storageQuotas.ts';
import { checkLeads } from '../../controller/checkLeads.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { callLeader, isLeaderless } from './leaderRequests.ts';

type Context = ServerContext<'controller' | 'metadata' | 'rpc'>;

const LEADER_TIMEOUT_MS = 6000;

export class StorageQuotaAdmin {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    const { rpc, metadata, controller } = context;
    rpc.handle(APIS.ListStorageQuotas, async () => {
      await metadata.barrier();
      checkLeads(metadata);
      return { quotas: await controller.quotas.describeAll() };
    });
  }

  /** @throws {WalrusError} INVALID_CONFIG, LIMIT_REACHED, FEATURE_UNAVAILABLE */
  async set({ prefix, limitBytes }: SetStorageQuotaRequest): Promise<void> {
    const { metadata } = this.#context;
    await metadata.barrier();
    const result = await metadata.propose({ type: 'SetStorageQuota', prefix, limitBytes });
    if (!result.ok) throw new WalrusError(result.code, result.message);
  }

  /** @throws {WalrusError} METADATA_UNAVAILABLE */
  async list(): Promise<{ readonly quotas: readonly StorageQuota[] }> {
    return await callLeader(
      this.#context,
      { api: APIS.ListStorageQuotas, request: EMPTY },
      {
        timeoutMs: LEADER_TIMEOUT_MS,
        isRetried: (error) => isLeaderless(error) || error.code === 'TIMED_OUT',
      },
    );
  }
}
