/** Numbered records of one topic, which a user writes to a WalrusCluster and reads back. */
import { randomBytes } from 'node:crypto';
import { KIB } from '../../base/units.ts';
import { Client } from '../../client/client.ts';
import { addressesIn } from '../kube/spec.ts';
import { PodNames } from '../load/podNames.ts';
import type { TestedCluster } from './testedCluster.ts';

export const TOPIC = 'cargo';
export const USER = 'shop';
export const GROUP = 'billing';
export const RECORD_BYTES = 64 * KIB;

/** Each value is another window of it, so none compresses, and no two are equal. */
const NOISE = randomBytes(2 * RECORD_BYTES);

function valueOf(index: number): Buffer {
  return NOISE.subarray(index, index + RECORD_BYTES);
}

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
  for (let index = from; index < to; index += 1) await producer.sendValue(valueOf(index));
  await producer.close();
}

/** Counts all records. @throws {Error} at the first that is not the next one written. */
export async function readAll(client: Client, topic = TOPIC): Promise<number> {
  let count = 0;
  for await (const { offset, value } of await client.consumer({ topic, until: 'latest' })) {
    if (value === null || !valueOf(count).equals(value))
      throw new Error(`offset ${offset} is not record ${count}`);
    count += 1;
  }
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
