/**
 * Counts and logs the batches with `acks=0` that this node drops, and remembers their clients for
 * `walrus doctor`. Their producers get no response, so nothing else shows the loss.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import { DROPS_REPORTED_MS, dropKeyOf } from '../../doctor/findings/droppedBatches.ts';
import type { BatchDrop, DroppedBatchesReport } from '../../protocol/admin/types.ts';
import type { Metrics } from './metrics.ts';
import { RecentReports } from './recentReports.ts';

interface DroppedBatchesOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  readonly metrics: Pick<Metrics, 'batchDropped'>;
}

export class DroppedBatches {
  readonly #options: DroppedBatchesOptions;
  readonly #reports: RecentReports<DroppedBatchesReport>;

  constructor(options: DroppedBatchesOptions) {
    this.#options = options;
    this.#reports = new RecentReports(options.clock, DROPS_REPORTED_MS);
  }

  get recent(): DroppedBatchesReport[] {
    return this.#reports.list();
  }

  note(drop: BatchDrop): void {
    const { logger, metrics } = this.#options;
    const key = dropKeyOf(drop);
    const report = { ...drop, batchCount: (this.#reports.get(key)?.batchCount ?? 0) + 1 };
    this.#reports.set(key, report);
    metrics.batchDropped();
    if (this.#reports.allowsLog(key)) logger.log('warn', 'dropped a batch with acks=0', report);
  }
}
