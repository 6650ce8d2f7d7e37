import { expect, test } from '@jest/globals';
import { COMBINED_BYTES_MIN } from '../base/binary/crc32c.ts';
import { stampProducer } from './producerStamp.ts';
import { baseSequenceOf, producerEpochOf, producerIdOf, validateBatch } from './recordBatch.ts';
import { RecordBatchBuilder } from './recordBatchBuilder.ts';

test.each([3, COMBINED_BYTES_MIN - 20, COMBINED_BYTES_MIN, 500_001])(
  'a batch with a value of %d bytes is valid after each stamp',
  (length) => {
    const builder = new RecordBatchBuilder({ maxBytes: 1_000_000 });
    builder.appendValue(
      Uint8Array.from({ length }, (_, index) => 31 * index),
      5,
    );
    const batch = builder.finish();
    for (const [producerId, producerEpoch, sequence] of [
      [7, 2, 9],
      [2 ** 50, 0, 2 ** 31 - 1],
    ] as const) {
      stampProducer(batch, { producerId, producerEpoch }, sequence);
      expect(validateBatch(batch, 0, batch.length)).toBeNull();
      const stamp = [producerIdOf(batch), producerEpochOf(batch), baseSequenceOf(batch)];
      expect(stamp).toEqual([producerId, producerEpoch, sequence]);
    }
  },
);
