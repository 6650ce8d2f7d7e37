import { expect, test } from '@jest/globals';
import { once } from 'node:events';
import net from 'node:net';
import process from 'node:process';
import { setImmediate } from 'node:timers/promises';
import tls from 'node:tls';
import { makeCertificate } from '../../../base/testing/certificates.ts';
import { MIB } from '../../../base/units.ts';
import { sendProgressOf } from './sendProgress.ts';
import { transportCounters } from './socketShortcuts.ts';

async function connected(isEncrypted: boolean) {
  const { certificate: cert, key } = makeCertificate({ name: 'node' });
  const server = isEncrypted ? tls.createServer({ cert, key }) : net.createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as net.AddressInfo).port };
  const client = isEncrypted
    ? tls.connect({ ...address, ca: cert, servername: 'node' })
    : net.connect(address);
  const [socket] = (await once(server, isEncrypted ? 'secureConnection' : 'connection')) as [
    net.Socket,
  ];
  server.close();
  return { client, socket };
}

test.each([false, true])('sees progress within one write (TLS: %s)', async (isEncrypted) => {
  const { client, socket } = await connected(isEncrypted);
  try {
    socket.write(new Uint8Array(64 * MIB));
    await once(client, 'readable');
    const before = sendProgressOf(socket);
    const isQueueKnown = before < transportCounters(socket).writtenBytes;
    expect(isQueueKnown).toBe(process.platform === 'linux');
    while (sendProgressOf(socket) <= before) {
      client.read();
      await setImmediate();
    }
    expect(socket.writableLength).toBe(64 * MIB);
  } finally {
    socket.destroy();
    client.destroy();
  }
});
