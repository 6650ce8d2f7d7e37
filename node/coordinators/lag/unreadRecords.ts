/**
 * Finds the backlog after committed offsets. Only a partition's leader knows its high watermark, so
 * each leader gets one request. If it times out, the backlog stays unknown.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import { offset } from '../../../base/units.ts';
import { FIRST_UNREAD } from '../../../protocol/peer/lag.ts';
import type { Unread } from '../../../protocol/peer/lag.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PartitionName, Router } from '../../log/router.ts';

type Context = ServerContext<'rpc'>;

/** How long all leaders together may take. */
const TOTAL_TIMEOUT_MS = 2000;
/** How long one of them may take. */
const REQUEST_TIMEOUT_MS = 1000;
/** Retries cover partitions that are changing leader. */
const ROUNDS_MAX = 3;
const RETRY_MS = 100;

export interface PartitionOffset extends PartitionName {
  readonly offset: Offset;
}

interface Query {
  /** The index in the caller's list. */
  readonly index: number;
  readonly segmentId: SegmentId;
  readonly offset: Offset;
}

/** Where lag begins: at `from`, or behind what the leader has found that no consumer receives. */
export function lagStartOf(from: Offset, unread: Unread | null | undefined): Offset {
  return offset(Math.max(from, unread?.firstOffset ?? from));
}

export class UnreadRecords {
  readonly #context: Context;
  readonly #router: Router;

  constructor(context: Context, router: Router) {
    this.#context = context;
    this.#router = router;
  }

  /** @returns results in input order; null where no leader responded. */
  async after(offsets: readonly PartitionOffset[]): Promise<readonly (Unread | null)[]> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + TOTAL_TIMEOUT_MS;
    const found = offsets.map((): Unread | null => null);
    for (let round = 1; ; round += 1) {
      const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
      const timeoutMs = Math.min(leftMs, REQUEST_TIMEOUT_MS);
      const queries = this.#queriesFor(offsets, found);
      await Promise.all(
        [...queries].map(([address, batch]) => this.#request(address, batch, { found, timeoutMs })),
      );
      const isOver = round === ROUNDS_MAX || clock.monotonicMs() + RETRY_MS >= deadlineMs;
      if (isOver || !found.includes(null)) return found;
      await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
    }
  }

  /** What is still unknown, by the address of the leader. */
  #queriesFor(
    offsets: readonly PartitionOffset[],
    found: readonly (Unread | null)[],
  ): Map<string, Query[]> {
    const byAddress = new Map<string, Query[]>();
    for (const [index, committed] of offsets.entries()) {
      const leadership = found[index] === null ? this.#router.leadership(committed) : undefined;
      if (leadership === undefined || leadership.type === 'Nobody') continue;
      const { segmentId, leader } = leadership.segment;
      const address = this.#router.addressOf(leader.nodeId) ?? '';
      byAddress
        .getOrInsertComputed(address, () => [])
        .push({ index, segmentId, offset: committed.offset });
    }
    return byAddress;
  }

  async #request(
    address: string,
    queries: readonly Query[],
    { found, timeoutMs }: { found: (Unread | null)[]; timeoutMs: number },
  ): Promise<void> {
    const { rpc } = this.#context;
    try {
      const request = { offsets: queries };
      const { unread } = await rpc.call(address, FIRST_UNREAD, request, timeoutMs);
      for (const [at, { index }] of queries.entries()) found[index] = unread[at] ?? null;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    }
  }
}
