/**
 * Frees a full store. Objects usually wait for a later backup to expire, but a full store takes
 * none. So once the last backup is past its retention, it loses the records that were deleted at
 * least that long ago, and the tails that its newest point does not need.
 */
import type { Backup } from '../state/tiering/fields.ts';
import { backupPolicyOf } from './backupPolicy.ts';
import { tailKey, tailsFolder } from './cutLayout.ts';
import { mayCollect, settleTombstones } from './garbageCollection.ts';
import type { CollectorOptions } from './garbageCollection.ts';
import { LastTails } from './lastTails.ts';
import { deleteGarbage } from './objectDeletion.ts';

/** How often per retention the log index is noted, which dates the deletions. */
const MARK_COUNT = 100;

export class FullStore {
  readonly #options: CollectorOptions;
  /** Since the store is full, oldest first. */
  #marks: { readonly index: number; readonly atMs: number }[] = [];
  #tails: LastTails | null = null;
  #freedTo = 0;

  constructor(options: CollectorOptions) {
    this.#options = options;
  }

  /** On the metadata leader. @param forgetTails - Called before tails are deleted. */
  async round(nowMs: number, forgetTails: () => void): Promise<void> {
    const { clock, stores, metadata: service } = this.#options;
    const finished = service.state.tiering.backups.filter(({ isFinished }) => isFinished);
    const last = finished.at(-1);
    if (!this.#mark() || last === undefined) return;
    this.#tails ??= new LastTails(clock);
    await this.#tails.review(stores.storeOf(stores.own), service.state, last);
    if (finished.length === 1) await this.#free(last, nowMs, forgetTails);
  }

  async #free(last: Backup, nowMs: number, forgetTails: () => void): Promise<void> {
    const { logger } = this.#options;
    const metadata = this.#options.metadata.state;
    const index = this.#expiredIndex();
    if (index <= Math.max(this.#freedTo, last.index)) return;
    if (!(await mayCollect(this.#options, nowMs))) return;
    const garbage = metadata.garbage.filter(
      ({ isExpired, droppedAt }) => isExpired && droppedAt > this.#freedTo && droppedAt <= index,
    );
    if (last === metadata.tiering.backups[0])
      await settleTombstones(this.#options, { backup: last, successor: null }, nowMs);
    await deleteGarbage(this.#options, garbage, nowMs);
    const tailCount = await this.#deleteTails(last, index, forgetTails);
    this.#freedTo = index;
    if (garbage.length + tailCount > 0)
      logger.log('warn', 'the object store is full: deleted expired objects of the last backup', {
        extentCount: garbage.length,
        tailCount,
      });
  }

  /** @returns whether the store is full, and a mark was due. */
  #mark(): boolean {
    const { clock, stores, metadata } = this.#options;
    if (!stores.failures.list().some(({ problem }) => problem === 'Full')) {
      this.#marks = [];
      this.#tails = null;
      return false;
    }
    const atMs = clock.monotonicMs();
    const sinceMs = atMs - (this.#marks.at(-1)?.atMs ?? -Infinity);
    if (sinceMs < backupPolicyOf(this.#options).backupRetentionMs / MARK_COUNT) return false;
    const index = metadata.state.lastApplied;
    this.#marks = [...this.#marks.slice(-MARK_COUNT), { index, atMs }];
    return true;
  }

  /** The log index of one retention ago; 0 unless the store has been full since. */
  #expiredIndex(): number {
    const { backupRetentionMs } = backupPolicyOf(this.#options);
    const atMs = this.#options.clock.monotonicMs();
    return this.#marks.findLast((mark) => atMs - mark.atMs >= backupRetentionMs)?.index ?? 0;
  }

  /** Also those of abandoned cuts. The caller makes no cut meanwhile. */
  async #deleteTails(last: Backup, index: number, forgetTails: () => void): Promise<number> {
    const { stores, metadata: service } = this.#options;
    const {
      clusterId,
      tiering: { backups, claimedAtMs },
    } = service.state;
    const tails = this.#tails?.neededAt(index) ?? null;
    if (tails === null || last.atMs <= claimedAtMs) return 0; // its coverage is not known
    const store = stores.storeOf(stores.own);
    const keys: string[] = [];
    for (const folder of new Set(backups.flatMap(({ folders }) => folders)))
      keys.push(...(await store.list(tailsFolder(clusterId, folder))));
    const needed = new Set(tails.map((tail) => tailKey(clusterId, tail)));
    const unneeded = keys.filter((key) => !needed.has(key));
    if (unneeded.length === 0 || !service.isLeader) return 0;
    forgetTails();
    await store.delete(unneeded);
    return unneeded.length;
  }
}
