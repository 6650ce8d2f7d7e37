/**
 * The metadata leader's quick check of its backup. It takes the list of objects from the present
 * metadata, because decoding the snapshot would double the memory for it.
 */
import { isWalrusError } from '../../base/errors.ts';
import { allInOrder } from '../../base/scheduling/inOrder.ts';
import type { StoreReader } from '../../base/system/objectStore.ts';
import { offset } from '../../base/units.ts';
import type { BackupCheck, DamagedObject } from '../../protocol/admin/tiering.ts';
import { checkLeads } from '../controller/checkLeads.ts';
import { intactContent } from '../tiering/intactContent.ts';
import { backupKeys, hasChecksum } from '../tiering/layout.ts';
import type { Stamp } from '../tiering/layout.ts';
import { checkObjects } from '../tiering/objectCheck.ts';
import type { CheckOptions } from '../tiering/objectCheck.ts';
import { cutKey } from './cutLayout.ts';
import type { CutName } from './cutLayout.ts';
import { ObjectAudit, emptyTotals } from './objectAudit.ts';

const REQUESTS_AT_ONCE = 8;
const INTERVAL_MS = 86_400_000;
/** Before a leader's first check, and after one that failed. */
export const RECHECK_MS = 300_000;

/** Returns what is wrong with the newest snapshot, manifests and tails; null if nothing is. */
type CheckNewest = () => Promise<string | null>;

/** One for each term. */
export class DailyCheck {
  readonly #options: CheckOptions;
  readonly #checkNewest: CheckNewest;
  /** Both times are monotonic. */
  #dueAtMs: number;
  #last: { readonly atMs: number; readonly problem: string | null } | null = null;

  constructor(options: CheckOptions, checkNewest: CheckNewest) {
    this.#options = options;
    this.#checkNewest = checkNewest;
    this.#dueAtMs = options.clock.monotonicMs() + RECHECK_MS;
  }

  /** null before the first check. */
  get result(): BackupCheck | null {
    if (this.#last === null) return null;
    const { atMs, problem } = this.#last;
    return { ageMs: Math.round(this.#options.clock.monotonicMs() - atMs), problem };
  }

  /** Checks the backup if that is due. */
  async round(): Promise<void> {
    const { clock, logger } = this.#options;
    if (clock.monotonicMs() < this.#dueAtMs) return;
    const problem = await this.#check().catch((error: unknown) => {
      if (!isWalrusError(error) || error.code === 'NOT_LEADER') throw error;
      return `The check could not finish: ${error.message}`;
    });
    if (problem !== null) logger.log('warn', 'the backup has failed its check', { problem });
    this.#last = { atMs: clock.monotonicMs(), problem };
    this.#dueAtMs = this.#last.atMs + (problem === null ? INTERVAL_MS : RECHECK_MS);
  }

  async #check(): Promise<string | null> {
    const { metadata, stores } = this.#options;
    const problems = [await this.#checkNewest()];
    const totals = emptyTotals();
    const storeOf = (lineage: number): StoreReader => {
      checkLeads(metadata);
      return stores.storeOf(lineage);
    };
    await new ObjectAudit({ state: metadata.state, depth: 'Quick', storeOf, totals }).segments();
    for (const each of totals.damaged) problems.push(await this.#confirm(each));
    return problems.find((each) => each !== null) ?? null;
  }

  /** Records may have expired meanwhile. Other damage is noted, so a replica is uploaded again. */
  async #confirm({ topic, partition, from, to }: DamagedObject): Promise<string | null> {
    const topicId = this.#options.metadata.state.topics.get(topic)?.topicId;
    if (topicId === undefined) return null;
    try {
      await checkObjects(this.#options, {
        topic,
        topicId,
        partition,
        from: offset(from),
        to: offset(to),
      });
      return null;
    } catch (error) {
      if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
      return error.message;
    }
  }
}

/** Names the first damaged snapshot or manifest. @throws {WalrusError} A `storeError`. */
export async function metadataDamage(
  store: StoreReader,
  clusterId: string,
  { backup, cuts }: { readonly backup: Stamp; readonly cuts: readonly CutName[] },
): Promise<string | null> {
  const keys = [
    backupKeys(clusterId, backup).snapshot,
    ...cuts.map((cut) => cutKey(clusterId, backup, cut)),
  ];
  const check = async (key: string): Promise<string | null> => {
    const found = await intactContent(
      key,
      () => store.get(key),
      (bytes) => (hasChecksum(bytes) ? bytes : null),
    );
    return typeof found === 'string' ? `${key} is ${found}` : null;
  };
  return (await allInOrder(keys, REQUESTS_AT_ONCE, check)).find((each) => each !== null) ?? null;
}
