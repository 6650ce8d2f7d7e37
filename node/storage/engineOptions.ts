/** How the storage of a disk is opened. */
import type { WalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { DiskQueue } from '../../base/system/diskQueue.ts';
import type { SharedDisk } from './arenaSet.ts';
import type { BootOptions } from './boot.ts';
import type { CatalogState } from './catalog.ts';
import type { StreamRules } from './streamWriter.ts';

export interface OpenStorageOptions extends BootOptions {
  readonly clock: Clock;
  /**
   * 'none' acknowledges data that is written but not synced, for benchmarks and data that may be
   * lost.
   */
  readonly sync?: 'always' | 'none';
  /** For an embedded store, whose disk other programs may fill. */
  readonly sharedDisk?: SharedDisk;
  /** Returns `RecoverOptions.provenTail` by segment. */
  readonly provenTails?: (state: CatalogState) => ReadonlyMap<number, number>;
  /** The engine closes it. Default: writes block the caller's thread. */
  readonly queue?: DiskQueue;
  /** Whether streams may bypass the page cache (streamWriter.ts). Default: false. */
  readonly directWrites?: boolean | StreamRules;
  /**
   * Opens the disk even if its journal is damaged, and calls this. Replicas may then lack their
   * last records without showing damage, so such a disk must not serve its cluster again.
   */
  readonly onJournalDamage?: (error: WalrusError) => void;
}
