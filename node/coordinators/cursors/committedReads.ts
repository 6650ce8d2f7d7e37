/** What a shared cursor reads: only the records of committed transactions, and no markers (T6). */
import { concatBytes } from '../../../base/binary/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import { assertDefined } from '../../../base/assert.ts';
import { offset } from '../../../base/units.ts';
import { emptyBatch } from '../../../protocol/logBatch.ts';
import { isOfTransaction, withoutMarkers } from '../../../protocol/marker.ts';
import { endOffsetOf, someBatch } from '../../../protocol/recordBatch.ts';
import type { LocalRead, LogReader } from '../../log/read/logReader.ts';
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { segmentContaining } from '../../state/queries.ts';
import { Loading } from '../../storage/read/deviceReads.ts';
import type { PartitionCursorOptions } from './partitionCursor.ts';

/** What takes time counts as being elsewhere: a cold disk, and the outcomes of transactions. */
export function committedReads(
  {
    context: { metadata, host, outcomes },
    reader,
  }: {
    readonly context: ServerContext<'host' | 'metadata' | 'outcomes'>;
    readonly reader: LogReader;
  },
  name: PartitionName,
): Pick<PartitionCursorOptions, 'readHere' | 'readElsewhere'> {
  return {
    readHere(from, maxBytes) {
      const elsewhere = (): LocalRead & { readonly type: 'Elsewhere' } => {
        const segment = segmentContaining(metadata.state, name, from);
        return { type: 'Elsewhere', segment: assertDefined(segment, 'It was just read') };
      };
      const attempt = host.deviceReads.attempt(() => reader.readHere(name, from, maxBytes));
      const found = attempt instanceof Loading ? elsewhere() : attempt;
      if (found.type !== 'Batches' && found.type !== 'Elsewhere') return found;
      const { segment } = found.type === 'Elsewhere' ? found : elsewhere();
      const end = reader.watermarks.asLeader(name);
      if (end !== null && end.stableOffset < end.highWatermark && from >= end.stableOffset) {
        return { type: 'End', segment, highWatermark: end.stableOffset };
      }
      return found.type === 'Batches' && !someBatch(found.read.bytes, isOfTransaction)
        ? found
        : { type: 'Elsewhere', segment };
    },
    async readElsewhere(segment, from, maxBytes) {
      const local = await reader.readHereAside(name, from, maxBytes);
      const read =
        local.type === 'Batches'
          ? { ...local.read, bytes: new Uint8Array(local.read.bytes) }
          : await reader.readElsewhere(segment, from, maxBytes);
      const { bytes, nextOffset } = await outcomes.committedOf(name, read);
      if (nextOffset <= from) {
        throw new WalrusError(
          'REPLICA_UNKNOWN',
          'The outcome of a transaction is not known now: try again',
        );
      }
      const records = withoutMarkers(bytes);
      if (records.length > 0 && endOffsetOf(records) === nextOffset)
        return { bytes: records, nextOffset };
      return { bytes: concatBytes([records, emptyBatch(offset(nextOffset - 1), 1)]), nextOffset };
    },
  };
}
