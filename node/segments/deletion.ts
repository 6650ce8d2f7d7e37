/**
 * Deletes this disk's replicas that have a tombstone in the metadata, and confirms it (S3).
 * Replicas that the metadata does not know are never deleted: they stay, and are counted in the
 * node's metrics (`quarantined`).
 */
import { isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import type { SegmentId } from '../../base/units.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import { segmentsToDelete } from '../state/queries.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { StorageEngine } from '../storage/types.ts';
import { isDeletedExplicitly } from './explicitDeletion.ts';

/** Segments confirmed with one command. */
const CONFIRM_COUNT_MAX = 256;
const RETRY_MS = 1000;

export interface DeletionOptions {
  readonly diskId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: MetadataService;
  readonly host: ReplicaHost;
  readonly storage: Pick<StorageEngine, 'eraseSoon'>;
}

export class Deletion {
  readonly #options: DeletionOptions;
  #isRunning = false;
  #isStopped = false;
  #isStarted = false;

  constructor(options: DeletionOptions) {
    this.#options = options;
    options.metadata.onApplied(() => this.#run());
  }

  /**
   * Begins to delete. Called once the node is registered, so that its metadata is not that of an
   * old state.
   */
  start(): void {
    this.#isStarted = true;
    this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #run(): void {
    if (!this.#isStarted || this.#isRunning || this.#isStopped) return;
    const { metadata, diskId, host, storage, clock } = this.#options;
    const due = segmentsToDelete(metadata.state, diskId).slice(0, CONFIRM_COUNT_MAX);
    if (due.length === 0) return;
    this.#isRunning = true;
    const segmentIds = due.map((segment) => segment.segmentId);
    for (const segment of due)
      if (isDeletedExplicitly(metadata.state, segment, clock.wallMs()))
        storage.eraseSoon(segment.segmentId);
    for (const segmentId of segmentIds) host.delete(segmentId);
    host.flushCatalog((error) => {
      if (error === null) void this.#confirm(segmentIds);
      else this.#isRunning = false; // the disk has failed: nothing is confirmed
    });
  }

  async #confirm(segmentIds: readonly SegmentId[]): Promise<void> {
    const { metadata, diskId, logger, clock } = this.#options;
    try {
      await metadata.propose({ type: 'ConfirmDeleted', segmentIds, diskId });
      this.#isRunning = false;
      this.#run();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('info', 'cannot confirm a deletion yet', { code: error.code });
      clock.setTimer(RETRY_MS, () => {
        this.#isRunning = false;
        this.#run();
      });
    }
  }
}
