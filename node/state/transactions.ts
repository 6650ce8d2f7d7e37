/**
 * Transactional ids and their unfinished transactions (ADR 0221), with indexes by partition and by
 * group. Records are immutable and replaced as a whole.
 */
import { innerMap } from '../../base/innerMap.ts';
import type { LogIndex } from '../../base/units.ts';
import { partitionKey } from './partitionKey.ts';
import type { PartitionId } from './partitionKey.ts';

/** Transaction numbers wrap here, so that a marker can carry one. */
export const TRANSACTION_NUMBER_MODULUS = 2 ** 31;
/** A staged offset counts as one more entry for each so many characters of metadata. */
const TEXT_LENGTH_PER_ENTRY = 64;

export interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

export interface TransactionPartition {
  readonly topic: string;
  readonly topicId: number;
  readonly partition: number;
}

/** An offset that a commit will publish. */
export interface StagedOffset extends TransactionPartition {
  readonly group: string;
  readonly offset: number;
  /** -1 for none. */
  readonly leaderEpoch: number;
  readonly text: string;
  /** The index of the command that staged it. */
  readonly stagedAt: LogIndex;
}

export interface Transaction extends Producer {
  /** Counts the transactions of its transactional id. */
  readonly number: number;
  readonly startedAtMs: number;
  /** Its end raises the epoch, so no other transaction has this one (KIP-890, version 2). */
  readonly ownsEpoch: boolean;
  /** Once it is decided: those whose marker is not known to be committed. */
  readonly partitions: readonly TransactionPartition[];
}

export interface OpenTransaction extends Transaction {
  readonly offsets: readonly StagedOffset[];
}

export interface DecidedTransaction extends Transaction {
  readonly isCommitted: boolean;
}

export interface TransactionalId extends Producer {
  readonly transactionalId: string;
  /** The id and epoch before the last raise, unless that was to fence their producer. */
  readonly previous: Producer | null;
  readonly timeoutMs: number;
  /** The index of the last Init. */
  readonly initializedAt: LogIndex;
  /** When a producer last used it, by the proposer's clock. */
  readonly usedAtMs: number;
  /** That of the latest transaction. */
  readonly number: number;
  /** Whether that one was committed; null while it is open, and after an Init. */
  readonly wasCommitted: boolean | null;
  readonly open: OpenTransaction | null;
  /** The transactions whose markers are still owed, oldest first. */
  readonly decided: readonly DecidedTransaction[];
}

/** Whether a transaction has a partition. */
export function hasPartition({ partitions }: Transaction, at: PartitionId): boolean {
  return partitions.some(
    ({ topicId, partition }) => partition === at.partition && topicId === at.topicId,
  );
}

/** The number of the transaction that a producer's next batch or offset belongs to. */
export function currentNumberOf({ open, number }: TransactionalId): number {
  return open?.number ?? (number + 1) % TRANSACTION_NUMBER_MODULUS;
}

interface Use {
  readonly transactionalId: string;
  /** How many unfinished transactions have the partition. */
  count: number;
}

const NO_STAGERS: ReadonlyMap<string, OpenTransaction> = new Map();

export class TransactionTable {
  readonly #byId = new Map<string, TransactionalId>();
  readonly #byProducerId = new Map<number, TransactionalId>();
  readonly #unfinished = new Set<string>();
  /** By `partitionKey`, then by producer id. */
  readonly #byPartition = new Map<string, Map<number, Use>>();
  readonly #byGroup = new Map<string, Map<string, OpenTransaction>>();
  #entryCount = 0;

  get byId(): ReadonlyMap<string, TransactionalId> {
    return this.#byId;
  }

  /** The transactional id whose current producer id this is. */
  withProducerId(producerId: number): TransactionalId | undefined {
    return this.#byProducerId.get(producerId);
  }

  /** The ids with an open or decided transaction. */
  get unfinished(): ReadonlySet<string> {
    return this.#unfinished;
  }

  /** The partitions and staged offsets of all unfinished transactions, for their limit. */
  get entryCount(): number {
    return this.#entryCount;
  }

  /** The ids that have an unfinished transaction in a partition. */
  inPartition(at: PartitionId): TransactionalId[] {
    const uses = [...(this.#byPartition.get(partitionKey(at))?.values() ?? [])];
    return [
      ...new Set(uses.flatMap(({ transactionalId }) => this.#byId.get(transactionalId) ?? [])),
    ];
  }

  /** The id of a producer that has an unfinished transaction in a partition. */
  ofProducer(at: PartitionId, producerId: number): TransactionalId | undefined {
    const use = this.#byPartition.get(partitionKey(at))?.get(producerId);
    return use && this.#byId.get(use.transactionalId);
  }

  /** The open transactions that have staged offsets for a group, by transactional id. */
  stagersOf(group: string): ReadonlyMap<string, OpenTransaction> {
    return this.#byGroup.get(group) ?? NO_STAGERS;
  }

  /** The offsets that open transactions have staged for a group. */
  stagedFor(group: string): StagedOffset[] {
    const transactions = [...this.stagersOf(group).values()];
    return transactions.flatMap(({ offsets }) => offsets.filter((each) => each.group === group));
  }

  /** Replaces a record or, without one, removes it. */
  set(id: string, record: TransactionalId | null): void {
    const before = this.#byId.get(id);
    const gone = transactionsOf(before);
    const come = transactionsOf(record);
    for (const each of without(gone, come)) this.#count(id, each, -1);
    for (const each of without(come, gone)) this.#count(id, each, 1);
    if (before?.open) this.#stage(id, before.open, -1);
    if (record?.open) this.#stage(id, record.open, 1);
    if (come.length > 0) this.#unfinished.add(id);
    else this.#unfinished.delete(id);
    this.#store(id, before, record);
  }

  #store(id: string, before: TransactionalId | undefined, record: TransactionalId | null): void {
    if (before !== undefined && before.producerId !== record?.producerId)
      this.#byProducerId.delete(before.producerId);
    if (record === null) this.#byId.delete(id);
    else {
      this.#byId.set(id, record);
      this.#byProducerId.set(record.producerId, record);
    }
  }

  #count(transactionalId: string, { producerId, partitions }: Transaction, change: 1 | -1): void {
    this.#entryCount += change * partitions.length;
    for (const key of partitions.map(partitionKey)) {
      const uses = innerMap(this.#byPartition, key);
      const use = uses.get(producerId) ?? { transactionalId, count: 0 };
      use.count += change;
      if (use.count > 0) uses.set(producerId, use);
      else uses.delete(producerId);
      if (uses.size === 0) this.#byPartition.delete(key);
    }
  }

  #stage(id: string, open: OpenTransaction, change: 1 | -1): void {
    for (const { group, text } of open.offsets) {
      this.#entryCount += change * (1 + Math.floor(text.length / TEXT_LENGTH_PER_ENTRY));
      const stagers = innerMap(this.#byGroup, group);
      if (change > 0) stagers.set(id, open);
      else stagers.delete(id);
      if (stagers.size === 0) this.#byGroup.delete(group);
    }
  }
}

/** The unfinished transactions of an id, oldest first. */
export function transactionsOf(record: TransactionalId | null | undefined): readonly Transaction[] {
  if (record === null || record === undefined) return [];
  return record.open === null ? record.decided : [...record.decided, record.open];
}

/** Most steps leave the lists of partitions as they are, and then cost nothing here. */
function without(some: readonly Transaction[], others: readonly Transaction[]): Transaction[] {
  return some.filter((each) => !others.some(({ partitions }) => partitions === each.partitions));
}
