import { expect, test } from '@jest/globals';
import { once } from 'node:events';
import net from 'node:net';
import { freeBasePort, freePorts } from './ports.ts';

test('a block is not allocated twice, even while its ports are unused', async () => {
  const base = await freeBasePort();
  await expect(freeBasePort(() => base)).rejects.toThrow('found no block');
});

test('a block is not given out if a server listens on one of its ports', async () => {
  const base = await freeBasePort();
  const server = net.createServer().listen(base + 2, '127.0.0.1');
  await once(server, 'listening');
  let tries = 0;
  const choose = (): number => (tries++ === 0 ? base + 1 : base);
  await expect(freeBasePort(choose).finally(() => server.close())).rejects.toThrow('no block');
});

test('a server can listen on each port, also of several blocks', async () => {
  const ports = await freePorts(40);
  const servers = ports.map((port) => net.createServer().listen(port, '127.0.0.1'));
  try {
    await Promise.all(servers.map((server) => once(server, 'listening')));
    expect(new Set(ports).size).toBe(40);
  } finally {
    for (const server of servers) server.close();
  }
});
