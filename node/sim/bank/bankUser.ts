/**
 * A bank, mostly on Kafka's protocol. Tellers make transfers in transactions, which also update
 * or delete accounts in a compacted topic. Clerks turn each debit into a receipt, exactly once.
 * Auditors read all of it meanwhile.
 */
import { between, chance, pick } from '../../../base/system/random.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { checkReplay, garbageIn } from '../checkers/compaction.ts';
import { checkLedger, checkReceipts, committedEntries } from '../checkers/transactions.ts';
import type { SimPartition } from '../clientPort.ts';
import { Violation } from '../history.ts';
import type { RunPlan } from '../plan.ts';
import { metadataOf } from '../stage.ts';
import { unsealedSegment } from '../../state/queries.ts';
import {
  ACCOUNTS,
  Books,
  CLERKS,
  DEBITS,
  DELETE_RETENTION_MS,
  CREDITS,
  LEDGER,
  RECEIPTS,
} from './books.ts';
import type { Attempt, Replay, Write } from './books.ts';
import { changeFactors } from './factorChanger.ts';
import { KafkaCaller } from './kafkaCaller.ts';
import type { BankWorld } from './kafkaCaller.ts';
import { LateTeller } from './lateTeller.ts';
import { TRANSACTION_TIMEOUT_MS, Teller } from './teller.ts';

const CALM_MS_MAX = 60_000;
/** The accounts in use move on, so that each gets a last record. */
const ACCOUNTS_IN_USE = 8;
const WRITES_PER_ACCOUNT = 3;
/** So long that a pass often fills its key map. */
const KEY_BYTES = 128;
/** One batch, a few, or all. */
const FETCH_BYTES = [1, 500, 100_000];
const COMPACTED = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': String(DELETE_RETENTION_MS),
  'min.cleanable.dirty.ratio': '0.1',
};

export class BankUser {
  readonly #world: BankWorld;
  readonly #plan: RunPlan;
  readonly books = new Books();
  /** The producers that have not finished. */
  #busyCount = 0;
  #accountWrites = 0;
  #isDone: boolean;

  constructor(world: BankWorld, plan: RunPlan) {
    this.#world = world;
    this.#plan = plan;
    this.#isDone = plan.transferCount === 0;
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  start(): void {
    if (!this.#isDone) this.#spawn(this.#run());
  }

  #spawn(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#world.cluster.bugs.push(error));
  }

  async #run(): Promise<void> {
    await new KafkaCaller(this.#world).createTopic(DEBITS.topic, LEDGER.length, {});
    const segmentEntries = String(between(this.#world.random, 3, 30));
    await new KafkaCaller(this.#world).createTopic(ACCOUNTS.topic, 1, {
      ...COMPACTED,
      'segment.entries': segmentEntries,
    });
    const producers = [1, 2].map((version) =>
      this.#transfer(new Teller(this.#world, `teller-${version}`, version), String(version)),
    );
    producers.push(this.#update());
    if (this.#plan.hasLateTeller)
      producers.push(this.#transfer(new LateTeller(this.#world, 'teller-late'), 'late'));
    this.#busyCount = producers.length;
    for (const each of producers) this.#spawn(each.then(() => (this.#busyCount -= 1)));
    this.#spawn(this.#follow(CREDITS));
    this.#spawn(this.#replayAccounts());
    await Promise.all([
      this.#issueReceipts(),
      changeFactors(this.#world, () => this.#busyCount > 0),
    ]);
    this.#isDone = true;
  }

  #accountWrite(value: string): Write {
    const { random } = this.#world;
    this.#accountWrites += 1;
    const first = Math.floor(this.#accountWrites / WRITES_PER_ACCOUNT);
    const key = `account-${first + between(random, 0, ACCOUNTS_IN_USE)}`.padEnd(KEY_BYTES, '.');
    return { to: ACCOUNTS, key, value: chance(random, 0.3) ? null : value };
  }

  /** Some transfers are aborted, some left to a new instance, and the last one to its timeout. */
  async #transfer(teller: Teller | LateTeller, label: string): Promise<void> {
    const { random } = this.#world;
    let isUsable = false;
    for (let left = this.#plan.transferCount; left >= 0; left -= 1) {
      if (!isUsable) await teller.init();
      const name = `transfer-${label}.${left}`;
      const halves = [DEBITS, CREDITS].map((to) => ({ to, key: name, value: name }));
      const writes = [...halves, this.#accountWrite(name)];
      if (chance(random, 0.5)) writes.reverse();
      const attempt = this.books.begin(name, writes, teller.caller.nowMs);
      isUsable = (await this.#writeAll(teller, attempt)) && left > 0 && chance(random, 0.95);
      if (chance(random, 0.1)) await teller.caller.pause(TRANSACTION_TIMEOUT_MS / 3);
      isUsable &&= await teller.end(attempt, chance(random, 0.7));
      if (chance(random, 0.5)) await teller.caller.pause(2 * this.#plan.paceMs);
    }
  }

  async #writeAll(teller: Teller | LateTeller, attempt: Attempt): Promise<boolean> {
    for (const write of attempt.writes) if (!(await teller.write(attempt, write))) return false;
    return true;
  }

  /** Without transactions. It retries some batches so late that they may be compacted away. */
  async #update(): Promise<void> {
    const teller = new Teller(this.#world, null, 1);
    await teller.init();
    for (let left = this.#plan.transferCount; left > 0; left -= 1) {
      const name = `update-${left}`;
      const attempt = this.books.begin(name, [this.#accountWrite(name)], teller.caller.nowMs);
      await teller.writeAlone(attempt);
      const isRetried = chance(this.#world.random, 0.08);
      await teller.caller.pause(isRetried ? DELETE_RETENTION_MS : this.#plan.paceMs);
      if (isRetried) await teller.repeat();
    }
  }

  /** Two clerks take turns. Each begins while the other's transaction is still ending (T5). */
  async #issueReceipts(): Promise<void> {
    const reader = new KafkaCaller(this.#world);
    const clerks = [1, 2].map((version) => {
      const teller = new Teller(this.#world, `clerk-${version}`, version);
      return { teller, ready: teller.init() };
    });
    for (let turn = 0; ; turn += 1) {
      const clerk = clerks[turn % clerks.length];
      if (clerk === undefined) return;
      await clerk.ready;
      const isLast = this.#busyCount === 0;
      const from = await this.#committedOffset(reader);
      const page = await reader.fetch(DEBITS, from, 1000);
      if (isLast && from >= page.highWatermark) break;
      if (page.nextOffset === from) continue;
      const { teller } = clerk;
      const name = `receipts-${turn}`;
      const writes = page.entries.map(({ offset }) => {
        return { to: RECEIPTS, key: String(offset), value: name };
      });
      const attempt = this.books.begin(name, writes, reader.nowMs);
      const position = { groupId: CLERKS, from: DEBITS, offset: page.nextOffset };
      const isStaged =
        (await this.#writeAll(teller, attempt)) && (await teller.stage(attempt, position));
      clerk.ready = isStaged ? this.#finish(teller, attempt) : teller.init();
      this.#spawn(clerk.ready);
    }
    await Promise.all(clerks.map(({ ready }) => ready));
  }

  async #finish(teller: Teller, attempt: Attempt): Promise<void> {
    await teller.caller.pause(this.#plan.paceMs);
    if (!(await teller.end(attempt, chance(this.#world.random, 0.8)))) await teller.init();
  }

  async #committedOffset(caller: KafkaCaller): Promise<number> {
    const topics = [{ name: DEBITS.topic, partitionIndexes: [DEBITS.partition] }];
    let offset = 0;
    const code = await caller.persist(async () => {
      const request = { groupId: CLERKS, topics, requireStable: true };
      const response = await caller.call(KAFKA_APIS.OffsetFetch, 7, request);
      const found = response?.topics[0]?.partitions[0];
      offset = Math.max(0, found?.committedOffset ?? 0);
      return response?.errorCode === 0 ? found?.errorCode : response?.errorCode;
    });
    if (code !== 0) throw new Violation('ExactlyOnce', `OffsetFetch: error ${code}`);
    return offset;
  }

  /** Stays at the end of a partition. */
  async #follow(partition: SimPartition): Promise<void> {
    const caller = new KafkaCaller(this.#world);
    const replay = newReplay(partition, caller.nowMs);
    this.books.replays.push(replay);
    while (!this.#isDone) {
      await readOn(caller, partition, replay, pick(this.#world.random, FETCH_BYTES));
      const offset = await caller.stableOffset(partition);
      this.books.stableOffsets.push({ log: partition.log, offset, returnedMs: caller.nowMs });
      await caller.pause(this.#plan.paceMs);
    }
  }

  /** Reads the accounts from the start, again and again. Passes run during its one long pause. */
  async #replayAccounts(): Promise<void> {
    const { random } = this.#world;
    const caller = new KafkaCaller(this.#world);
    while (!this.#isDone) {
      const replay = newReplay(ACCOUNTS, caller.nowMs);
      this.books.replays.push(replay);
      const end = await caller.stableOffset(ACCOUNTS);
      const pauseAt = end - between(random, 0, 30);
      while (replay.nextOffset < pauseAt) await readOn(caller, ACCOUNTS, replay, 500);
      await caller.pause(DELETE_RETENTION_MS);
      const last = await caller.stableOffset(ACCOUNTS);
      while (replay.nextOffset < last) await readOn(caller, ACCOUNTS, replay, 100_000);
    }
  }

  /** Once the cluster is calm: reads everything through every node, and checks the books. */
  async check(): Promise<void> {
    if (this.#plan.transferCount === 0) return;
    const { cluster } = this.#world;
    const unfinished = (): string[] =>
      cluster.machines.flatMap(({ parts }) => [
        ...(parts?.metadata.state.transactions.unfinished ?? []),
      ]);
    await cluster.runWhile(() => unfinished().length > 0, CALM_MS_MAX);
    if (unfinished().length > 0) {
      throw new Violation('NothingHangs', `unfinished: ${unfinished().join(', ')}`);
    }
    const ledgers = await cluster.settled(this.#readEverywhere(LEDGER), CALM_MS_MAX);
    const committed = committedEntries(this.books, ledgers);
    checkLedger(this.books, ledgers, committed);
    if (this.#isDone) checkReceipts(committed);
    // Nobody can say how old a tombstone is if the clocks are wrong.
    const areClocksRight = !this.#plan.faults.includes('clockJump');
    for (const replay of this.books.replays.filter(({ log }) => log === ACCOUNTS.log)) {
      const isInTime = areClocksRight && replay.endedMs - replay.startedMs < DELETE_RETENTION_MS;
      checkReplay(replay, committed, isInTime);
    }
    await cluster.settled(this.#awaitCompaction(areClocksRight), 2 * CALM_MS_MAX);
    for (const replay of await cluster.settled(this.#readEverywhere([ACCOUNTS]), CALM_MS_MAX)) {
      checkReplay(replay, committed, true);
    }
  }

  async #awaitCompaction(mustPurge: boolean): Promise<void> {
    const { cluster } = this.#world;
    const caller = new KafkaCaller(this.#world);
    for (const deadlineMs = caller.nowMs + CALM_MS_MAX; ;) {
      const metadata = metadataOf(cluster);
      const open = metadata && unsealedSegment(metadata, ACCOUNTS.topic, 0);
      const clean = metadata?.topics.get(ACCOUNTS.topic)?.partitions[0]?.compaction?.cleanOffset;
      const { entries } = await readAll(caller, ACCOUNTS);
      const bounds = { cleanOffset: clean ?? 0, openOffset: open?.baseOffset ?? 0, mustPurge };
      const garbage = garbageIn(entries, bounds);
      if (garbage === null) return;
      if (caller.nowMs > deadlineMs) throw new Violation('GarbageRemoved', garbage);
      await caller.pause(2000);
    }
  }

  #readEverywhere(partitions: readonly SimPartition[]): Promise<Replay[]> {
    const reads = this.#world.cluster.machines.flatMap((machine) =>
      partitions.map((partition) => readAll(new KafkaCaller(this.#world, machine), partition)),
    );
    return Promise.all(reads);
  }
}

function newReplay({ log }: SimPartition, nowMs: number): Replay {
  return { log, entries: [], nextOffset: 0, startedMs: nowMs, endedMs: nowMs };
}

/** @returns the high watermark. */
async function readOn(
  caller: KafkaCaller,
  partition: SimPartition,
  replay: Replay,
  maxBytes: number,
): Promise<number> {
  const { entries, nextOffset, highWatermark } = await caller.fetch(
    partition,
    replay.nextOffset,
    maxBytes,
  );
  replay.entries.push(...entries);
  replay.nextOffset = nextOffset;
  replay.endedMs = caller.nowMs;
  return highWatermark;
}

/** With no transaction open, a committed read reaches the high watermark. */
async function readAll(caller: KafkaCaller, partition: SimPartition): Promise<Replay> {
  const replay = newReplay(partition, caller.nowMs);
  const stableOffset = await caller.stableOffset(partition);
  for (;;) {
    const highWatermark = await readOn(caller, partition, replay, 100_000);
    if (Math.min(stableOffset, replay.nextOffset) >= highWatermark) return replay;
    if (caller.nowMs - replay.startedMs < CALM_MS_MAX / 4) continue;
    const where = `stable to ${stableOffset} and readable to ${replay.nextOffset}`;
    throw new Violation('NothingHangs', `${partition.log} is ${where}, of ${highWatermark}`);
  }
}
