import { expect, test } from '@jest/globals';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import tls from 'node:tls';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { MIB } from '../../base/units.ts';
import { FrameDecoder } from '../../protocol/frame.ts';
import { systemWorld } from './system.ts';

const CONTENTS = [3 * MIB, 10, 70_000, 2 * MIB, 0, 9 * MIB, 300_000].map((n) => randomBytes(n));

function sendAll(socket: net.Socket): void {
  const frames = CONTENTS.flatMap((content) => [Buffer.alloc(4), content]);
  for (const [index, { length }] of CONTENTS.entries()) frames[2 * index]?.writeUInt32LE(length);
  socket.end(Buffer.concat(frames));
}

test.each([false, true])('large frames are read into their own memory; TLS: %j', async (isTls) => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-connection-'));
  const issuer = makeCertificate({ name: 'authority' });
  const shown = makeCertificate({ name: 'node', issuer, hosts: ['127.0.0.1'] });
  const server = isTls
    ? tls.createServer({ cert: shown.certificate, key: shown.key }, sendAll)
    : net.createServer(sendAll);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { network } = systemWorld(isTls ? writeCertificate(directory, shown, issuer) : null);
  const frames: Uint8Array[] = [];
  const decoder = new FrameDecoder({
    maxFrameBytes: 16 * MIB,
    trustedBytes: 8 * MIB,
    what: 'response',
    onFrame: (frame, isOwned) => frames.push(isOwned ? frame : frame.slice()),
  });
  let inPlaceBytes = 0;
  const error = await new Promise((onClose) => {
    network.connect(`127.0.0.1:${(server.address() as net.AddressInfo).port}`, {
      onClose,
      onOpen: () => undefined,
      onDrain: () => undefined,
      receiveBuffer: () => decoder.receiveBuffer,
      onData: (chunk) => {
        if (chunk.buffer === decoder.receiveBuffer?.buffer) inPlaceBytes += chunk.length;
        decoder.push(chunk);
      },
    });
  });
  server.close();
  fs.rmSync(directory, { recursive: true });
  expect(error).toBeNull();
  expect(CONTENTS.map((content, i) => frames[i] && content.equals(frames[i]))).toEqual(
    CONTENTS.map(() => true),
  );
  expect(inPlaceBytes).toBeGreaterThan(10 * MIB);
});
