/** Runs the headline rows on one cluster. */
import path from 'node:path';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../base/errors.ts';
import { KafkaDriver, javaWithKafka } from '../kafkaDriver.ts';
import { processorMs, writtenBytes } from '../processes.ts';
import { spreadOf } from '../stats.ts';
import type { HeadlineOptions } from './options.ts';
import { profiled } from './profile.ts';
import { isTimed } from './rows.ts';
import type { Figures, Row, SideResults } from './rows.ts';
import { describeFigures } from './tables.ts';

const READ_RECORDS = 1_000_000;
/** For a cluster to delete the topics of the row before. */
const SETTLE_MS = 1000;

/** Three running nodes. */
export interface Side {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly pids: readonly number[];
  /** Begins the paths of its CPU profiles. */
  readonly profilePrefix: string | null;
  /** Without it, `failover` is left out. */
  readonly killNode: (() => Promise<void>) | null;
  end(): Promise<void>;
}

type Round = Readonly<Record<'count' | 'bytes' | 'seconds' | 'p50Ms' | 'p99Ms', number>>;

/** Each side has its own JVM, so that no side inherits a warmer client. */
export class SideRun {
  readonly #side: Side;
  readonly #options: HeadlineOptions;
  readonly #driver = new KafkaDriver(
    javaWithKafka(),
    path.join(import.meta.dirname, 'HeadlineDriver.java'),
  );

  constructor(side: Side, options: HeadlineOptions) {
    this.#side = side;
    this.#options = options;
  }

  /** Measures the rows, and ends the side. A failed row sets the exit code. */
  async run(): Promise<SideResults> {
    const { name, killNode } = this.#side;
    const rows: Record<string, Figures> = {};
    try {
      await this.#warmUp();
      for (const row of this.#options.rows) {
        if (row.load === 'failover' && killNode === null) continue;
        const say = (line: string): unknown =>
          process.stderr.write(`bench: ${name}, ${row.name}: ${line}\n`);
        try {
          const figures = await this.#measure(row);
          rows[row.name] = figures;
          say(describeFigures(row, figures));
        } catch (error) {
          say(`FAILED: ${messageOf(error)}`);
          process.exitCode = 1;
        }
      }
    } finally {
      await this.#driver.end();
      await this.#side.end();
    }
    return { name, rows };
  }

  /** Every kind of load has a turn, so that its code is compiled. */
  async #warmUp(): Promise<void> {
    const { rows, warmUpSeconds } = this.#options;
    const loads = new Map(
      rows
        .filter(({ load }) => load !== 'failover')
        .map((row): Row => (row.load === 'read' ? { ...row, load: 'tail', amount: 0 } : row))
        .map((row) => [`${row.load} ${row.compression ?? ''}`, row]),
    );
    for (const { load, amount = 0, ...row } of loads.values()) {
      await this.#open({ ...row, partitions: 16 });
      await this.#command(load, (1000 * warmUpSeconds) / loads.size, amount);
      await this.#close();
    }
  }

  async #measure(row: Row): Promise<Figures> {
    await this.#open(row);
    if (row.load === 'failover') return await this.#failOver();
    try {
      if (row.load === 'read') await this.#command('fill', READ_RECORDS);
      await this.#round(row);
      const { pids, profilePrefix } = this.#side;
      if (profilePrefix === null) return await this.#rounds(row);
      return await profiled(pids, `${profilePrefix}-${row.name}`, () => this.#rounds(row));
    } finally {
      await this.#close();
    }
  }

  /** Costs are totals over the rounds, since a median would hide periodic work. */
  async #rounds(row: Row): Promise<Figures> {
    const { pids } = this.#side;
    const cpuBeforeMs = sum(pids, processorMs);
    const writtenBefore = sum(pids, writtenBytes);
    const rounds: Round[] = [];
    while (rounds.length < this.#options.rounds) rounds.push(await this.#round(row));
    const count = sum(rounds, (round) => round.count);
    const bytes = sum(rounds, (round) => round.bytes);
    const written = (sum(pids, writtenBytes) - writtenBefore) / pids.length;
    return {
      values: rounds.map((round) => (isTimed(row) ? round.p50Ms : round.count / round.seconds)),
      p99Ms: isTimed(row) ? spreadOf(rounds.map(({ p99Ms }) => p99Ms)).median : NaN,
      cpuMicros: (1000 * (sum(pids, processorMs) - cpuBeforeMs)) / count,
      amplification: row.load === 'read' ? NaN : written / bytes,
      recordBytes: bytes / count,
    };
  }

  /** From the kill until every partition has acknowledged a new record. */
  async #failOver(): Promise<Figures> {
    await this.#command('steady', 1000 * this.#options.seconds, 1000);
    const startMs = performance.now();
    await this.#side.killNode?.();
    await this.#command('touch');
    const values = [performance.now() - startMs];
    return { values, p99Ms: NaN, cpuMicros: NaN, amplification: NaN, recordBytes: NaN };
  }

  #round({ load, amount = 0 }: Row): Promise<Round> {
    return this.#command(load, 1000 * this.#options.seconds, amount);
  }

  async #open({
    partitions,
    compression = 'none',
  }: Pick<Row, 'partitions' | 'compression'>): Promise<void> {
    await this.#driver.run('open', [this.#side.addresses.join(','), `${partitions}`, compression]);
    await this.#command('touch');
  }

  async #close(): Promise<void> {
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
