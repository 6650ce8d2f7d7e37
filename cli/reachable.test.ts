import { once } from 'node:events';
import net from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { FakeCluster } from '../client/testing/fakeCluster.ts';
import { firstContactMsFor, firstReachable } from './reachable.ts';

async function listen(): Promise<{ readonly server: net.Server; readonly address: string }> {
  const server = net.createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test('firstReachable() skips nodes that are down', async () => {
  const one = await listen();
  const two = await listen();
  const addresses = [one.address, two.address];
  expect(await firstReachable(addresses)).toBe(one.address);
  one.server.close();
  await once(one.server, 'close');
  expect(await firstReachable(addresses)).toBe(two.address);
  two.server.close();
  await once(two.server, 'close');
  expect(await firstReachable(addresses)).toBeUndefined();
});

test.each([
  [1, 2],
  [2, 5],
])('a command gets past %d silent nodes of %d', async (silentCount, length) => {
  const cluster = new FakeCluster(length);
  let leftCount = silentCount;
  cluster.onRequest = () => ((leftCount -= 1) >= 0 ? 'Silence' : undefined);
  const addresses = Array.from({ length }, (_, at) => cluster.node(at).address);
  const { admin } = cluster.client({ addresses, firstContactMs: firstContactMsFor(addresses) });
  await cluster.until(admin.createTopic({ name: 't' }));
  expect([cluster.count('Handshake'), cluster.count('CreateTopic')]).toEqual([silentCount + 1, 1]);
});
