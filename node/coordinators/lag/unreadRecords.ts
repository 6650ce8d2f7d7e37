/**
 * What there is to read after a position. Only a partition's leader knows where it ends, so each
 * leader is asked once for all its positions. Whoever does not answer in time stays unknown.
 */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import { UNREAD_RECORDS } from '../../../protocol/peer/lag.ts';
import type { Unread } from '../../../protocol/peer/lag.ts';
import type { ServerContext } from '../../start/serverContext.ts';
import type { PartitionName, Router } from '../../log/router.ts';

/** How long all leaders together may take. */
const ANSWER_MS_MAX = 2000;
/** How long one of them may take. */
const ASK_TIMEOUT_MS = 1000;
/** A partition may be between two leaders, so it is looked for again. */
const ROUNDS_MAX = 3;
const RETRY_MS = 100;

export interface PositionOf extends PartitionName {
  readonly offset: Offset;
}

interface Question {
  /** Among the positions that were asked for. */
  readonly index: number;
  readonly segmentId: SegmentId;
  readonly offset: Offset;
}

export class UnreadRecords {
  readonly #context: ServerContext;
  readonly #router: Router;

  constructor(context: ServerContext, router: Router) {
    this.#context = context;
    this.#router = router;
  }

  /** In the order of the positions; null where no leader has answered. */
  async after(positions: readonly PositionOf[]): Promise<readonly (Unread | null)[]> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + ANSWER_MS_MAX;
    const found = positions.map((): Unread | null => null);
    for (let round = 1; ; round += 1) {
      const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
      const timeoutMs = Math.min(leftMs, ASK_TIMEOUT_MS);
      const questions = this.#questionsFor(positions, found);
      await Promise.all(
        [...questions].map(([address, asked]) => this.#ask(address, asked, { found, timeoutMs })),
      );
      const isOver = round === ROUNDS_MAX || clock.monotonicMs() + RETRY_MS >= deadlineMs;
      if (isOver || !found.includes(null)) return found;
      await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
    }
  }

  /** What is still unknown, by the address of the leader. */
  #questionsFor(
    positions: readonly PositionOf[],
    found: readonly (Unread | null)[],
  ): Map<string, Question[]> {
    const byAddress = new Map<string, Question[]>();
    for (const [index, position] of positions.entries()) {
      const leadership = found[index] === null ? this.#router.leadership(position) : undefined;
      if (leadership === undefined || leadership.type === 'Nobody') continue;
      const { segmentId, leader } = leadership.segment;
      const address = this.#router.addressOf(leader.nodeId) ?? '';
      const questions = byAddress.get(address) ?? [];
      questions.push({ index, segmentId, offset: position.offset });
      byAddress.set(address, questions);
    }
    return byAddress;
  }

  async #ask(
    address: string,
    questions: readonly Question[],
    { found, timeoutMs }: { found: (Unread | null)[]; timeoutMs: number },
  ): Promise<void> {
    const { rpc } = this.#context.parts;
    try {
      const request = { positions: questions };
      const { unread } = await rpc.call(address, UNREAD_RECORDS, request, timeoutMs);
      for (const [at, { index }] of questions.entries()) found[index] = unread[at] ?? null;
    } catch (error) {
      if (!isWalrusError(error)) throw error; // release 0.1.0 does not know the request
    }
  }
}
