/** How a node uses the object store. */
import type { BufferPool } from '../../../base/bufferPool.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Logger } from '../../../base/log.ts';
import type { Random } from '../../../base/random.ts';
import { MIB } from '../../../base/units.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { ReplicaPlace } from '../../state/types.ts';

export interface TieringSettings {
  /** Of the cluster's own store; '' for none. */
  readonly location: string;
  /** For downloaded records. Uploads take up to half as much again. */
  readonly cacheBytes: number;
  /** The size from which a part is uploaded, and the usual size of a chunk. */
  readonly partBytes: number;
  readonly chunkBytes: number;
  /** The extents in a page. */
  readonly pageLength: number;
  readonly backupIntervalMs: number;
  readonly backupRetentionMs: number;
  /** Whether retention also deletes objects of the clusters that this one was restored from. */
  readonly adoptsObjects: boolean;
}

/** Only the simulator uses other sizes. */
export const OBJECT_SIZES = { partBytes: 8 * MIB, chunkBytes: MIB, pageLength: 16 } as const;

/** What the parts of tiered storage share. */
export interface TieringContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly buffers: BufferPool;
  readonly self: ReplicaPlace;
  readonly metadata: MetadataService;
  readonly settings: TieringSettings;
}
