/** The tails that a metadata leader's next cut builds on, and the folder for new ones (C8). */
import { assert } from '../../base/assert.ts';
import { randomHex } from '../../base/system/random.ts';
import type { TailPosition, VerifiedTails } from '../../protocol/admin/tiering.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import { backupPolicyOf } from './backupPolicy.ts';
import { Coverage } from './coverage.ts';
import { isUsable, storedCoverage } from './storedCoverage.ts';
import { NO_TAILS, verifyTails } from './verifyTails.ts';

/** How long new tails go to one folder. A folder is deleted as a whole. */
const FOLDER_MS_MAX = 240_000;

interface TermTailsOptions extends TieringContext {
  readonly stores: Stores;
}

type Tails =
  /** This leader has not read what earlier ones have uploaded. */
  | { readonly state: 'Unread' }
  | { readonly state: 'Intact'; readonly coverage: Coverage }
  /** One is missing or corrupt. The next backup starts without any of them. */
  | { readonly state: 'Damaged'; readonly coverage: Coverage };

export class TermTails {
  readonly #options: TermTailsOptions;
  /** Never returns to `Unread`. The coverage is replaced only when a backup begins. */
  #tails: Tails = { state: 'Unread' };
  /** null once a backup does not declare it: a folder that may be deleted is never used again. */
  #folder: { readonly name: string; readonly sinceMs: number } | null = null;

  constructor(options: TermTailsOptions) {
    this.#options = options;
  }

  get isDamaged(): boolean {
    return this.#tails.state === 'Damaged';
  }

  /** Available after `prepare`. Each cut adds its uploads. */
  get coverage(): Coverage {
    assert(this.#tails.state !== 'Unread', 'A backup prepares its tails before its first cut');
    return this.#tails.coverage;
  }

  /** Checks that every tail exists. @throws {WalrusError} A `storeError`, as all below. */
  async check(): Promise<void> {
    if (this.#tails.state === 'Unread') return;
    const { stores, metadata } = this.#options;
    const { coverage } = this.#tails;
    if (!(await isUsable(stores.storeOf(stores.own), metadata.state.clusterId, coverage)))
      this.#markDamaged(coverage);
  }

  /** Checks the content of the next few tails. */
  async verify(from: TailPosition | null): Promise<VerifiedTails> {
    if (this.#tails.state === 'Unread') return NO_TAILS;
    const { stores, metadata } = this.#options;
    const { coverage } = this.#tails;
    const found = await verifyTails(stores.storeOf(stores.own), metadata.state, coverage, from);
    if (found.damage !== null) this.#markDamaged(coverage);
    return found;
  }

  /**
   * Returns the folders that a new backup must declare. The last one gets the new tails.
   * @param onDiscard - Called if damaged tails are given up, which ends the current backup.
   */
  async prepare(nowMs: number, onDiscard: () => void): Promise<string[]> {
    const { stores, random, logger } = this.#options;
    const metadata = this.#options.metadata.state;
    if (this.#tails.state === 'Unread') {
      const coverage = await storedCoverage(stores.storeOf(stores.own), metadata);
      this.#tails = { state: 'Intact', coverage };
    }
    this.coverage.prune(metadata);
    await this.check();
    if (this.isDamaged) {
      logger.log('warn', 'the tails of the backup are uploaded again', {});
      onDiscard();
      this.#tails = { state: 'Intact', coverage: new Coverage() };
    }
    const folderMs = Math.min(FOLDER_MS_MAX, backupPolicyOf(this.#options).backupRetentionMs / 2);
    if (this.#folder === null || Math.abs(nowMs - this.#folder.sinceMs) >= folderMs)
      this.#folder = { name: randomHex(random, 8), sinceMs: nowMs };
    return [...new Set([...this.coverage.folders, this.#folder.name])];
  }

  /** Called before a backup without cuts, which declares no folder. */
  forget(): void {
    this.#tails = { state: 'Intact', coverage: new Coverage() };
    this.#folder = null;
  }

  /** A new backup may have replaced the coverage during its check. */
  #markDamaged(coverage: Coverage): void {
    if (coverage === this.coverage) this.#tails = { state: 'Damaged', coverage };
  }
}
