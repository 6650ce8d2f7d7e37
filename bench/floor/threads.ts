/** What a second thread would take off the event loop of a node, at best, and what it costs. */
import { once } from 'node:events';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import zlib from 'node:zlib';
import { startWatch } from '../stats.ts';
import type { Figure, Measurement } from '../types.ts';
import { JOBS } from './threadJobs.ts';
import type { Order } from './threadJobs.ts';

/** A batch of Kafka's producer, which is also a record of TLS; and one of the client library. */
const SIZES_KIB = [16, 512];
const LEG_MS = 250;

/** For one piece, in microseconds. */
interface Cost {
  readonly loop: number;
  readonly processor: number;
}

function orderOf(job: Order['job'], sizeKiB: number): Order {
  const text = Buffer.alloc(1024 * sizeKiB);
  for (let at = 0; at < text.length;) {
    at += text.write(`{"order":${at},"customer":${(at * 7919) % 10_007},"state":"paid"}\n`, at);
  }
  const input = job === 'decompression' ? zlib.zstdCompressSync(text) : text;
  const bytes = new Uint8Array(new SharedArrayBuffer(input.length));
  bytes.set(input);
  return { job, bytes };
}

async function costOf(piece: () => unknown): Promise<Cost> {
  const before = performance.eventLoopUtilization();
  const watch = startWatch();
  let count = 0;
  for (const endMs = performance.now() + LEG_MS; performance.now() < endMs; count += 1) {
    await piece();
  }
  const { active } = performance.eventLoopUtilization(before);
  return { loop: (1000 * active) / count, processor: (1000 * watch().processorMs) / count };
}

async function figuresOf(worker: Worker, order: Order, name: string, rounds: number) {
  const here: Cost[] = [];
  const there: Cost[] = [];
  for (let round = 0; round < rounds; round += 1) {
    here.push(await costOf(() => JOBS[order.job](order.bytes)));
    there.push(
      await costOf(() => {
        worker.postMessage(order);
        return once(worker, 'message');
      }),
    );
  }
  const figure = (label: string, values: number[]): Figure => ({
    label: `${name}: ${label}`,
    unit: 'us',
    values,
  });
  return [
    figure(
      'on the loop',
      here.map(({ loop }) => loop),
    ),
    figure(
      'left on the loop with a thread',
      there.map(({ loop }) => loop),
    ),
    figure(
      'both threads together',
      there.map(({ processor }) => processor),
    ),
  ];
}

export const THREADS: Measurement = {
  kind: 'measurement',
  name: 'threads',
  title: 'checksums, encryption and decompression on the event loop and in a second thread',
  async measure({ rounds }) {
    const worker = new Worker(path.join(import.meta.dirname, 'threadJobs.ts'));
    const figures: Figure[] = [];
    try {
      await once(worker, 'online');
      for (const job of Object.keys(JOBS) as Order['job'][]) {
        for (const sizeKiB of SIZES_KIB) {
          const name = `${job} of ${sizeKiB} KiB`;
          figures.push(...(await figuresOf(worker, orderOf(job, sizeKiB), name, rounds)));
        }
      }
    } finally {
      await worker.terminate();
    }
    return figures;
  },
};
