/** Runs the headline rows on one cluster, or on several by turns. */
import path from 'node:path';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../base/errors.ts';
import { KafkaDriver, javaWithKafka } from '../kafkaDriver.ts';
import { dropArenasFromCache, withOwnCore, withSlowThreads } from '../machine.ts';
import { processorMs, threadMs, writtenBytes } from '../processes.ts';
import { shortNumber, spreadOf } from '../stats.ts';
import { hasLevelledOff } from './levelRates.ts';
import type { HeadlineOptions } from './options.ts';
import { profiled } from './profile.ts';
import type { Pass, WarmUp } from './results.ts';
import { isTimed, joinPasses } from './rows.ts';
import type { Figures, Row } from './rows.ts';
import type { Side } from './sides.ts';
import { describeFigures } from './tables.ts';

const REPLICAS = 3;
const READ_RECORDS = 1_000_000;
const WARM_UP_RECORDS = 100_000;
const WARM_UP_ROUND_SECONDS = 1.5;
/** The untimed round of each row. */
const LEAD_IN_SECONDS = 1;
/** For a cluster to delete the topics of the row before. */
const SETTLE_MS = 1000;
/** For its disks to free their space as well. */
const FREED_MS = 8000;

type Round = Readonly<Record<'count' | 'bytes' | 'seconds' | 'p50Ms' | 'p99Ms', number>>;

/** Each side has its own JVM, so that no side inherits a warmer client. */
export class SideRun {
  readonly #side: Side;
  readonly #options: HeadlineOptions;
  readonly #driver = new KafkaDriver(
    javaWithKafka(),
    path.join(import.meta.dirname, 'HeadlineDriver.java'),
  );
  #topicKind: string | null = null;

  constructor(side: Side, options: HeadlineOptions) {
    this.#side = side;
    this.#options = options;
  }

  /** Warms up, makes passes over the rows, and ends the side. */
  async run(passCount: number, onPass: (pass: Pass) => void): Promise<void> {
    try {
      const warmUp = await this.#warmUp();
      for (let index = 0; index < passCount; index += 1) {
        const pass = await this.#pass(index === passCount - 1);
        onPass(index === 0 && warmUp !== null ? { ...pass, warmUp } : pass);
      }
    } finally {
      await this.#end();
    }
  }

  /**
   * As `run`, with one pass in which the sides take turns for each round. The speed of a shared
   * machine can halve within minutes, and then changes for all sides alike.
   */
  static async takeTurns(
    starts: readonly (() => Promise<Side>)[],
    options: HeadlineOptions,
  ): Promise<Pass[]> {
    await using ends = new AsyncDisposableStack();
    const sides = [];
    for (const start of starts) {
      const run = new SideRun(await start(), { ...options, rounds: 1 });
      ends.defer(() => run.#end());
      sides.push({ run, warmUp: await run.#warmUp(), turns: [] as Pass[] });
      await run.#close();
    }
    for (const row of options.rows) {
      for (let round = 0; round < options.rounds; round += 1)
        for (const { run, turns } of sides) turns.push(await run.#measureRows([row]));
    }
    return sides.flatMap(({ warmUp, turns }) => {
      const failedRows = [...new Set(turns.flatMap((turn) => turn.failedRows))];
      return joinPasses(turns).map((side) => ({ ...side, failedRows, ...(warmUp && { warmUp }) }));
    });
  }

  async #end(): Promise<void> {
    await this.#driver.end();
    await this.#side.end();
  }

  async #pass(isLast: boolean): Promise<Pass> {
    const canFailOver = isLast && this.#side.killNode !== null;
    await this.#close();
    return await this.#measureRows(
      this.#options.rows.filter(({ load }) => load !== 'failover' || canFailOver),
    );
  }

  async #measureRows(wanted: readonly Row[]): Promise<Pass> {
    const { name } = this.#side;
    const rows: Record<string, Figures> = {};
    const failedRows: string[] = [];
    for (const row of wanted) {
      try {
        const figures = await this.#measure(row);
        rows[row.name] = figures;
        this.#say(`${row.name}: ${describeFigures(row, figures)}`);
      } catch (error) {
        this.#say(`${row.name}: FAILED: ${messageOf(error)}`);
        failedRows.push(row.name);
        await this.#close();
      }
    }
    return { name, nodeCount: this.#side.pids.length, rows, failedRows };
  }

  #say(line: string): void {
    process.stderr.write(`bench: ${process.uptime().toFixed(0)} s, ${this.#side.name}, ${line}\n`);
  }

  /**
   * Cycles through the kinds of load until their rates and costs are level. Single rounds cannot
   * tell: a JVM stays equally slow for many seconds while its compiler is behind.
   */
  async #warmUp(): Promise<WarmUp | null> {
    const { rows, warmUpSeconds } = this.#options;
    const all = rows
      .filter(({ load }) => load !== 'failover')
      .map((row): Row => ({
        ...row,
        partitions: row.isOfOneNode === true ? row.partitions : 16,
        isNew: true,
      }));
    const kinds = new Map(all.map((row) => [[row.load, row.amount, row.compression].join(), row]));
    if (kinds.size === 0) return null;
    const startMs = performance.now();
    const scores: number[] = [];
    let seconds = 0;
    let gain = NaN;
    while (!hasLevelledOff(scores) && seconds < warmUpSeconds) {
      const score = await this.#cycle([...kinds.values()]);
      scores.push(score);
      seconds = (performance.now() - startMs) / 1000;
      gain = score / (scores[0] ?? NaN);
      this.#say(`warm-up: ${shortNumber(gain)} times the first cycle`);
    }
    const hasConverged = hasLevelledOff(scores);
    this.#say(hasConverged ? 'the warm-up has converged' : 'the warm-up has hit its limit');
    return { seconds, gain, hasConverged };
  }

  /** @returns the geometric mean of the rates, per second and per CPU time. */
  async #cycle(rows: readonly Row[]): Promise<number> {
    let product = 1;
    for (const row of rows) {
      await this.#prepare(row, WARM_UP_RECORDS);
      const beforeMs = sum(this.#side.pids, processorMs);
      const { count, seconds } = await this.#round(row, WARM_UP_ROUND_SECONDS);
      product *= (count / seconds) * (count / (sum(this.#side.pids, processorMs) - beforeMs));
    }
    return product ** (1 / (2 * rows.length));
  }

  async #measure(row: Row): Promise<Figures> {
    if (row.reusesSpace === true) await this.#freeSpaceFor(row);
    await this.#prepare(row, READ_RECORDS);
    if (row.load === 'failover') return await this.#failOver(row);
    await this.#round(row, LEAD_IN_SECONDS);
    const { pids } = this.#side;
    const rounds = (): Promise<Figures> => this.#profiled(row, pids, () => this.#rounds(row));
    if (row.cappedThreads) return await withSlowThreads(pids, row.cappedThreads, rounds);
    return await (row.isOfOneNode === true ? withOwnCore(pids.at(-1) ?? 0, rounds) : rounds());
  }

  /** Writes and deletes more than the row will write. */
  async #freeSpaceFor(row: Row): Promise<void> {
    const { rounds, seconds } = this.#options;
    await this.#prepare(row, 0);
    await this.#round(row, 1.5 * (LEAD_IN_SECONDS + rounds * seconds));
    await this.#close();
    await delay(FREED_MS);
    dropArenasFromCache(this.#side.directory);
  }

  #profiled<Result>(
    row: Row,
    pids: readonly number[],
    work: () => Promise<Result>,
  ): Promise<Result> {
    const { profilePrefix } = this.#side;
    return profilePrefix === null ? work() : profiled(pids, `${profilePrefix}-${row.name}`, work);
  }

  /** Costs are totals over the rounds, since a median would hide periodic work. */
  async #rounds(row: Row): Promise<Figures> {
    const { pids } = this.#side;
    const cpuBeforeMs = sum(pids, processorMs);
    const threadsBefore = threadMs(pids);
    const writtenBefore = sum(pids, writtenBytes);
    const rounds: Round[] = [];
    while (rounds.length < this.#options.rounds) rounds.push(await this.#round(row));
    const count = sum(rounds, (round) => round.count);
    const bytes = sum(rounds, (round) => round.bytes);
    const written = (sum(pids, writtenBytes) - writtenBefore) / REPLICAS;
    const threads = [...threadMs(row.isOfOneNode === true ? pids.slice(-1) : pids)].map(
      ([id, ms]) => ms - (threadsBefore.get(id) ?? 0),
    );
    return {
      values: rounds.map((round) => (isTimed(row) ? round.p50Ms : round.count / round.seconds)),
      p99Ms: isTimed(row) ? spreadOf(rounds.map(({ p99Ms }) => p99Ms)).median : NaN,
      cpuMicros: (1000 * (sum(pids, processorMs) - cpuBeforeMs)) / count,
      threadMicros: (1000 * Math.max(...threads)) / count,
      amplification: row.load === 'read' ? NaN : written / bytes,
      recordBytes: bytes / count,
    };
  }

  /** From the kill until every partition has acknowledged a new record. */
  async #failOver(row: Row): Promise<Figures> {
    await this.#command('steady', 1000 * this.#options.seconds, 1000);
    const startMs = performance.now();
    await this.#side.killNode?.();
    const touch = async (): Promise<number> => {
      await this.#command('touch');
      return performance.now() - startMs;
    };
    const values = [await this.#profiled(row, this.#side.pids.slice(1), touch)];
    return {
      values,
      p99Ms: NaN,
      cpuMicros: NaN,
      threadMicros: NaN,
      amplification: NaN,
      recordBytes: NaN,
    };
  }

  #round({ load, amount = 0 }: Row, seconds = this.#options.seconds): Promise<Round> {
    return this.#command(load, 1000 * seconds, amount);
  }

  /** Keeps the topic of the row before, if it is of the same kind. */
  async #prepare(
    { load, partitions, compression = 'none', isNew = false, isOfOneNode = false }: Row,
    readCount: number,
  ): Promise<void> {
    const nodeCount = this.#side.pids.length;
    const kind = `${partitions} ${compression} ${isNew}`;
    if (kind !== this.#topicKind) {
      await this.#close();
      await this.#driver.run('open', [
        this.#side.addresses.join(','),
        `${isOfOneNode ? partitions * nodeCount : partitions}`,
        compression,
        ...(this.#side.caFile === null ? [] : [this.#side.caFile]),
      ]);
      this.#topicKind = kind;
      if (isOfOneNode) await this.#command('focus', nodeCount);
      if (!isNew) await this.#command('roll');
      await this.#command('touch');
    }
    await this.#command('leave');
    if (load === 'read') await this.#command('fill', readCount);
  }

  async #close(): Promise<void> {
    if (this.#topicKind === null) return;
    this.#topicKind = null;
    await this.#driver.run('close', []);
    await delay(SETTLE_MS);
  }

  async #command(name: string, ...amounts: number[]): Promise<Round> {
    const printed = await this.#driver.run(
      name,
      amounts.map((amount) => amount.toFixed(0)),
    );
    return JSON.parse(
      printed.slice(printed.lastIndexOf('{"count"')).split('\n', 1).join(''),
    ) as Round;
  }
}

function sum<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}
