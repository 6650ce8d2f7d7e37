import * as zlib from 'node:zlib';
import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { installZlib } from '../../protocol/compression/decompress.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { compressBatch } from '../../protocol/testing/foreignBatches.ts';
import { SecuredNode } from '../testing/securedNode.ts';

installZlib(zlib);

const STORED = { batches: [{ baseOffset: 0 }] };

function batchOf(valueBytes: number): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: MIB });
  builder.appendValue(new Uint8Array(valueBytes), 0);
  return builder.finish();
}

async function produce(maxBatchBytes: number, batches: Uint8Array): Promise<unknown> {
  const node = await new SecuredNode('off', { limits: { maxBatchBytes } }).start();
  return await node.wait(
    node.binary().call(APIS.Produce, {
      topic: 'orders',
      partition: 0,
      acks: 'quorum' as const,
      timeoutMs: 5000,
      batches,
    }),
  );
}

test.each([
  ['plain', batchOf],
  ['compressed', (valueBytes: number) => compressBatch(batchOf(valueBytes), 'gzip')],
])('a %s batch beyond the memory limit is rejected, and both remedies work', async (_, make) => {
  await expect(produce(8 * KIB, make(9 * KIB))).rejects.toMatchObject({
    code: 'TOO_LARGE',
    message: expect.stringMatching(/8192 uncompressed bytes.*memory limit/),
  });
  expect(await produce(8 * KIB, make(7 * KIB))).toMatchObject(STORED);
  expect(await produce(16 * KIB, make(9 * KIB))).toMatchObject(STORED);
});

test('a batch of exactly the limit is accepted, and a corrupt one keeps its own error', async () => {
  const batch = batchOf(KIB);
  expect(await produce(batch.length, batch)).toMatchObject(STORED);
  await expect(produce(batch.length - 1, batch)).rejects.toMatchObject({ code: 'TOO_LARGE' });
  await expect(produce(8 * KIB, batch.with(-2, 1))).rejects.toMatchObject({
    code: 'CORRUPT_BATCH',
  });
});
