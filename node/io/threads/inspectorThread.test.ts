import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { SILENT } from '../../../base/system/log.ts';
import { installEncoders, recompress } from '../../../protocol/compression/recompress.ts';
import { BATCH_HEADER_BYTES } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { Compression } from '../../../protocol/recordBatch.ts';
import type { InspectorCall } from '../../../protocol/producedBatch.ts';
import { nativeEncoders } from './encoders.ts';
import { InspectorThread } from './inspectorThread.ts';

installEncoders(nativeEncoders(SILENT));

function callOf(codec: Compression, sizeBytes: number): InspectorCall {
  const builder = new RecordBatchBuilder({ maxBytes: 200_000 });
  builder.appendValue(new Uint8Array(sizeBytes), 7);
  return { batch: recompress(builder.finish(), codec), maxBytes: 100_000 };
}

async function warm(thread: InspectorThread): Promise<void> {
  while ((await thread.inspect(callOf('lz4', 1))) === null) await delay(10);
}

test('each batch gets its own verdict, and none waits for a start or a failed thread', async () => {
  const errors: string[] = [];
  const thread = new InspectorThread({ ...SILENT, log: (_, message) => errors.push(message) });
  try {
    expect(await thread.inspect(callOf('lz4', 1))).toBeNull();
    await warm(thread);
    const damaged = callOf('lz4', 500);
    damaged.batch.fill(0, BATCH_HEADER_BYTES);
    const calls = [
      callOf('gzip', 100),
      damaged,
      callOf('snappy', 200),
      callOf('zstd', 150_000),
      callOf('zstd', 300),
    ];
    const factsOf = (largestBytes: number) => ({ largestBytes, lacksKey: true, latestMs: 7 });
    expect(await Promise.all(calls.map((call) => thread.inspect(call)))).toEqual([
      factsOf(100),
      null,
      factsOf(200),
      null,
      factsOf(300),
    ]);
    expect(errors).toEqual([]);

    const crashing = { batch: null, maxBytes: 1 } as unknown as InspectorCall;
    expect(await thread.inspect(crashing)).toBeNull();
    expect(errors).toHaveLength(1);
    await warm(thread);
  } finally {
    await thread.close();
  }
  expect(await thread.inspect(callOf('lz4', 1))).toBeNull();
});
