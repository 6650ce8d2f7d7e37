/** What a node with an object store measures. */
import type { TieringStatus } from '../../protocol/admin/tiering.ts';

/** Totals since the node has started. */
export interface StoreTraffic {
  uploadedBytes: number;
  downloadedBytes: number;
  /** Those that have succeeded. */
  requests: number;
  failedRequests: number;
}

export interface TieringMetrics {
  readonly traffic: StoreTraffic;
  readonly cacheBytes: number;
  readonly isFailing: boolean;
  /** On the metadata leader. */
  readonly cluster: TieringStatus | null;
}
