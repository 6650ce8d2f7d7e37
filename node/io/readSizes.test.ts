import { expect, test } from '@jest/globals';
import { randomBytes } from 'node:crypto';
import net from 'node:net';
import { KIB } from '../../base/units.ts';
import { TcpNetwork } from './tcpNetwork.ts';

test('an accepted connection reads no more at a time than its owner wants', async () => {
  const network = new TcpNetwork();
  const chunks: Uint8Array[] = [];
  const closed = Promise.withResolvers<Error | null>();
  const { port } = await network.listen('127.0.0.1', 0, () => ({
    onData: (chunk) => void chunks.push(chunk.slice()),
    readBytesMax: () => KIB,
    onDrain: () => undefined,
    onClose: closed.resolve,
  }));
  const sent = randomBytes(100 * KIB);
  net.connect(port, '127.0.0.1').resume().end(sent);
  await closed.promise;
  await network.close(0);
  expect(Buffer.concat(chunks).equals(sent)).toBe(true);
  expect(Math.max(...chunks.slice(1).map(({ length }) => length))).toBe(KIB);
});
