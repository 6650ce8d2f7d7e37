/** Has the nodes download and check what the object store has of some topics. */
import { counted } from '../../base/text/counted.ts';
import { isWalrusError } from '../../base/errors.ts';
import { sizeText } from '../../base/units.ts';
import type { Admin } from '../../client/admin/admin.ts';
import type { RemoteLogDescription } from '../../client/index.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import { explainedMessage } from '../output/output.ts';

const PARTITIONS_AT_ONCE = 4;

type StoreAdmin = Pick<Admin, 'describeRemoteLogs' | 'listTopics' | 'verifyRemoteLog'>;
type BadObject = NonNullable<Awaited<ReturnType<Admin['verifyRemoteLog']>>['damage']> & {
  readonly topic: string;
  readonly partition: number;
};

export interface StoreTotals {
  partitions: number;
  bytes: number;
  readonly damaged: BadObject[];
  /** Why the rest was not verified; null if all was. */
  problem: string | null;
}

export class StoreVerification {
  readonly totals: StoreTotals = { partitions: 0, bytes: 0, damaged: [], problem: null };
  readonly #admin: StoreAdmin;
  readonly #signal: AbortSignal;

  constructor(admin: StoreAdmin, signal: AbortSignal) {
    this.#admin = admin;
    this.#signal = signal;
  }

  /** @param names - None: all topics. */
  async run(names: readonly string[]): Promise<void> {
    const wanted = names.length > 0 ? names : (await this.#admin.listTopics()).map((t) => t.name);
    for (const topic of new Set(wanted)) {
      if (this.#isOver) return;
      try {
        const logs = await this.#admin.describeRemoteLogs(topic);
        await mapAtOnce(logs, PARTITIONS_AT_ONCE, (log) => this.#verify(topic, log));
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        if (error.code !== 'TOPIC_NOT_FOUND') this.totals.problem = explainedMessage(error);
        else if (names.length > 0) throw error;
      }
    }
  }

  get #isOver(): boolean {
    return this.#signal.aborted || this.totals.problem !== null;
  }

  /** Up to where the uploads were when it began. */
  async #verify(topic: string, { partition, uploadedTo }: RemoteLogDescription): Promise<void> {
    for (let from = 0; from < uploadedTo && !this.#isOver;) {
      const { nextOffset, sizeBytes, damage } = await this.#admin.verifyRemoteLog(
        topic,
        partition,
        from,
      );
      this.totals.bytes += sizeBytes;
      if (damage !== null) this.totals.damaged.push({ topic, partition, ...damage });
      from = nextOffset ?? uploadedTo;
    }
    this.totals.partitions += 1;
  }
}

/** No lines for topics without uploads. */
export function storeSummary({ partitions, bytes, damaged, problem }: StoreTotals): string[] {
  const lines = damaged.map(({ message }) => message);
  if (problem !== null) return [...lines, `the object store was not verified: ${problem}`];
  const outcome = damaged.length === 0 ? 'no damage' : counted(damaged.length, 'damaged range');
  const total = `verified ${sizeText(bytes)} of ${counted(partitions, 'partition')} in the object store: ${outcome}`;
  return partitions === 0 ? lines : [...lines, total];
}
