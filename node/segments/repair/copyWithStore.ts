/** Copies a sealed segment from its replicas, and from the object store what they cannot give. */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { PIECE_BYTES_MAX, SegmentCopier } from '../../replication/segmentCopier.ts';
import type {
  CopySources,
  CopyTarget,
  SegmentCopierOptions,
} from '../../replication/segmentCopier.ts';
import { partitionRecord } from '../../state/queries.ts';
import { isUploaded } from '../../state/tiering/remoteLog.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { keepsSnapshot } from '../lead/producerCleanup.ts';
import type { RemoteReader } from '../tiering/remoteReader.ts';

const NO_BYTES = new Uint8Array(0);

interface CopyWithStoreOptions extends SegmentCopierOptions {
  readonly remote: { readonly reader: Pick<RemoteReader, 'read'> };
}

export class CopyWithStore {
  readonly #options: CopyWithStoreOptions;
  readonly #copier: SegmentCopier;

  constructor(options: CopyWithStoreOptions) {
    this.#options = options;
    this.#copier = new SegmentCopier(options);
  }

  /**
   * As SegmentCopier.
   * @param hasSnapshot - Whether the target has the producer snapshot, which the store lacks.
   */
  async fill(
    segment: SegmentRecord,
    sources: CopySources,
    target: CopyTarget,
    hasSnapshot = true,
  ): Promise<void> {
    try {
      await this.#copier.fill(segment, sources, target);
    } catch (error) {
      const { metadata } = this.#options.metadata;
      const record = partitionRecord(metadata, segment.topic, segment.partition);
      const isListed = metadata.segments.get(segment.segmentId)?.state === 'SEALED';
      if (!isWalrusError(error, 'REPLICA_UNKNOWN') || !isListed || !isUploaded(record, segment))
        throw error;
      if (!hasSnapshot && keepsSnapshot(metadata, segment)) throw error;
      await this.#download(segment, sources.end, target);
    }
  }

  async #download(segment: SegmentRecord, end: Offset, target: CopyTarget): Promise<void> {
    for (let from = await target.next(); from !== null; from = await target.next()) {
      const { bytes: batches, nextOffset } =
        from < end
          ? await this.#options.remote.reader.read(segment, from, PIECE_BYTES_MAX)
          : { bytes: NO_BYTES, nextOffset: end };
      await target.take({ batches, nextOffset, producerSnapshot: NO_BYTES });
      if (nextOffset >= end) return;
    }
  }
}
