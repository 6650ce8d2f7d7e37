/** What a row of the benchmark is made of, and the steps that rows share. */
import type { ProducerRecord } from '../../client/index.ts';
import type { InputRecord } from './input.ts';
import type { Rig } from './rig.ts';

export const PARTITION_COUNT = 4;

/** A feature at one size. */
export interface Fixture {
  readonly rig: Rig;
  readonly count: number;
  /** `count` of them. */
  readonly records: readonly InputRecord[];
  /** The name of the topic that all interfaces share, if `setUp` creates it. */
  readonly topic: string;
}

/** One interface's turn. */
export interface Run extends Fixture {
  /** Unused so far, for a topic or a group. */
  readonly name: string;
  /** Runs the part that is timed. The last call counts. */
  readonly time: <Result>(work: () => Promise<Result> | Result) => Promise<Result>;
}

/** @returns how many items it has seen handled, which must be `count`. */
export type Way = (run: Run) => Promise<number>;

export interface Feature {
  readonly name: string;
  /** What is counted. */
  readonly unit: string;
  /** The small size. */
  readonly count: number;
  readonly setUp?: (fixture: Fixture) => Promise<unknown>;
  /** By interface. */
  readonly ways: Readonly<Record<string, Way>>;
}

/** Keeps the rows whose names begin with one of the words. @throws {Error} if a word names none. */
export function selectRows(features: readonly Feature[], words: readonly string[]): Feature[] {
  const names = features.flatMap(({ name, ways }) =>
    Object.keys(ways).map((way) => `${name}/${way}`),
  );
  const unknown = words.find((word) => !names.some((name) => name.startsWith(word)));
  if (unknown !== undefined) throw new Error(`no row has a name that begins with ${unknown}`);
  return features.flatMap((feature) => {
    const ways = Object.entries(feature.ways).filter(([way]) =>
      words.some((word) => `${feature.name}/${way}`.startsWith(word)),
    );
    return ways.length === 0 ? [] : { ...feature, ways: Object.fromEntries(ways) };
  });
}

export async function createTopic({ client }: Rig, name: string): Promise<void> {
  await client.admin.createTopic({ name, partitions: PARTITION_COUNT });
}

export async function send(
  { client }: Rig,
  topic: string,
  records: Iterable<ProducerRecord>,
): Promise<void> {
  const producer = await client.producer({ topic });
  for (const record of records) {
    const drained = producer.send(record);
    if (drained !== undefined) await drained;
  }
  await producer.close();
}

/** Creates the shared topic with the records. */
export async function fillTopic({ rig, topic, records }: Fixture): Promise<void> {
  await createTopic(rig, topic);
  await send(rig, topic, records);
}

/** Adds up the high watermarks of a topic. */
export async function countStored({ admin }: Rig['client'], topic: string): Promise<number> {
  const ends = Array.from({ length: PARTITION_COUNT }, (_, at) =>
    admin.offsetAt(topic, at, 'latest'),
  );
  return (await Promise.all(ends)).reduce((sum, end) => sum + end, 0);
}

/** A way that writes to a new topic, whose records are then counted. */
export function writing(write: (run: Run) => Promise<unknown>): Way {
  return async (run) => {
    await createTopic(run.rig, run.name);
    await write(run);
    return await countStored(run.rig.client, run.name);
  };
}

/** A way that is timed as a whole. */
export function timed(way: Way): Way {
  return (run) => run.time(() => way(run));
}

/** A way that prints a line for each item. */
export function printing(print: (run: Run) => Promise<string>): Way {
  return async (run) => (await run.time(() => print(run))).split('\n').length - 1;
}

/** Counts what an iterator yields, or only the items that match. */
export async function countItems<Item>(
  items: AsyncIterable<Item> | Iterable<Item>,
  matches: (item: Item) => boolean = () => true,
): Promise<number> {
  let count = 0;
  for await (const item of items) if (matches(item)) count += 1;
  return count;
}

export function inChunks<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  );
}

/** Runs a step for each item, one after the other. @returns their number. */
export async function inTurn<Item>(
  items: readonly Item[],
  step: (item: Item, index: number) => Promise<unknown>,
): Promise<number> {
  for (const [index, item] of items.entries()) await step(item, index);
  return items.length;
}
