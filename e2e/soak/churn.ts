/** The short-lived clients of a soak run. Each job checks its own results, and throws otherwise. */
import assert from 'node:assert/strict';
import net from 'node:net';
import { connect, connectText } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { Wire } from '../kafka/wire.ts';

/** The topic that lasts for the whole run. */
export const LASTING_TOPIC = 'soak';
export const LASTING_PARTITIONS = 3;
const VALUE = new Uint8Array(20_000).fill(120);
const TIMEOUT_MS = 60_000;
/** The start of a TLS record, and of a frame, that never end. */
const TORN = [Uint8Array.of(0x16, 3, 1, 2, 0, 1), Uint8Array.of(200, 0, 0, 0, 80, 85, 84)];

export interface Turn {
  /** Counts the runs of this job. */
  readonly index: number;
  readonly address: string;
  readonly tls: false | { readonly caFile: string };
}

interface Job {
  readonly pauseMs: number;
  run(turn: Turn): Promise<void>;
}

export const JOBS: Readonly<Record<string, Job>> = {
  'library producers': { pauseMs: 500, run: (turn) => withClient(turn, produce) },
  'Kafka producers and groups': { pauseMs: 500, run: useKafka },
  'text connections': { pauseMs: 500, run: put },
  'torn connections': { pauseMs: 500, run: tear },
  'topics and groups': { pauseMs: 2000, run: (turn) => withClient(turn, useTopic) },
};

async function withClient(
  turn: Turn,
  use: (client: Client, turn: Turn) => Promise<void>,
): Promise<void> {
  const client = await connect({
    addresses: [turn.address],
    tls: turn.tls,
    requestTimeoutMs: TIMEOUT_MS,
  });
  try {
    await use(client, turn);
  } finally {
    client.abort();
  }
}

async function produce(client: Client, { index }: Turn): Promise<void> {
  const producer = await client.producer({ topic: LASTING_TOPIC });
  await producer.deliver({ key: `${index}`, value: VALUE });
}

/** Creates a topic, writes it, reads it in a group, and deletes it. */
async function useTopic(client: Client, { index }: Turn): Promise<void> {
  const topic = `short-${index}`;
  await client.admin.createTopic({ name: topic, partitions: 2, ifNotExists: true });
  const producer = await client.producer({ topic });
  await producer.deliver({ value: topic });
  for await (const { value } of await client.subscribe({ group: topic, topics: [topic] })) {
    assert.equal(String(value), topic);
    break;
  }
  await client.admin.deleteTopic(topic);
}

/** Writes with or without a new producer id, and commits for a group that is never used again. */
async function useKafka({ index, address }: Turn): Promise<void> {
  using wire = new Wire();
  const identity = await wire.send(address, 'InitProducerId', 1, { transactionalId: null });
  const builder = new RecordBatchBuilder({ maxBytes: 2 * VALUE.length });
  builder.appendValue(VALUE, Date.now());
  const records = builder.finish(index % 2 === 0 ? { ...identity, baseSequence: 0 } : undefined);
  const topicData = [{ name: LASTING_TOPIC, partitionData: [{ index: 0, records }] }];
  const produced = await wire.send(address, 'Produce', 9, {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData,
  });
  assert.equal(produced.responses[0]?.partitionResponses[0]?.errorCode, 0);
  const groupId = `once ${index}`;
  const { host, port, errorCode } = await wire.send(address, 'FindCoordinator', 2, {
    key: groupId,
  });
  assert.equal(errorCode, 0);
  const topics = [
    { name: LASTING_TOPIC, partitions: [{ partitionIndex: 0, committedOffset: index }] },
  ];
  const committed = await wire.send(`${host}:${port}`, 'OffsetCommit', 7, { groupId, topics });
  assert.equal(committed.topics[0]?.partitions[0]?.errorCode, 0);
}

async function put({ address, tls }: Turn): Promise<void> {
  const client = connectText(address, { tls, timeoutMs: TIMEOUT_MS });
  try {
    const reply = await client.send({ type: 'PUT', topic: LASTING_TOPIC, payload: VALUE });
    assert.equal(reply.type, 'OK');
  } finally {
    client.close();
  }
}

function tear({ address, index }: Turn): Promise<void> {
  const [host = '', port] = address.split(':');
  return new Promise((resolve, reject) => {
    const socket = net.connect({ host, port: Number(port) }, () => {
      socket.write(TORN[index % TORN.length] ?? '', () => socket.resetAndDestroy());
    });
    socket.on('error', reject).on('close', () => resolve());
  });
}
