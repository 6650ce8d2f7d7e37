/**
 * Bank transfers in transactions, under the short faults. Each transfer writes a debit, a credit,
 * and its name as the teller's latest in a compacted topic. Afterwards the three must agree with
 * each other, with what the tellers were told, and with what an auditor has read meanwhile.
 */
import { decodeUtf8 } from '../../base/binary/bytes.ts';
import { messageOf } from '../../base/errors.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { Client } from '../../client/client.ts';
import { isWalrusError } from '../../client/index.ts';
import type { Consumer } from '../../client/index.ts';
import { systemWorld } from '../../client/io/system.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { judge } from '../history/judge.ts';
import { buildBankHistories, checkAtomicity } from './bankCheck.ts';
import type { Outcome } from './bankCheck.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import type { Cluster } from '../launcher/cluster.ts';
import { doShort } from './faults.ts';
import type { ChaosOptions } from './options.ts';
import { planFaults } from './plan.ts';
import { reachLevel } from './upgrade.ts';

const DEBITS = 'chaos-debits';
const CREDITS = 'chaos-credits';
const LATEST = 'chaos-latest';
const TOPICS = [DEBITS, CREDITS, LATEST];
const TELLER_COUNT = 4;
/** One transfer in this many is aborted after its records were sent. */
const ABORT_EVERY = 5;
const LINGER_MS = 20;
const TIMEOUT_MS = 10_000;
const SERVED_MS_MAX = 60_000;

export interface BankReport {
  readonly ok: boolean;
  readonly faultCount: number;
  readonly transfers: Readonly<Record<Outcome, number>>;
  readonly problems: readonly string[];
}

class Cancelled extends Error {}

class Bank {
  readonly outcomes = Array.from({ length: TELLER_COUNT }, (): Outcome[] => []);
  /** When each teller's latest committed transfer began. */
  readonly servedMs = new Array<number>(TELLER_COUNT).fill(0);
  readonly client: Client;
  isOpen = true;

  constructor(addresses: readonly string[]) {
    this.client = new Client(systemWorld(), { addresses, clientName: 'chaos-bank' });
  }

  async work(teller: number): Promise<void> {
    for (let count = 1; this.isOpen; count += 1) {
      const name = `${teller}/${count}`;
      const startMs = performance.now();
      const outcome = await this.#transfer(teller, name, count % ABORT_EVERY !== 0);
      this.outcomes[teller]?.push(outcome);
      if (outcome === 'committed') this.servedMs[teller] = startMs;
      await pause(LINGER_MS);
    }
  }

  async #transfer(teller: number, value: string, isWanted: boolean): Promise<Outcome> {
    const options = { transactionalId: `teller-${teller}`, timeoutMs: TIMEOUT_MS };
    try {
      await this.client.transaction(async (transaction) => {
        for (const topic of TOPICS) await transaction.send(topic, { key: String(teller), value });
        if (isWanted) return;
        await pause(LINGER_MS);
        throw new Cancelled();
      }, options);
      return 'committed';
    } catch (error) {
      if (!(error instanceof Cancelled) && !isWalrusError(error)) throw error;
      return isWanted ? 'unknown' : 'aborted';
    }
  }

  async readAll(topic: string): Promise<string[]> {
    return await valuesOf(await this.client.consumer({ topic, until: 'latest' }), []);
  }
}

async function valuesOf(consumer: Consumer, values: string[]): Promise<string[]> {
  for await (const batch of consumer.batches()) {
    batch.forEach((record) => void values.push(decodeUtf8(record.value() ?? new Uint8Array(0))));
  }
  return values;
}

export async function runBank(
  cluster: Cluster,
  options: ChaosOptions,
  say: (line: string) => void,
): Promise<BankReport> {
  await reachLevel(cluster);
  for (const topic of TOPICS) await cluster.createTopic(topic);
  const bank = new Bank(cluster.addresses);
  const problems: string[] = [];
  const note = (error: unknown): void => void problems.push(messageOf(error));
  let faultCount = 0;
  try {
    await bank.client.admin.alterTopic(LATEST, { configs: { 'cleanup.policy': 'compact' } });
    const auditor = await bank.client.consumer({ topic: CREDITS });
    const audited: string[] = [];
    valuesOf(auditor, audited).catch(note);
    const tellers = bank.servedMs.map((_, teller) => bank.work(teller).catch(note));
    faultCount = await injectFaults(cluster, bank, options, say);
    bank.isOpen = false;
    await Promise.all(tellers);
    await waitFor('every transaction is complete', SERVED_MS_MAX, async () => {
      return (await bank.client.admin.listTransactions()).length === 0;
    });
    const [debits = [], credits = [], latest = []] = await Promise.all(
      TOPICS.map((topic) => bank.readAll(topic)),
    );
    await waitFor('the auditor catches up', SERVED_MS_MAX, () => audited.length >= credits.length);
    say(`${latest.length} of ${debits.length} records are left in the compacted topic`);
    const books = { debits, credits, latest, audited };
    for (const history of buildBankHistories(bank.outcomes, books))
      problems.push(...judge(history).problems);
    problems.push(...checkAtomicity(books));
  } catch (error) {
    note(error);
  }
  const found = [...problems, ...cluster.failures];
  bank.isOpen = false;
  bank.client.abort();
  const transfers = { committed: 0, aborted: 0, unknown: 0 };
  for (const outcome of bank.outcomes.flat()) transfers[outcome] += 1;
  return { ok: found.length === 0, faultCount, transfers, problems: found };
}

/** After each fault, every teller must commit again. @returns their number. */
async function injectFaults(
  cluster: Cluster,
  bank: Bank,
  { seed, seconds, nodes: nodesCount }: ChaosOptions,
  say: (line: string) => void,
): Promise<number> {
  const endMs = performance.now() + 1000 * seconds;
  const faults = planFaults(new SeededRandom(seed), { extras: [], nodesCount });
  for (let count = 0; ; count += 1) {
    const healedMs = performance.now();
    await waitFor('every teller commits', SERVED_MS_MAX, () =>
      bank.servedMs.every((startMs) => startMs > healedMs),
    );
    await waitFor('every segment has all its replicas', WHOLE_MS_MAX, async () => {
      return (await cluster.segments(TOPICS))?.lackingCount === 0;
    });
    if (performance.now() >= endMs) return count;
    const { value: planned } = faults.next();
    await pause(planned.restMs);
    const victims = await doShort(cluster, planned, TOPICS);
    say(`${planned.kind} of node ${victims.map(({ nodeId }) => nodeId).join(', ')}`);
    await cluster.waitUntilReady();
  }
}

export function showBank({ ok, faultCount, transfers, problems }: BankReport): string {
  const counts = Object.entries(transfers).map(([outcome, count]) => `${count} ${outcome}`);
  const lines = [`${faultCount} faults; transfers: ${counts.join(', ')}`, ...problems];
  return `${[...lines, ok ? 'ok' : 'FAILED'].join('\n')}\n`;
}
