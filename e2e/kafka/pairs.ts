/**
 * What each client writes is read by each other one: with key, headers and time, in all
 * compressions that both have. Beside the Kafka clients, the client library and the text protocol
 * take part.
 */
import net from 'node:net';
import path from 'node:path';
import type { Client } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { ClientProcess } from './clientProcess.ts';
import { CODECS } from './groupClients.ts';
import type { Codec, KafkaClient } from './groupClients.ts';
import type { GroupPlace } from './groupTrial.ts';

const READ_MS_MAX = 120_000;
const LENGTH_BYTES = 4;
const HEADER = { key: 'trace', value: 'abc' };

function topicOf(codec: Codec): string {
  return `pairs-${codec}`;
}

/** @returns what is wrong. */
export async function tryPairs(
  clients: readonly KafkaClient[],
  place: GroupPlace,
): Promise<string[]> {
  const startMs = Date.now();
  const values = await writeAll(clients, place);
  const lines = await readByLibrary(place.client);
  const problems = [...differences('the client library', valuesIn(lines), values)];
  const late = lines.filter((line) => !isBetween(startMs, timeIn(line), Date.now()));
  problems.push(...late.map((line) => `the time is wrong: ${line}`));
  for (const each of clients.filter(({ codecs }) => codecs.length > 0)) {
    const readable = each.codecs.map((codec) => `${topicOf(codec)}\t`);
    const wanted = lines.filter((line) => readable.some((topic) => line.startsWith(topic)));
    const read = await readBy(each, wanted.length, place);
    place.say(`${each.name}: read ${read.length} records of all clients`);
    problems.push(...differences(each.name, read, wanted));
  }
  const texts = await readByText(place, lines.length);
  return [...problems, ...differences('GET', texts, valuesIn(lines).map(valueOf))];
}

function isBetween(from: number, time: number, to: number): boolean {
  return time >= from && time <= to;
}

function timeIn(line: string): number {
  return Number(line.split('\t').at(-1));
}

/** Topic, key, value and headers. */
function valuesIn(lines: readonly string[]): string[] {
  return lines.map((line) => {
    const [topic, , , ...content] = line.split('\t');
    return [topic, ...content.slice(0, -1)].join('\t');
  });
}

function valueOf(content: string): string {
  return content.split('\t')[2] ?? '';
}

function differences(who: string, read: readonly string[], wanted: readonly string[]): string[] {
  const missing = wanted.filter((line) => !read.includes(line));
  const others = read.filter((line) => !wanted.includes(line));
  return [
    ...missing.map((line) => `${who} does not read: ${line}`),
    ...others.map((line) => `${who} reads instead: ${line}`),
  ];
}

/** @returns as `valuesIn`, what readers have to find. */
async function writeAll(clients: readonly KafkaClient[], place: GroupPlace): Promise<string[]> {
  const { client } = place;
  const written: string[] = [];
  for (const codec of CODECS) {
    const topic = topicOf(codec);
    await client.admin.createTopic({ name: topic, ifNotExists: true });
    const producer = await client.producer({ topic });
    await producer.deliver({ key: 'key', value: `library-${codec}`, headers: [HEADER] });
    await producer.close();
    await askText(place, `PUT ${topic} text-${codec}`);
    written.push(`${topic}\tkey\tlibrary-${codec}\ttrace=abc`, `${topic}\t\ttext-${codec}\t`);
  }
  for (const each of clients) {
    const values = await Promise.all(each.codecs.map((codec) => writeBy(each, codec, place)));
    written.push(...values);
  }
  return written;
}

async function writeBy(client: KafkaClient, codec: Codec, place: GroupPlace): Promise<string> {
  const topic = topicOf(codec);
  const value = `${client.name}-${codec}`;
  const command = client.produce(place.cluster.addresses.join(), topic, codec);
  const log = path.join(place.logDir, `${client.name}-pairs.log`);
  const producer = new ClientProcess(command, log, () => undefined);
  producer.write(`key\t${value}`);
  const code = await producer.finish();
  if (code !== 0) throw new Error(`${client.name} cannot write with ${codec}: see ${log}`);
  return `${topic}\tkey\t${value}\ttrace=abc`;
}

async function readByLibrary(client: Client): Promise<string[]> {
  const lines: string[] = [];
  for (const topic of CODECS.map(topicOf)) {
    const consumer = await client.consumer({ topic, from: 'earliest', until: 'latest' });
    for await (const { partition, offset, key, value, headers, timestampMs } of consumer) {
      const trace = headers.map((each) => `${each.key}=${each.value?.toString() ?? ''}`).join();
      const content = [key?.toString() ?? '', value?.toString(), trace, timestampMs];
      lines.push([topic, partition, offset, ...content].join('\t'));
    }
  }
  return lines;
}

async function readBy(client: KafkaClient, count: number, place: GroupPlace): Promise<string[]> {
  const topics = client.codecs.map(topicOf);
  const command = client.consume(place.cluster.addresses.join(), `${client.name}-pairs`, topics);
  const read: string[] = [];
  const log = path.join(place.logDir, `${client.name}-pairs.log`);
  const consumer = new ClientProcess(command, log, (line) => read.push(line));
  const isDone = (): boolean => read.length >= count || consumer.hasEnded;
  await waitFor('a client reads', READ_MS_MAX, isDone).catch(() => undefined);
  await consumer.stop();
  return read;
}

async function readByText(place: GroupPlace, count: number): Promise<string[]> {
  const values: string[] = [];
  for (const topic of CODECS.map(topicOf)) {
    for (let reply = ''; reply !== 'EMPTY' && values.length <= count;) {
      reply = await askText(place, `GET ${topic}`);
      if (reply.startsWith('OK ')) values.push(reply.slice('OK '.length));
    }
  }
  return values;
}

/** One command of the text protocol. @returns the reply. */
async function askText({ cluster }: GroupPlace, command: string): Promise<string> {
  const socket = net.connect(cluster.nodes[0]?.ports.client ?? 0, '127.0.0.1');
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(command.length);
  socket.write(Buffer.concat([length, Buffer.from(command)]));
  let read = Buffer.alloc(0);
  for await (const chunk of socket) {
    read = Buffer.concat([read, chunk as Buffer]);
    if (read.length >= LENGTH_BYTES && read.length >= LENGTH_BYTES + read.readUInt32LE()) break;
  }
  const reply = read.toString('utf8', LENGTH_BYTES);
  if (reply.startsWith('ERR')) throw new Error(`${command}: ${reply}`);
  return reply;
}
