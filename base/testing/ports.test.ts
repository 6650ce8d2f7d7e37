import { expect, test } from '@jest/globals';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { freeBasePort, freePorts } from './ports.ts';

const blockOf = (base: number): number => (base - 12_000) / 32;

/** Chooses this block first, and others afterwards. */
function beginningWith(block: number): () => number {
  const wanted = [block];
  return () => wanted.pop() ?? randomInt(625);
}

test('a block is not given out again, although nobody uses its ports yet', async () => {
  const base = await freeBasePort();
  expect(await freeBasePort(beginningWith(blockOf(base)))).not.toBe(base);
});

test('gives up when each block that it tries is held', async () => {
  const base = await freeBasePort();
  await expect(freeBasePort(() => blockOf(base))).rejects.toThrow('found no block');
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
