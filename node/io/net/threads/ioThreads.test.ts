import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { BufferPool, SharedBytes } from '../../../../base/binary/bufferPool.ts';
import { SharedRegion } from '../../../../base/binary/sharedRegion.ts';
import { SILENT } from '../../../../base/system/log.ts';
import { NO_OWNER } from '../../../../base/system/network.ts';
import type { ByteStream, StreamHandlers } from '../../../../base/system/network.ts';
import { makeCertificate, writeCertificate } from '../../../../base/testing/certificates.ts';
import { MIB } from '../../../../base/units.ts';
import { FrameDecoder } from '../../../../protocol/frame.ts';
import { RealClock } from '../../process/realClock.ts';
import { Certificates } from '../../tls/certificates.ts';
import { peerRule } from '../../tls/shownCertificate.ts';
import { TlsGate } from '../../tls/tlsGate.ts';
import { TcpNetwork } from '../tcpNetwork.ts';
import { IoThreads } from './ioThreads.ts';
import { networkOn } from './testing/networks.ts';
import { ThreadStream } from './threadStream.ts';

const HOST = '127.0.0.1';
/** A busy machine may misjudge a connection, which then works all the same. */
const ATTEMPTS_MAX = 20;
const authority = makeCertificate({ name: 'authority' });
const node = makeCertificate({ name: 'node', issuer: authority, hosts: [HOST] });

let network: TcpNetwork;
let certificates: Certificates;

beforeAll(async () => {
  network = networkOn('an I/O thread');
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-threads-'));
  const files = writeCertificate(directory.path, node, authority);
  const clock = new RealClock();
  certificates = await Certificates.open({ files, isForPeers: true, clock, logger: SILENT });
});

afterAll(() => network.close(0));

/** Opens a port of peers that echoes, and returns its streams as they come. */
async function serve(isSecure: boolean): Promise<{ address: string; streams: ByteStream[] }> {
  const streams: ByteStream[] = [];
  const options = { certificates, plainRefusal: null, rule: peerRule(() => []), logger: SILENT };
  const accept = (stream: ByteStream): StreamHandlers => {
    streams.push(stream);
    return { ...NO_OWNER, onData: (chunk) => stream.write(chunk.slice()) };
  };
  const { port } = await network.listen(HOST, 0, accept, isSecure ? new TlsGate(options) : null);
  return { address: `${HOST}:${port}`, streams };
}

/** Sends a word, and returns the stream once that has come back. */
function greet(address: string, isBulk: boolean, isSecure: boolean): Promise<ByteStream> {
  return new Promise((resolve, reject) => {
    const handlers = {
      ...NO_OWNER,
      bulkSilenceMs: isBulk ? 250 : undefined,
      onOpen: () => stream.write(Buffer.from('hello')),
      onData: () => resolve(stream),
      onClose: (error: Error | null) => reject(error ?? new Error('closed')),
    };
    const stream = network.connect(address, handlers, isSecure ? certificates : null);
  });
}

describe.each([true, false])('between nodes (TLS: %s)', (isSecure) => {
  test.each([true, false])('both ends are in threads only for bulk data (%s)', async (isBulk) => {
    const { address, streams } = await serve(isSecure);
    const isAsWanted = (stream: unknown): boolean => stream instanceof ThreadStream === isBulk;
    do expect(isAsWanted(await greet(address, isBulk, isSecure))).toBe(true);
    while (!isAsWanted(streams.at(-1)) && streams.length < ATTEMPTS_MAX);
    expect(isAsWanted(streams.at(-1))).toBe(true);
    const security = isSecure ? { certificateName: 'node' } : null;
    expect(streams.at(-1)).toMatchObject({ security, refusal: null });
  });
});

test('a thread reports a refused connection and a failed handshake with their codes', async () => {
  const listener = await network.listen(HOST, 0, () => NO_OWNER);
  await listener.close();
  await expect(greet(`${HOST}:${listener.port}`, true, true)).rejects.toMatchObject({
    code: 'CONNECTION_FAILED',
    details: { errno: 'ECONNREFUSED' },
  });
  const { address } = await serve(true);
  await expect(greet(address.replace(HOST, 'localhost'), true, true)).rejects.toMatchObject({
    code: 'TLS_FAILED',
  });
});

test('a stream in a thread shows the progress of a slow reader, and of a sender', async () => {
  const { promise, resolve } = Promise.withResolvers<ByteStream>();
  const { port } = await network.listenForBulk(HOST, 0, (stream) => {
    resolve(stream);
    return NO_OWNER;
  });
  const client = net.connect(port, HOST).on('error', () => undefined);
  const stream = await promise;
  client.write('hello');
  stream.write(new Uint8Array(32 * MIB));
  while (stream.receiveProgress?.() !== 5 || stream.sendProgress?.() === 0) await sleep(5);
  expect(stream.pendingBytes).toBeGreaterThan(0);
  client.resume();
  while (stream.pendingBytes > 0) await sleep(5);
  client.destroy();
});

test.each(['listen', 'listenForBulk'] as const)(
  'a large frame arrives in a shared buffer, and leaves from one (%s)',
  async (listen) => {
    const region = new SharedRegion(8 * MIB);
    const pool = new BufferPool({ maxFreeBytes: 0, spoils: true, region });
    const threads = new IoThreads({ count: 1, region, onFailed: jest.fn() });
    const own = new TcpNetwork({ threads });
    const { port } = await own[listen](HOST, 0, (stream) => {
      const onFrame = (frame: Uint8Array): void => {
        const copy = new SharedBytes(pool, frame);
        stream.write(Uint8Array.of(Number(region.has(frame)), Number(region.has(copy.bytes))));
        stream.write(copy.bytes, () => copy.release());
      };
      const decoder = new FrameDecoder({ maxFrameBytes: MIB, what: 'frame', pool, onFrame });
      const onData = (chunk: Uint8Array): void => void decoder.push(chunk);
      return { ...NO_OWNER, onData, receiveBuffer: () => decoder.receiveBuffer };
    });
    const content = randomBytes(MIB);
    const frame = Buffer.concat([Uint8Array.of(0, 0, 16, 0), content]);
    const echoed = await buffer(net.connect(port, HOST).end(frame));
    expect(echoed.equals(Buffer.concat([Uint8Array.of(1, 1), content]))).toBe(true);
    await own.close(0);
  },
);

test('a thread that dies is reported, and its streams close', async () => {
  const posted = jest.spyOn(Worker.prototype, 'postMessage');
  const onFailed = jest.fn();
  const threads = new IoThreads({ count: 1, region: new SharedRegion(MIB), onFailed });
  const dying = new TcpNetwork({ threads });
  const closed = Promise.withResolvers<Error | null>();
  const { port } = await dying.listenForBulk(HOST, 0, (stream) => {
    stream.write(Buffer.from('hello'));
    return { ...NO_OWNER, onClose: closed.resolve };
  });
  const client = net.connect(port, HOST).on('error', () => undefined);
  await once(client, 'data');
  await (posted.mock.contexts.at(-1) as Worker).terminate();
  posted.mockRestore();
  expect((await closed.promise)?.message).toBe('An I/O thread has failed: it has exited');
  expect(onFailed).toHaveBeenCalledTimes(1);
  await dying.close(0);
  client.destroy();
});

test('a socket that cannot move for lack of a file descriptor is closed', () => {
  const program = `
    import fs from 'node:fs';
    import net from 'node:net';
    import { moveOrClose } from ${JSON.stringify(path.join(__dirname, '../socketShortcuts.ts'))};
    const server = net.createServer({ pauseOnConnect: true }, (socket) => {
      try { for (;;) fs.openSync('/dev/null'); } catch {}
      moveOrClose(socket, () => new MessageChannel().port1.postMessage(socket, [socket]));
    });
    server.listen(0, '${HOST}', () =>
      net.connect(server.address().port, '${HOST}').resume().on('close', () => process.exit(7)));`;
  const command = ['ulimit -n 100; exec "$0" --input-type=module -e "$1"', process.execPath];
  expect(spawnSync('sh', ['-c', ...command, program], { timeout: 60_000 }).status).toBe(7);
});
