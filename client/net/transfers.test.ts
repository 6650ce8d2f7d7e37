/** Which bytes give a request more time, and which do not. */
import { expect, test } from '@jest/globals';
import type { Offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { encodeResponse } from '../../protocol/client/frames.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';
import type { ClientWorld } from '../world.ts';
import { ConnectionPool } from './pool.ts';

const TIMEOUT_MS = 2000;
const RESPONSE = { logStartOffset: 0 as Offset, batches: [] };

/** A node that ignores Produce. The test responds in its place, and moves the uploads. */
async function slowLink() {
  const cluster = new FakeCluster(1);
  const link = { isBusy: false, sentBytes: 0 };
  const receivers: ((chunk: Uint8Array) => void)[] = [];
  let lastId = 1; // the handshake
  const world: ClientWorld = {
    ...cluster.world,
    network: {
      connect: (address, handlers) => {
        receivers.push((chunk) => handlers.onData(chunk));
        return Object.defineProperties(cluster.world.network.connect(address, handlers), {
          pendingBytes: { get: () => Number(link.sentBytes > 0) },
          sendProgress: { value: () => link.sentBytes },
        });
      },
    },
  };
  const addresses = [cluster.node(0).address];
  const options = { addresses, clientName: '', connectTimeoutMs: 3000, firstContactMs: 3000 };
  const pool = new ConnectionPool(world, options);
  const connection = pool.any();
  await cluster.run(100);
  const ids: number[] = [];
  cluster.onRequest = ({ call: { name } }) => {
    if (name === 'Handshake') return undefined;
    lastId += 1;
    if (name === 'Produce') ids.push(lastId);
    return name === 'Produce' || link.isBusy ? 'Silence' : undefined;
  };
  const send = (timeoutMs = TIMEOUT_MS, sizeBytes = 1): Promise<unknown> => {
    const batches = new Uint8Array(sizeBytes);
    const request = { topic: 't', partition: 0, acks: 'quorum', timeoutMs, batches } as const;
    return connection.request(APIS.Produce, request, timeoutMs).catch(String);
  };
  /** Sends the header of a response, `forMs` of empty chunks in place of a body, and its end. */
  const respond = async (index: number, forMs: number, isCompleted = true): Promise<void> => {
    link.isBusy = true;
    await cluster.run(50);
    const bytes = Buffer.concat(encodeResponse(APIS.Produce, ids[index] ?? 0, RESPONSE));
    receivers[0]?.(bytes.subarray(0, -1));
    for (let ms = 0; ms < forMs; ms += 500) {
      await cluster.run(500);
      receivers[0]?.(new Uint8Array(0));
    }
    if (isCompleted) receivers[0]?.(bytes.subarray(-1));
  };
  const upload = async (forMs: number): Promise<void> => {
    for (let ms = 0; ms < forMs; ms += 500) {
      link.sentBytes += 1;
      await cluster.run(500);
    }
  };
  const survives = (forMs: number): Promise<boolean> =>
    cluster.run(forMs).then(() => connection.isOpen);
  return { cluster, pool, link, send, respond, upload, survives };
}

test.each([0, 1])('two slow responses arrive, beginning with number %i', async (first) => {
  const { send, respond } = await slowLink();
  const responses = Promise.all([send(), send()]);
  await respond(first, 30_000);
  await respond(1 - first, 30_000);
  expect(await responses).toEqual([RESPONSE, RESPONSE]);
});

test('a response that stops times out', async () => {
  const { send, respond, survives } = await slowLink();
  void send();
  await respond(0, 30_000, false);
  expect([await survives(1900), await survives(200)]).toEqual([true, false]);
});

test("pings and prompt responses do not extend a hung request's timeout", async () => {
  const { cluster, send, respond, survives } = await slowLink();
  void Promise.all([send(), send()]);
  await cluster.run(1800);
  await respond(0, 0);
  expect([await survives(100), await survives(100)]).toEqual([true, false]);
});

test('a stream of slow responses does not keep a hung request alive', async () => {
  const { send, respond, survives } = await slowLink();
  void send();
  for (let index = 1; index <= 5; index += 1) {
    void send();
    await respond(index, 1000);
  }
  expect(await survives(1)).toBe(false);
});

test('a strict deadline ends the call, but not the transfer ahead of it', async () => {
  const { cluster, pool, send, respond } = await slowLink();
  const response = send();
  const startMs = cluster.scheduler.nowMs;
  const failedAfterMs = pool
    .call(APIS.Metadata, { topics: [] }, { timeoutMs: 8000, isStrict: true })
    .catch(() => cluster.scheduler.nowMs - startMs);
  await respond(0, 30_000);
  expect(await failedAfterMs).toBeCloseTo(8000, -1);
  expect(await response).toEqual(RESPONSE);
});

test('an upload and a request behind it have its timeout after the last progress', async () => {
  const { link, send, upload, survives } = await slowLink();
  link.isBusy = true;
  void Promise.all([send(10_000, 100_000), send()]);
  await upload(60_000);
  expect([await survives(9000), await survives(1000)]).toEqual([true, false]);
});

test('an upload does not extend the timeout of a request that the node has read', async () => {
  const { cluster, link, send, upload, survives } = await slowLink();
  void send();
  await cluster.run(500); // a ping passes it
  link.isBusy = true;
  void send(10_000, 100_000);
  await upload(1500);
  expect(await survives(100)).toBe(false);
});
