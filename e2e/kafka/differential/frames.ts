/** The records of a batch in compressed frames, including some that a Java consumer cannot read. */
import zlib from 'node:zlib';
import { compressFrameSync } from 'lz4-napi';
import { BATCH_HEADER_BYTES, withRecords } from '../../../protocol/recordBatch.ts';

/** The magic, the flags of linked blocks, the size of a block, and the checksum of both. */
const LINKED_HEADER = Buffer.from('04224d184040c0', 'hex');
const HEADER_CHECKSUM_AT = LINKED_HEADER.length - 1;
/** The end mark and the checksum of the content follow it. */
const BLOCK_CHECKSUM_AT = -9;
const JUNK = Buffer.from('junkjunk');

function flipped(bytes: Buffer, at: number): Buffer {
  return Buffer.from(bytes.with(at, (bytes.at(at) ?? 0) ^ 1));
}

export function framesOf(batch: Uint8Array): Record<string, Uint8Array> {
  const records = Buffer.from(batch.subarray(BATCH_HEADER_BYTES));
  const lz4 = (...parts: Buffer[]): Uint8Array => withRecords(batch, 'lz4', parts);
  const frame = compressFrameSync(records);
  const checked = compressFrameSync(records, { contentChecksum: true, blockChecksums: true });
  const zstd = zlib.zstdCompressSync(records);
  return {
    lz4: lz4(frame),
    'lz4 with checksums': lz4(checked),
    'lz4 with bytes behind it': lz4(frame, JUNK),
    'lz4 with a wrong content checksum': lz4(flipped(checked, -1)),
    zstd: withRecords(batch, 'zstd', [zstd]),
    'unreadable: lz4 with linked blocks': lz4(LINKED_HEADER, frame.subarray(LINKED_HEADER.length)),
    'unreadable: lz4 with a wrong header checksum': lz4(flipped(frame, HEADER_CHECKSUM_AT)),
    'unreadable: lz4 with a wrong block checksum': lz4(flipped(checked, BLOCK_CHECKSUM_AT)),
    'unreadable: zstd with bytes behind it': withRecords(batch, 'zstd', [zstd, JUNK]),
  };
}
