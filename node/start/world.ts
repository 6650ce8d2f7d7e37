import type { BufferPool } from '../../base/binary/bufferPool.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { QueuedDisk } from '../../base/system/diskQueue.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import type { OpenStore } from '../../base/system/objectStore.ts';
import type { Random } from '../../base/system/random.ts';
import type { CompactorPort } from '../compaction/compactor.ts';
import type { Metrics } from '../metrics/metrics.ts';

/** The environment that a node runs on. */
export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: QueuedDisk;
  readonly logger: Logger;
  readonly transport: PeerTransport;
  readonly metrics: Metrics;
  /** Large buffers of batches and frames that pass through. */
  readonly buffers: BufferPool;
  /** Where compaction decodes and filters records. */
  readonly compactor: CompactorPort;
  readonly openStore: OpenStore;
  /** The limit of the heap, if there is one. */
  readonly heapBytes?: number | undefined;
  /** The CPU time that the process has used so far. */
  readonly cpuMs?: () => number;
  /** The node cannot continue: its disk failed, or the metadata refuses it. Called once. */
  onFatal(error: WalrusError): void;
}
