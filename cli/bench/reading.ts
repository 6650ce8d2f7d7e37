/** Reads a topic from its start to its present end, and measures how long that takes. */
import type { Client, Consumer } from '../../client/index.ts';
import type { CommandContext } from '../command.ts';
import { ProgressLine } from '../output/progress.ts';
import { unlessAborted } from '../input/untilAborted.ts';
import { UsageError } from '../parsing/usageError.ts';
import { progressText } from '../parsing/values.ts';
import { withClients } from './cluster.ts';

/** What was read. `bytes` counts the values. */
export interface ReadResult {
  readonly records: number;
  readonly bytes: number;
  readonly seconds: number;
}

/**
 * Refuses connections that would have nothing to read.
 * @throws {UsageError}
 */
export function checkReaders(connections: number, partitions: number): void {
  if (connections <= partitions) return;
  throw new UsageError(
    `--connections ${connections} needs as many partitions, but the topic has ${partitions}`,
  );
}

/** Reads all partitions, which the connections share. Ctrl-C ends it early. */
export async function read(
  context: CommandContext,
  topic: string,
  connections: number,
): Promise<ReadResult> {
  const { partitions } = await (await context.client()).admin.describeTopic(topic);
  checkReaders(connections, partitions.length);
  const all = partitions.map((_, partition) => partition);
  const counts = { records: 0, bytes: 0 };
  const readShare = async (client: Client, index: number): Promise<void> => {
    const share = all.filter((partition) => partition % connections === index);
    await visitAll(await client.consumer({ topic, partitions: share, until: 'latest' }), counts);
  };
  return await withClients(context, connections, async (clients) => {
    const progress = new ProgressLine(
      context.output.isJson,
      (seconds) => `reading: ${progressText(counts, seconds)}`,
    );
    // A consumer fetches as soon as it exists, so its start is a part of the time.
    const startMs = performance.now();
    try {
      await unlessAborted(Promise.all(clients.map(readShare)), context.signal);
      return { ...counts, seconds: (performance.now() - startMs) / 1000 };
    } finally {
      progress.end();
    }
  });
}

/**
 * Reads the topic, from its start again if it ends, so that the code is compiled. That takes some
 * thousand calls, so the first half of the time fetches one batch at a time.
 */
export async function warmUp(
  context: CommandContext,
  topic: string,
  durationMs: number,
): Promise<void> {
  const client = await context.client();
  for (const size of [{ fetchBytes: 1 }, {}]) {
    const endMs = performance.now() + durationMs / 2;
    const isOver = (): boolean => context.signal.aborted || performance.now() >= endMs;
    while (!isOver()) {
      const consumer = await client.consumer({ topic, until: 'latest', ...size });
      await unlessAborted(visitAll(consumer, { records: 0, bytes: 0 }, isOver), context.signal);
      consumer.abort();
    }
  }
}

async function visitAll(
  consumer: Consumer,
  counts: { records: number; bytes: number },
  isOver = (): boolean => false,
): Promise<void> {
  for await (const batch of consumer.batches()) {
    if (isOver()) return;
    batch.forEach((record) => {
      counts.records += 1;
      counts.bytes += record.value()?.length ?? 0;
    });
  }
}
