/** How the storage of a disk is opened. */
import type { SharedRegion } from '../../base/binary/sharedRegion.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { DiskQueue } from '../../base/system/diskQueue.ts';
import type { SharedDisk } from './space/arenaSet.ts';
import type { BootOptions } from './identity/boot.ts';
import type { CatalogState } from './catalog/catalog.ts';
import type { StreamRules } from './write/streamWriter.ts';

/** How many of its replicas a start has opened. */
export interface StartProgress {
  readonly doneCount: number;
  readonly totalCount: number;
}

export interface OpenStorageOptions extends BootOptions {
  readonly clock: Clock;
  /** For the checkpoint, whose timers need not keep the process alive. Default: `clock`. */
  readonly idleClock?: Clock;
  /** Reads the end of every replica, and takes the summaries only as proofs. For rescue tools. */
  readonly rescans?: boolean;
  /** Called at each pause of a long start. It may throw to end the start. */
  readonly onProgress?: (progress: StartProgress) => void;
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
  /** Memory that the queue's thread shares, for the staged bytes. */
  readonly region?: SharedRegion | null;
  /**
   * Opens the disk even if its journal is damaged, and calls this. Replicas may then lack their
   * last records without showing damage, so such a disk must not serve its cluster again.
   */
  readonly onJournalDamage?: (error: WalrusError) => void;
}
