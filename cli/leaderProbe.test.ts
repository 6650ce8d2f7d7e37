import { afterEach, expect, test } from '@jest/globals';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { probeLeader } from './leaderProbe.ts';

const servers: net.Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function listen(server: net.Server): Promise<string> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

async function closedPort(): Promise<string> {
  const server = net.createServer();
  const address = await listen(server);
  await once(server.close(), 'close');
  return address;
}

async function probe(httpAddress: string, peerAddress = httpAddress): Promise<string> {
  return (await probeLeader({ nodeId: 2, httpAddress, peerAddress }, 'ours')).type;
}

const status = (clusterId: string, isFresh: boolean): string =>
  JSON.stringify({ clusterId, leader: { isFresh } });
const refusal = (code: string, reason: string | null): string =>
  JSON.stringify({ code, reason, message: 'no' });

test.each([
  ['HasLeader', 200, status('ours', true)],
  ['Leaderless', 200, status('ours', false)],
  ['Leaderless', 200, status('another', true)],
  ['Leaderless', 503, refusal('METADATA_UNAVAILABLE', 'NoLeader')],
  ['Unknown', 403, refusal('NOT_AUTHORIZED', null)],
  ['Unknown', 502, 'Bad Gateway'],
  ['Unknown', 200, '{}'],
  ['Unknown', 200, 'null'],
])('a node is %s if it responds with %d %s', async (type, code, body) => {
  const server = http.createServer((_, response) => response.writeHead(code).end(body));
  expect(await probe(await listen(server))).toBe(type);
});

test('a port that hangs up, as one with TLS does, is not mistaken for a lost node', async () => {
  expect(await probe(await listen(net.createServer((socket) => socket.destroy())))).toBe('Unknown');
});

test('a node is down only if its peer port is closed too', async () => {
  const peer = await listen(net.createServer((socket) => socket.destroy()));
  const closed = await closedPort();
  expect([await probe(closed, peer), await probe(closed)]).toEqual(['Unknown', 'Down']);
});
