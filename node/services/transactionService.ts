/** Transactions: what their producers do, and what administrators see of them. */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import { quoted } from '../../base/text/quoting.ts';
import type { NodeId } from '../../base/units.ts';
import type { StageOffsetsRequest } from '../../protocol/client/transactions.ts';
import type { GenerationClaim } from '../coordinators/groups/group.ts';
import type { TransactionClaim } from '../coordinators/transactions/transactions.ts';
import { asWalrusError } from '../log/append/appender.ts';
import type { PartitionName } from '../log/router.ts';
import { onCluster, onGroup, onTopic, onTopics, onTransactionalId } from '../security/guard.ts';
import type { Principal, RequestName } from '../security/principal.ts';
import type { OffsetToCommit } from '../state/commands.ts';
import { checkProducer, isSame } from '../state/handlers/transactionContent.ts';
import { hasPartition, transactionsOf } from '../state/transactions.ts';
import type { Producer, TransactionPartition, TransactionalId } from '../state/transactions.ts';
import type { WrittenPartition } from '../state/transactionSteps.ts';
import { commitValid } from './memberService.ts';
import type { OffsetFailure } from './memberService.ts';
import { Service } from './service.ts';

/** How long ids are listed without yielding to other work. */
const SLICE_MS = 10;

/** The states of a transactional id, under Kafka's names. */
export const TRANSACTION_STATES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
] as const;

/** A transactional id and its latest transaction. */
export interface TransactionDescription extends Producer {
  readonly transactionalId: string;
  readonly state: (typeof TRANSACTION_STATES)[number];
  readonly timeoutMs: number;
  /** null once it is complete. */
  readonly startedAtMs: number | null;
  /** All while it is open, and then those without a marker. */
  readonly partitions: readonly TransactionPartition[];
}

export class TransactionService extends Service {
  /** The metadata leader saves a producer one hop. Any other node would serve it too. */
  coordinator(
    principal: Principal,
    transactionalId: string,
  ): { readonly nodeId: NodeId; readonly address: string } | null {
    this.guard.authorize(principal, 'FindCoordinator', [
      onTransactionalId('Describe', transactionalId),
    ]);
    const { context, describe, router } = this.backend;
    const { leaderAddress } = context.metadata;
    const node = [...router.metadata.nodes.values()].find(
      ({ peerAddress }) => peerAddress === leaderAddress,
    );
    return node === undefined
      ? null
      : { nodeId: node.nodeId, address: describe.addressOf(node, principal.listener) };
  }

  /** As `Transactions.init`. */
  async init(
    principal: Principal,
    {
      transactionalId,
      timeoutMs,
    }: { readonly transactionalId: string; readonly timeoutMs: number },
    producer: Producer | null,
  ): Promise<Producer> {
    this.#authorize(principal, 'InitProducer', transactionalId);
    return await this.backend.transactions.init(transactionalId, timeoutMs, producer);
  }

  /**
   * Adds all partitions to the transaction, or none.
   * @returns for each partition why the principal may not write it, or that it does not exist.
   */
  async add(
    principal: Principal,
    claim: TransactionClaim,
    names: readonly PartitionName[],
  ): Promise<readonly (WalrusError | null)[]> {
    this.#authorize(principal, 'AddPartitionsToTxn', claim.transactionalId);
    const problems = await this.#whyUnwritable(principal, 'AddPartitionsToTxn', names);
    if (problems.every((each) => each === null)) await this.backend.transactions.add(claim, names);
    return problems;
  }

  /** Kafka reserves batches of transactions for brokers. Each still needs its own ACLs here. */
  authorizeBatch(principal: Principal): void {
    this.guard.authorize(principal, 'AddPartitionsToTxn', [onCluster('Operate')]);
  }

  /** Tells which partitions the open transaction has, and the problems that `add` would find. */
  async verify(
    principal: Principal,
    claim: TransactionClaim,
    names: readonly PartitionName[],
  ): Promise<{
    readonly problems: readonly (WalrusError | null)[];
    readonly areAdded: readonly boolean[];
  }> {
    this.#authorize(principal, 'AddPartitionsToTxn', claim.transactionalId);
    const { transactions, router } = this.backend;
    await router.barrier();
    const problems = await this.#whyUnwritable(principal, 'AddPartitionsToTxn', names);
    const record = transactions.find(claim.transactionalId);
    const what = `Cannot verify the partitions of ${quoted(claim.transactionalId)}`;
    if (record === undefined)
      throw new WalrusError('TRANSACTIONAL_ID_NOT_FOUND', `${what}: it is unknown`);
    const refusal = checkProducer(record, claim);
    if (refusal !== null) throw new WalrusError(refusal.code, `${what}: ${refusal.message}`);
    return { problems, areAdded: names.map((name) => transactions.hasAll(claim, [name])) };
  }

  /**
   * Prepares for batches of a transaction: afterwards, this node knows their producer. A producer
   * whose transactions own their epoch also adds the partitions, as far as it may write them.
   */
  async enlist(
    principal: Principal,
    claim: TransactionClaim,
    names: readonly PartitionName[],
  ): Promise<void> {
    this.#authorize(principal, 'Produce', claim.transactionalId);
    const { transactions, router } = this.backend;
    if (!claim.ownsEpoch) {
      await router.barrier();
      const record = transactions.find(claim.transactionalId);
      const refusal = record === undefined ? null : checkProducer(record, claim);
      if (refusal === null) return;
      throw new WalrusError(
        refusal.code,
        `Cannot append for ${quoted(claim.transactionalId)}: ${refusal.message}`,
      );
    }
    const writable = names.filter(({ topic }) =>
      this.guard.permits(principal, onTopic('Write', topic)),
    );
    const problems = await Promise.all(
      writable.map((name) => router.findPartition(name).then(() => null, asWalrusError)),
    );
    const temporary = problems.find((each) => each?.retriable === true);
    if (temporary) throw temporary;
    const known = writable.filter((_, at) => problems[at] === null);
    if (known.length > 0) await transactions.add(claim, known);
  }

  /**
   * Instead of `enlist`, for a producer that will name the partition in its `commit` (T7).
   * @returns whether this node leads the partition, and takes the batches without it.
   */
  enlistLate(principal: Principal, claim: TransactionClaim, name: PartitionName): boolean {
    this.guard.authorize(principal, 'Produce', [
      onTransactionalId('Write', claim.transactionalId),
      onTopic('Write', name.topic),
    ]);
    return this.backend.context.markers.late.permit(name, claim);
  }

  /** Opens a transaction for a group's offsets. */
  async addGroup(principal: Principal, claim: TransactionClaim, group: string): Promise<void> {
    this.#authorize(principal, 'AddOffsetsToTxn', claim.transactionalId);
    this.guard.authorize(principal, 'AddOffsetsToTxn', [onGroup('Read', group)]);
    await this.backend.transactions.add(claim, []);
  }

  /**
   * Stages the offsets that are valid and in topics that the principal may read.
   * @param consumer - Without a member, it works on any node; else only on the group's coordinator.
   */
  async stage(
    principal: Principal,
    claim: TransactionClaim,
    consumer: { readonly group: string; readonly member: GenerationClaim | null },
    offsets: readonly (OffsetToCommit & { readonly offset: number })[],
  ): Promise<readonly OffsetFailure[]> {
    const { transactions, router } = this.backend;
    this.#authorize(principal, 'TxnOffsetCommit', claim.transactionalId);
    this.guard.authorize(principal, 'TxnOffsetCommit', [onGroup('Read', consumer.group)]);
    const denialOf = (topic: string): WalrusError | null =>
      this.guard.denial(principal, 'TxnOffsetCommit', [onTopic('Read', topic)]);
    return await commitValid({ router, denialOf }, offsets, (valid) =>
      transactions.stage(claim, consumer, valid),
    );
  }

  /** Stages all offsets or none. @returns false if the member has to rejoin first. */
  async stageAll(
    principal: Principal,
    claim: TransactionClaim,
    { group, member, offsets }: Omit<StageOffsetsRequest, 'claim'>,
  ): Promise<boolean> {
    const { transactions, router, membership } = this.backend;
    this.guard.authorize(principal, 'StageOffsets', [
      onTransactionalId('Write', claim.transactionalId),
      onGroup('Read', group),
      ...onTopics('Read', offsets),
    ]);
    await Promise.all(offsets.map((each) => router.findPartition(each)));
    const problem = await transactions.stage(
      claim,
      { group, member: member && { ...member, instanceId: null } },
      offsets.map((each) => ({ ...each, text: '', leaderEpoch: -1 })),
    );
    if (problem === 'NOT_COORDINATOR') throw membership.notCoordinator(group);
    return problem === null;
  }

  /** As `Transactions.end`. */
  async end(
    principal: Principal,
    claim: TransactionClaim,
    isCommitted: boolean,
  ): Promise<Producer> {
    this.#authorize(principal, 'EndTxn', claim.transactionalId);
    return await this.backend.transactions.end(claim, isCommitted);
  }

  /** As `Transactions.commit`. */
  async commit(
    principal: Principal,
    claim: TransactionClaim,
    written: readonly WrittenPartition[],
  ): Promise<Producer> {
    this.guard.authorize(principal, 'EndTxn', [
      onTransactionalId('Write', claim.transactionalId),
      ...onTopics('Write', written),
    ]);
    return await this.backend.transactions.commit(claim, written);
  }

  /** As `Transactions.abort`. It needs what a new producer would, which aborts too. */
  async abort(principal: Principal, transactionalId: string): Promise<boolean> {
    const audited = this.guard.authorizeChange(
      principal,
      'AbortTransaction',
      onTransactionalId('Write', transactionalId),
    );
    return await audited(() => this.backend.transactions.abort(transactionalId));
  }

  /**
   * Aborts the transaction that a producer has open in a partition, if there is one.
   * @throws {WalrusError} PRODUCER_FENCED if it has another epoch.
   */
  async abortIn(principal: Principal, producer: Producer, name: PartitionName): Promise<void> {
    const audited = this.guard.authorizeChange(principal, 'AbortTransaction', onCluster('Alter'));
    const { router, transactions } = this.backend;
    await audited(async () => {
      await router.barrier();
      await router.findPartition(name);
      const at = {
        topicId: router.knownTopic(name.topic)?.topicId ?? 0,
        partition: name.partition,
      };
      const record = router.metadata.transactions.ofProducer(at, producer.producerId);
      if (!record?.open || !hasPartition(record.open, at)) return;
      if (!isSame(record.open, producer)) {
        throw new WalrusError(
          'PRODUCER_FENCED',
          'Cannot abort the transaction: it has another epoch',
        );
      }
      await transactions.abortOpen(record);
    });
  }

  /** Shows the partitions of the topics that the principal may describe. */
  async describe(principal: Principal, transactionalId: string): Promise<TransactionDescription> {
    this.guard.authorize(principal, 'DescribeTransactions', [
      onTransactionalId('Describe', transactionalId),
    ]);
    await this.backend.router.barrier();
    const record = this.backend.transactions.find(transactionalId);
    if (record === undefined) {
      throw new WalrusError(
        'TRANSACTIONAL_ID_NOT_FOUND',
        `There is no transactional id ${quoted(transactionalId)}`,
      );
    }
    return this.#described(principal, record);
  }

  /**
   * Lists the ids that the principal may describe.
   * @param scope - `coordinated`: none except on the metadata leader, for a client that asks all
   *   nodes.
   */
  async list(
    principal: Principal,
    scope: 'all' | 'coordinated',
    matches: (transactionalId: string) => boolean = () => true,
  ): Promise<TransactionDescription[]> {
    this.guard.authorize(principal, 'ListTransactions', []);
    const { context, router } = this.backend;
    await router.barrier();
    if (scope === 'coordinated' && !context.metadata.isLeader) return [];
    const listed: TransactionDescription[] = [];
    let sliceStartMs = context.clock.monotonicMs();
    for (const record of [...router.metadata.transactions.byId.values()]) {
      if (context.clock.monotonicMs() - sliceStartMs >= SLICE_MS) {
        await sleep(context.clock, 0);
        sliceStartMs = context.clock.monotonicMs();
      }
      const access = onTransactionalId('Describe', record.transactionalId);
      if (this.guard.permits(principal, access) && matches(record.transactionalId))
        listed.push(this.#described(principal, record));
    }
    return listed;
  }

  #described(principal: Principal, record: TransactionalId): TransactionDescription {
    const { transactionalId, producerId, producerEpoch, timeoutMs } = record;
    const latest = transactionsOf(record).findLast(({ number }) => number === record.number);
    const partitions = (latest?.partitions ?? []).filter(({ topic }) =>
      this.guard.permits(principal, onTopic('Describe', topic)),
    );
    const state = stateOf(record, latest !== undefined);
    return {
      transactionalId,
      producerId,
      producerEpoch,
      timeoutMs,
      state,
      startedAtMs: latest?.startedAtMs ?? null,
      partitions,
    };
  }

  #authorize(principal: Principal, request: RequestName, transactionalId: string): void {
    this.guard.authorize(principal, request, [onTransactionalId('Write', transactionalId)]);
  }

  #whyUnwritable(
    principal: Principal,
    request: RequestName,
    names: readonly PartitionName[],
  ): Promise<(WalrusError | null)[]> {
    const { router } = this.backend;
    return Promise.all(
      names.map(
        async (name) =>
          this.guard.denial(principal, request, [onTopic('Write', name.topic)]) ??
          (await router.findPartition(name).then(() => null, asWalrusError)),
      ),
    );
  }
}

function stateOf(
  { open, wasCommitted }: TransactionalId,
  isUnfinished: boolean,
): TransactionDescription['state'] {
  if (open !== null) return 'Ongoing';
  if (wasCommitted === null) return 'Empty';
  if (isUnfinished) return wasCommitted ? 'PrepareCommit' : 'PrepareAbort';
  return wasCommitted ? 'CompleteCommit' : 'CompleteAbort';
}
