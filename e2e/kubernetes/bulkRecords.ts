/** Numbered records of one topic, which a user writes to a WalrusCluster and reads back. */
import { KIB } from '../../base/units.ts';
import { Client } from '../../client/client.ts';
import type { ReadRecord } from '../history/history.ts';
import { assertValid } from '../history/judge.ts';
import { buildHistory } from '../history/numbers.ts';
import { addressesIn } from '../kube/spec.ts';
import { PodNames } from '../load/podNames.ts';
import { encodeRecord, identifyRecord } from '../load/record.ts';
import type { TestedCluster } from './testedCluster.ts';

export const TOPIC = 'bulk';
export const USER = 'shop';
export const GROUP = 'billing';
export const RECORD_BYTES = 64 * KIB;

/** Connects as USER. */
export async function asUser<T>(
  sea: TestedCluster,
  password: string,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  return connected(sea, { user: USER, password }, use);
}

/** Connects by the names of the pods. */
export async function connected<T>(
  { kube, name, namespace }: TestedCluster,
  login: { readonly user?: string; readonly password?: string },
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const hosts = [1, 2, 3].map((ordinal) => `${name}-${ordinal}.${name}-nodes.${namespace}.svc`);
  const names = new PodNames(addressesIn(kube.spec).controlPlane);
  await names.start(hosts);
  const addresses = hosts.map((host) => `${host}:9091`);
  const client = new Client(names.world(), { addresses, ...login });
  try {
    return await use(client);
  } finally {
    client.abort();
    await names.stop();
  }
}

/** Writes the records with these numbers; `to` is exclusive. */
export async function write(
  client: Client,
  from: number,
  to: number,
  topic = TOPIC,
): Promise<void> {
  const producer = await client.producer({ topic });
  for (let sequence = from; sequence < to; sequence += 1)
    await producer.sendValue(encodeRecord({ writer: 0, sequence }, RECORD_BYTES));
  await producer.close();
}

/** Counts all records. @throws {Error} unless all up to the last are there, once and in order. */
export async function readAll(client: Client, topic = TOPIC): Promise<number> {
  const events: ReadRecord[] = [];
  for await (const { offset, value } of await client.consumer({ topic, until: 'latest' }))
    events.push(identifyRecord(value?.length === RECORD_BYTES ? value : null, offset));
  const count = events.reduce((most, { sequence }) => Math.max(most, sequence + 1), 0);
  // A restore may skip offsets.
  assertValid(buildHistory(topic, count, [{ name: 'the log', events, allowed: ['gap'] }]));
  return count;
}

/** Reads records in GROUP, and commits. @returns The offset of the first. */
export async function readInGroup(client: Client, count: number): Promise<number | undefined> {
  const offsets: number[] = [];
  const member = await client.subscribe({ group: GROUP, topics: [TOPIC] });
  for await (const { offset } of member) if (offsets.push(offset) === count) member.stop();
  await member.close();
  return offsets[0];
}
