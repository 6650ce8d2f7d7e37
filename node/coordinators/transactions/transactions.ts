/**
 * Serves the requests of transactional producers. The metadata is the coordinator (ADR 0221), so
 * any node can: it turns each request into a step, and keeps no state.
 */
import { WalrusError } from '../../../base/errors.ts';
import { supports } from '../../../base/cluster/features.ts';
import { TRANSACTION_MAX_TIMEOUT_MS } from '../../../base/cluster/limits.ts';
import { transactionalIdProblem } from '../../../base/cluster/producerIds.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { logIndex } from '../../../base/units.ts';
import type { PartitionName, Router } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { OffsetToCommit } from '../../state/commands.ts';
import { maxTransactionTimeoutAt } from '../../state/limits.ts';
import { currentNumberOf, hasPartition } from '../../state/transactions.ts';
import type { Producer, TransactionPartition, TransactionalId } from '../../state/transactions.ts';
import type {
  StepClaim,
  StepResult,
  TransactionStep,
  WrittenPartition,
} from '../../state/transactionSteps.ts';
import type { GenerationClaim, GroupProblem } from '../groups/group.ts';
import type { GroupCoordinator } from '../groups/groupCoordinator.ts';
import type { GroupExpiry } from '../groups/groupExpiry.ts';
import { IdEviction } from './idEviction.ts';

/** How often a step is made from fresher metadata after it was out of date. */
const ATTEMPTS_MAX = 5;
const STILL_EVICTING = {
  ok: false,
  code: 'OVERLOADED',
  message: 'idle ids are being evicted',
} as const;

/** Who sends a request. */
export interface TransactionClaim extends Producer {
  readonly transactionalId: string;
  /** Each of its transactions has an epoch of its own (KIP-890, version 2). */
  readonly ownsEpoch: boolean;
  /** Whether the client still waits. If not, it may be in its next transaction by now (T3). */
  readonly isWanted: () => boolean;
}

export interface TransactionsServices {
  readonly context: ServerContext<'bounds' | 'metadata' | 'steps'>;
  readonly router: Router;
  readonly coordinator: GroupCoordinator;
  readonly expiry: GroupExpiry;
}

/**
 * Requests throw PRODUCER_FENCED, TRANSACTIONAL_ID_NOT_FOUND, INVALID_TRANSACTION_STATE,
 * FEATURE_UNAVAILABLE or a temporary failure. Each may be retried.
 */
export class Transactions {
  readonly #services: TransactionsServices;
  readonly #eviction: IdEviction;

  constructor(services: TransactionsServices) {
    this.#services = services;
    this.#eviction = new IdEviction(services.context);
  }

  /** As this node has applied it, which may be out of date. */
  find(transactionalId: string): TransactionalId | undefined {
    return this.#services.router.metadata.transactions.byId.get(transactionalId);
  }

  /**
   * Gives a producer its id and epoch, and aborts what is open.
   * @param producer - What it has so far; null fences every earlier producer.
   */
  async init(
    transactionalId: string,
    timeoutMs: number,
    producer: Producer | null,
  ): Promise<Producer> {
    this.#checkTimeout(timeoutMs);
    const sender = { transactionalId, ...producer };
    const expectedAt = this.find(transactionalId)?.initializedAt ?? logIndex(0);
    const step = { type: 'Init', transactionalId, expectedAt, producer, timeoutMs } as const;
    let result = await this.#submit(sender, step);
    const isAtLimit = (each: StepResult): boolean => !each.ok && each.code === 'LIMIT_REACHED';
    // The step is for an id that does not exist, so repeating it fences nobody.
    for (let attempts = 1; isAtLimit(result) && (await this.#eviction.makeSpace()); attempts += 1) {
      result = attempts < ATTEMPTS_MAX ? await this.#submit(sender, step) : STILL_EVICTING;
    }
    if (result.ok) return { producerId: result.producerId, producerEpoch: result.producerEpoch };
    // Only the client may retry. If it has done so elsewhere, another attempt would fence it (T3).
    throw errorOf(sender, result.code === 'CONFLICT' ? { ...result, code: 'OVERLOADED' } : result);
  }

  #checkTimeout(timeoutMs: number): void {
    const { context, router } = this.#services;
    const { transactionMaxTimeoutMs: setMs = TRANSACTION_MAX_TIMEOUT_MS.default } = context.limits;
    const maxMs = Math.min(setMs, maxTransactionTimeoutAt(router.metadata));
    if (timeoutMs >= 1 && timeoutMs <= maxMs) return;
    const bound = maxMs < setMs ? 'until the upgrade is finalized' : '(transactionMaxTimeout)';
    const message = `The timeout of a transaction must be 1 to ${maxMs} ms ${bound}`;
    throw new WalrusError('INVALID_CONFIG', message, {
      details: { problem: 'TRANSACTION_TIMEOUT' },
    });
  }

  /** Whether the open transaction has these partitions, as far as this node knows. */
  hasAll(
    claim: Omit<TransactionClaim, 'isWanted' | 'ownsEpoch'>,
    names: readonly PartitionName[],
  ): boolean {
    const open = this.find(claim.transactionalId)?.open;
    if (open?.producerId !== claim.producerId || open.producerEpoch !== claim.producerEpoch)
      return false;
    return names.every((name) => hasPartition(open, this.#identify(name)));
  }

  /** Opens a transaction if none is open, and adds partitions that this node knows. */
  async add(claim: TransactionClaim, names: readonly PartitionName[]): Promise<void> {
    const partitions = names.map((name) => this.#identify(name));
    await this.#run(claim, (record) => ({
      type: 'Add',
      ...claimOf(claim, record, currentNumberOf),
      partitions,
    }));
  }

  /**
   * Stages offsets in partitions that this node knows.
   * @param member - Checked by the group's coordinator; null for a consumer without membership.
   */
  async stage(
    claim: TransactionClaim,
    { group, member }: { readonly group: string; readonly member: GenerationClaim | null },
    given: readonly (OffsetToCommit & { readonly offset: number })[],
  ): Promise<GroupProblem | null> {
    const { coordinator, router, expiry } = this.#services;
    const offsets = given.map((each) => ({ ...each, ...this.#identify(each) }));
    for (let attempts = 1; ; attempts += 1) {
      const checked = member && (await coordinator.checkMember(group, member, given));
      if (typeof checked === 'string') return checked;
      const result = await this.#submit(claim, {
        type: 'Stage',
        ...claimOf(claim, this.find(claim.transactionalId), currentNumberOf),
        group,
        offsets,
        unchangedSince: checked ?? router.metadata.lastApplied,
        isByMember: member !== null,
      });
      if (result.ok) return null;
      const mayHelp =
        result.code === 'CONFLICT' ||
        (result.code === 'LIMIT_REACHED' && (await expiry.evictFor(group)));
      if (!mayHelp || attempts === ATTEMPTS_MAX || !claim.isWanted()) throw errorOf(claim, result);
    }
  }

  /** Commits or aborts. Markers follow. @returns the producer of the next transaction. */
  async end(claim: TransactionClaim, isCommitted: boolean): Promise<Producer> {
    return await this.#run(claim, (record) => ({
      type: 'End',
      ...claimOf(claim, record, ({ number }) => number),
      isCommitted,
    }));
  }

  /** Commits a transaction that owns its epoch, and enlists what its leaders have not (T7). */
  async commit(
    claim: TransactionClaim,
    partitions: readonly WrittenPartition[],
  ): Promise<Producer> {
    const { router } = this.#services;
    const mayBeLate = (): boolean => supports(router.metadata, 'lateEnlistment');
    if (partitions.length === 0) return await this.end(claim, true);
    // A leader may have seen the feature level rise before this node.
    if (!mayBeLate() && !this.hasAll(claim, partitions)) await router.barrier();
    if (!mayBeLate()) return await this.end(claim, true);
    return await this.#run(claim, (record) => ({
      type: 'Commit',
      ...claimOf(claim, record, currentNumberOf),
      partitions,
    }));
  }

  /** Aborts the open transaction as its timeout would. @returns whether there was one. */
  async abort(transactionalId: string): Promise<boolean> {
    await this.#services.router.barrier();
    const record = this.find(transactionalId);
    if (record === undefined) {
      throw new WalrusError(
        'TRANSACTIONAL_ID_NOT_FOUND',
        `There is no transactional id ${quoted(transactionalId)}`,
      );
    }
    return await this.abortOpen(record);
  }

  /** As `abort`, but never a later transaction than that of this record. */
  async abortOpen({ transactionalId, open }: TransactionalId): Promise<boolean> {
    if (open === null) return false;
    const { producerId, number } = open;
    await this.#submit({ transactionalId }, { type: 'Abort', transactionalId, producerId, number });
    return true;
  }

  #identify({ topic, partition }: PartitionName): TransactionPartition {
    return { topic, partition, topicId: this.#services.router.knownTopic(topic)?.topicId ?? 0 };
  }

  /** After a step that was out of date, this node has applied what it lacked. */
  async #run(
    claim: TransactionClaim,
    stepOf: (record: TransactionalId | undefined) => TransactionStep,
  ): Promise<Producer> {
    for (let attempts = 1; ; attempts += 1) {
      const result = await this.#submit(claim, stepOf(this.find(claim.transactionalId)));
      if (result.ok) return { producerId: result.producerId, producerEpoch: result.producerEpoch };
      if (result.code !== 'CONFLICT' || attempts === ATTEMPTS_MAX || !claim.isWanted())
        throw errorOf(claim, result);
    }
  }

  /** A step must have values that the metadata can store. */
  async #submit(sender: Sender, step: TransactionStep): Promise<StepResult> {
    const { context } = this.#services;
    const { transactionalId, producerId = 0, producerEpoch = 0 } = sender;
    const problem = transactionalIdProblem(transactionalId);
    if (problem !== null)
      throw new WalrusError('MALFORMED', `The transactional id is invalid: ${problem}`);
    if (!Number.isSafeInteger(producerId) || producerId < 0) {
      return {
        ok: false,
        code: 'TRANSACTIONAL_ID_NOT_FOUND',
        message: 'it belongs to another producer id',
      };
    }
    if (producerEpoch < 0)
      return { ok: false, code: 'PRODUCER_FENCED', message: 'it has another epoch' };
    return await context.steps.submit(step);
  }
}

type Sender = { readonly transactionalId: string } & Partial<Producer>;

function claimOf(
  { transactionalId, producerId, producerEpoch, ownsEpoch }: TransactionClaim,
  record: TransactionalId | undefined,
  numberOf: (record: TransactionalId) => number,
): StepClaim {
  const known = record === undefined ? 0 : numberOf(record);
  return { transactionalId, producerId, producerEpoch, number: ownsEpoch ? null : known };
}

function errorOf(
  { transactionalId }: Sender,
  { code, message }: StepResult & { ok: false },
): WalrusError {
  return new WalrusError(
    code,
    `Cannot use the transactional id ${quoted(transactionalId)}: ${message}`,
  );
}
