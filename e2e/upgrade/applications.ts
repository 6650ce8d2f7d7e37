/** Applications that use the features of 0.4.0 while its cluster is upgraded. */
import assert from 'node:assert/strict';
import type { Client } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';

/** Produces numbers in rounds until the signal. @returns how many; its topic has only these. */
export type Load = (signal: AbortSignal, onRound: () => void) => Promise<number>;

const PAUSE_MS = 50;
const OUTDATED = 'outdated';

/** Creates the topics. @returns the load of each. */
export async function applicationsOf(client: Client): Promise<Record<string, Load>> {
  const configs = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': 1000 } as const;
  await client.admin.createTopic({ name: 'ledger' });
  await client.admin.createTopic({ name: 'prices', configs });
  await client.admin.createTopic({ name: 'jobs' });
  return {
    ledger: transactions(client, 'ledger'),
    prices: updates(client, 'prices'),
    jobs: jobs(client, 'jobs'),
  };
}

export async function valuesOf(client: Client, topic: string): Promise<string[]> {
  const values: string[] = [];
  const consumer = await client.consumer({ topic, until: 'latest' });
  for await (const { value } of consumer) values.push(String(value));
  return values;
}

function rounds(round: (value: string) => Promise<unknown>): Load {
  return async (signal, onRound) => {
    let count = 0;
    for (; !signal.aborted; count += 1) {
      await round(String(count));
      onRound();
      await pause(PAUSE_MS);
    }
    return count;
  };
}

/** Aborts one transaction before each that it commits. */
function transactions(client: Client, topic: string): Load {
  return rounds(async (value) => {
    const aborted = client.transaction(async (tx) => {
      await tx.send(topic, { value: OUTDATED });
      await pause(PAUSE_MS);
      throw new Error(OUTDATED);
    });
    await assert.rejects(aborted, { message: OUTDATED });
    await client.transaction((tx) => tx.send(topic, { value }));
  });
}

/** Writes each key twice, and waits until compaction has removed every first value. */
function updates(client: Client, topic: string): Load {
  return async (...args) => {
    const producer = await client.producer({ topic });
    const count = await rounds(async (key) => {
      for (const value of [OUTDATED, key]) await producer.deliver({ key, value });
    })(...args);
    await producer.close();
    await waitFor('compaction', WHOLE_MS_MAX, async () => {
      return !(await valuesOf(client, topic)).includes(OUTDATED);
    });
    return count;
  };
}

/** A round ends when a worker has run its job. */
function jobs(client: Client, topic: string): Load {
  return async (...args) => {
    const done = new Set<string>();
    const producer = await client.producer({ topic });
    const errors = new Set<string>();
    const queue = await client.queue({
      topic,
      group: 'workers',
      onError: (e) => errors.add(String(e)),
    });
    const produced = rounds(async (value) => {
      await producer.deliver({ value });
      await waitFor(`job ${value}`, WHOLE_MS_MAX, () => done.has(value)).catch(async () => {
        const state = await client.admin.describeQueue('workers').catch(String);
        throw new Error(`Job ${value} did not run: ${JSON.stringify([state, ...errors])}`);
      });
    })(...args).finally(() => queue.close());
    const [count] = await Promise.all([
      produced,
      queue.run(({ value }) => void done.add(String(value))),
    ]);
    await producer.close();
    return count;
  };
}

/** Records that `sendNumbers` awaits at once. */
export const WINDOW = 20;

/** Produces 0, 1, 2 and so on with the client library. @returns how many. */
export async function sendNumbers(
  client: Client,
  topic: string,
  signal: AbortSignal,
  onRound: () => void,
): Promise<number> {
  const producer = await client.producer({ topic });
  let count = 0;
  while (!signal.aborted) {
    const window = Array.from({ length: WINDOW }, () => producer.deliver({ value: `${count++}` }));
    await Promise.all(window);
    onRound();
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await producer.close();
  return count;
}
