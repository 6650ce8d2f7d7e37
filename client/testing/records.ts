/** Records of tests: numbered values. */
import type { ConsumedRecord } from '../consumer/consumedBatch.ts';
import type { Consumer } from '../consumer/consumer.ts';
import type { Producer } from '../producer/producer.ts';

/** The bytes of a text. */
export function bytesOf(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text));
}

/** The values `0`, `1`, ... of as many records. */
export function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, i) => String(i));
}

/** Sends numbered records, `batch` in each batch, waiting as the producer wants it. */
export async function sendNumbered(producer: Producer, count: number, batch = 1): Promise<void> {
  for (const [index, text] of numbered(count).entries()) {
    const backpressure = producer.sendValue(bytesOf(text));
    if (backpressure !== undefined) await backpressure;
    if (index % batch === batch - 1) void producer.flush().catch(() => undefined);
  }
}

const LOOPS = new WeakMap<Consumer, AsyncIterator<ConsumedRecord, void>>();

/** Reads the values of as many records. All calls for a consumer continue one loop. */
export async function readValues(consumer: Consumer, count: number): Promise<string[]> {
  const loop = LOOPS.get(consumer) ?? consumer[Symbol.asyncIterator]();
  LOOPS.delete(consumer); // in case it throws
  const values: string[] = [];
  while (values.length < count) {
    const { done, value: record } = await loop.next();
    if (done === true) return values;
    values.push(Buffer.from(record.value ?? []).toString());
  }
  LOOPS.set(consumer, loop);
  return values;
}
