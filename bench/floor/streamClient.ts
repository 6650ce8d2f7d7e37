/**
 * The clients of streamNode.ts: they only put records into batches, or take them out. Like `walrus
 * bench`, each has a process of its own: the benchmark's large heap would slow its collections.
 *
 * Arguments: `produce` or `consume`, the leader's address, the size of a value, and the seconds to
 * measure. It prints its records per second.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import process from 'node:process';
import v8 from 'node:v8';
import { crc32c } from '../../base/binary/crc32c.ts';
import { keepFreedMemory } from '../../client/io/freedMemory.ts';
import { useNativeCrc32c } from '../../client/io/system.ts';
import { WIDE_WINDOW_BYTES } from '../../client/producer/partitionSender.ts';
import { BATCH_BYTES, WARM_UP_MS } from '../peers/batches.ts';
import { openSocket } from '../wire.ts';
import type { Sample } from '../types.ts';

const VALUES_BYTES = 8 * 1024 * 1024;
const FETCH_BYTES = 2 * 1024 * 1024;
const READ_BYTES = 256 * 1024;
/** What a record takes in a batch beside its value. */
const OVERHEAD_BYTES = 10;
const COUNT_BYTES = 8;

/** The rate of a count that something else raises, after a warm-up. */
async function rateOf(count: () => number, seconds: number): Promise<Sample> {
  await new Promise((resolve) => setTimeout(resolve, WARM_UP_MS));
  const before = count();
  const startMs = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 1000 * seconds));
  return { rate: (1000 * (count() - before)) / (performance.now() - startMs) };
}

/** Copies each value into a batch, with as many batches in flight as Walrus has. */
async function produce(address: string, recordBytes: number, seconds: number): Promise<Sample> {
  const socket = await openSocket(address);
  socket.write('w');
  await once(socket, 'data');
  const random = new Uint8Array(randomBytes(VALUES_BYTES));
  const values = Array.from({ length: VALUES_BYTES / recordBytes }, (_, i) =>
    random.subarray(i * recordBytes, (i + 1) * recordBytes),
  );
  const length = WIDE_WINDOW_BYTES / BATCH_BYTES;
  const batches = Array.from({ length }, () => Buffer.alloc(BATCH_BYTES));
  const storedBytes = recordBytes + OVERHEAD_BYTES;
  let sent = 0;
  let acknowledged = 0;
  let from = 0;
  const send = (): void => {
    for (; sent - acknowledged < batches.length; sent += 1) {
      const batch = batches[sent % batches.length] ?? Buffer.alloc(0);
      batch[0] = Date.now();
      for (let at = 0; at + storedBytes <= BATCH_BYTES; at += storedBytes) {
        batch.set(values[from] ?? random, at + OVERHEAD_BYTES);
        from = (from + 1) % values.length;
      }
      crc32c(batch);
      socket.write(batch);
    }
  };
  socket.on('data', (counts: Buffer) => {
    acknowledged = Math.floor(counts.readDoubleLE(counts.length - COUNT_BYTES) / BATCH_BYTES);
    send();
  });
  send();
  const sample = await rateOf(() => acknowledged * Math.floor(BATCH_BYTES / storedBytes), seconds);
  socket.destroy();
  return sample;
}

/** Checks the sum of each fetch, which a program may keep, and makes a view of each value. */
async function consume(address: string, recordBytes: number, seconds: number): Promise<Sample> {
  const storedBytes = recordBytes + OVERHEAD_BYTES;
  keepFreedMemory();
  let fetch = Buffer.allocUnsafeSlow(FETCH_BYTES + READ_BYTES);
  let length = 0;
  let valueBytes = 0;
  const callback = (count: number): boolean => {
    length += count;
    if (length < FETCH_BYTES) return true;
    crc32c(fetch.subarray(0, length));
    const { buffer } = fetch;
    for (let at = 0; at + storedBytes <= length; at += storedBytes) {
      valueBytes += new Uint8Array(buffer, at + OVERHEAD_BYTES, recordBytes).length;
    }
    fetch = Buffer.allocUnsafeSlow(FETCH_BYTES + READ_BYTES);
    length = 0;
    return true;
  };
  const onread = { buffer: () => fetch.subarray(length), callback };
  const [host = '', port = ''] = address.split(':');
  const socket = net.connect({ host, port: Number(port), onread });
  socket.write('r');
  const sample = await rateOf(() => valueBytes / recordBytes, seconds);
  socket.destroy();
  return sample;
}

// As in cli/walrus.mjs.
if (process.versions.node.startsWith('24.'))
  v8.setFlagsFromString('--external-memory-accounted-in-global-limit');
v8.setFlagsFromString('--heap-growing-percent=300');
useNativeCrc32c();
const [load, leader = '', size, duration] = process.argv.slice(2);
const { rate } = await (load === 'produce' ? produce : consume)(
  leader,
  Number(size),
  Number(duration),
);
process.stdout.write(`${rate}\n`);
