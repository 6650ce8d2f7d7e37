import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import tls from 'node:tls';
import { SILENT } from '../../../base/system/log.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { ByteStream, StreamHandlers } from '../../../base/system/network.ts';
import { makeCertificate, writeCertificate } from '../../../base/testing/certificates.ts';
import type { TestCertificate } from '../../../base/testing/certificates.ts';
import { RealClock } from '../process/realClock.ts';
import type { TcpNetwork } from '../net/tcpNetwork.ts';
import type { ManagedStream } from '../net/tcpStream.ts';
import { PLACES, networkOn } from '../net/threads/testing/networks.ts';
import { Certificates } from './certificates.ts';
import { clientRule, peerRule } from './shownCertificate.ts';
import { TlsGate } from './tlsGate.ts';
import type { TlsGateOptions } from './tlsGate.ts';
import { WriteSlices } from './writeSlices.ts';

const authority = makeCertificate({ name: 'authority' });
const hosts = ['127.0.0.1'];
const node = makeCertificate({ name: 'node', issuer: authority, hosts });
const alice = makeCertificate({ name: 'alice', issuer: authority });
const stranger = makeCertificate({ name: 'stranger' });
const former = makeCertificate({ name: 'alice', issuer: authority, validDays: -1 });
const HELLO = 'hello';
const ECHO_BYTES = 5_000_000;

let network: TcpNetwork;
const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

interface Served {
  readonly port: number;
  readonly gate: TlsGate;
  readonly streams: ByteStream[];
  readonly close: () => Promise<void>;
  /** Replaces the files. */
  readonly renew: (certificate: TestCertificate) => Promise<void>;
}

/** Echoes on a port with a gate; a refused stream gets the reason. */
async function serve(options: Partial<TlsGateOptions> = {}, shown = node): Promise<Served> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-gate-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true }));
  const files = writeCertificate(directory, shown, authority);
  const clock = new RealClock();
  const certificates = await Certificates.open({ files, isForPeers: false, clock, logger: SILENT });
  const gate = new TlsGate({
    certificates,
    plainRefusal: null,
    rule: null,
    logger: SILENT,
    slices: new WriteSlices(),
    ...options,
  });
  const streams: ByteStream[] = [];
  const accept = (stream: ByteStream): StreamHandlers => {
    streams.push(stream);
    return {
      onData: (chunk) => {
        if (!stream.refusal) stream.write(chunk.slice());
        else stream.write(Buffer.from(stream.refusal.message));
        if (stream.refusal) stream.end();
      },
      onDrain: () => undefined,
      onClose: () => undefined,
    };
  };
  const listener = await network.listenForBulk('127.0.0.1', 0, accept, gate);
  const close = (): Promise<void> => listener.close();
  cleanups.push(close);
  const renew = async (renewed: TestCertificate): Promise<void> => {
    writeCertificate(directory, renewed, authority);
    await certificates.check();
  };
  return { port: listener.port, gate, streams, renew, close };
}

function connectTls(port: number, shown?: TestCertificate): tls.TLSSocket {
  const { certificate: cert, key } = shown ?? {};
  const own = cert === undefined || key === undefined ? {} : { cert, key };
  const socket = tls.connect({ port, host: '127.0.0.1', ca: authority.certificate, ...own });
  cleanups.push(() => void socket.destroy());
  return socket;
}

function connectPlain(port: number): net.Socket {
  const socket = net.connect(port, '127.0.0.1');
  cleanups.push(() => void socket.destroy());
  return socket.on('error', () => undefined);
}

async function read(socket: net.Socket, bytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= bytes) break;
  }
  return Buffer.concat(chunks);
}

async function ask(socket: net.Socket): Promise<string> {
  socket.write(HELLO);
  return (await read(socket, HELLO.length)).toString();
}

describe.each(PLACES)('TlsGate, with handshakes on %s,', (place) => {
  beforeAll(() => void (network = networkOn(place)));
  afterAll(() => network.close(0));

  test.each(['with TLS', 'without TLS'])('passes every byte %s', async (kind) => {
    const { port, gate, streams } = await serve();
    const socket = kind === 'with TLS' ? connectTls(port) : connectPlain(port);
    const sent = Buffer.alloc(ECHO_BYTES);
    for (let i = 0; i < sent.length; i += 1) sent[i] = (i * 7) % 251;
    socket.write(sent);
    expect((await read(socket, sent.length)).equals(sent)).toBe(true);
    const security = kind === 'with TLS' ? { certificateName: null } : null;
    expect(streams).toEqual([expect.objectContaining({ security, refusal: null })]);
    expect(gate.plainCount).toBe(kind === 'with TLS' ? 0 : 1);
  });

  test.each([connectTls, connectPlain])(
    'a reset is not reported as an orderly close: %p',
    async (connect) => {
      const { port, streams } = await serve();
      const socket = connect(port);
      socket.write(HELLO);
      await once(socket, 'data');
      streams[0]!.reset!();
      await expect(once(socket, 'end')).rejects.toMatchObject({ code: 'ECONNRESET' });
    },
  );

  test('a gate that closes resets the connections that have not passed', async () => {
    const { port, close } = await serve();
    const waiting = connectPlain(port).resume();
    await ask(connectPlain(port)); // accepted after the first
    await close();
    await expect(once(waiting, 'end')).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  test.each([connectTls, connectPlain])('a reset cuts an unsent end short: %p', async (connect) => {
    const { port, streams } = await serve();
    const socket = connect(port);
    socket.write(HELLO);
    await once(socket, 'readable');
    streams[0]!.write(new Uint8Array(4 * ECHO_BYTES));
    streams[0]!.end();
    streams[0]!.reset!();
    await new Promise<void>((resolve) => (streams[0] as ManagedStream).onceClosed(resolve));
    // Node.js may report a reset behind unread bytes only to a writer.
    socket.write(HELLO);
    expect(await once(socket, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
  });

  test('admits many connections in turns under memory pressure', async () => {
    const { port } = await serve({ isMemoryShort: () => true });
    const replies = await Promise.all(Array.from({ length: 140 }, () => ask(connectTls(port))));
    expect(new Set(replies)).toEqual(new Set([HELLO]));
  });

  test('recognises a handshake that arrives byte by byte', async () => {
    const { port } = await serve();
    const proxy = net.createServer((from) => {
      const to = connectPlain(port).setNoDelay(true);
      to.pipe(from).on('error', () => undefined);
      from.on('data', (chunk: Buffer) => {
        for (const byte of chunk) to.write(Buffer.of(byte));
      });
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    cleanups.push(() => void proxy.close());
    expect(await ask(connectTls((proxy.address() as net.AddressInfo).port))).toBe(HELLO);
  });

  test('lets its owner tell a plaintext client why it is rejected', async () => {
    const { port, gate } = await serve({ plainRefusal: 'TLS only' });
    const socket = connectPlain(port);
    socket.write(HELLO);
    expect((await read(socket, 100)).toString()).toBe('TLS only');
    expect([gate.plainCount, gate.plainTotal]).toEqual([0, 0]);
    expect(await ask(connectTls(port))).toBe(HELLO);
  });

  const notTrusted = /^Connection refused: .* was rejected: .* not signed by a trusted CA/;
  const hasExpired = /^Connection refused: .* was rejected: .* has expired/;
  const notOfNode = /^Connection refused: .* it is not that of a node/;
  const cases = [
    { of: 'clients, optional', rule: clientRule(false), shown: undefined, name: null },
    { of: 'clients, optional', rule: clientRule(false), shown: alice, name: 'alice' },
    { of: 'clients, optional', rule: clientRule(false), shown: stranger, refusal: notTrusted },
    { of: 'clients, optional', rule: clientRule(false), shown: former, refusal: hasExpired },
    {
      of: 'clients, required',
      rule: clientRule(true),
      refusal: /requires a client certificate \(mTLS\)$/,
    },
    { of: 'clients, required', rule: clientRule(true), shown: alice, name: 'alice' },
    { of: 'nodes', rule: peerRule(() => []), refusal: /each other with certificates \(mTLS\)$/ },
    { of: 'nodes', rule: peerRule(() => []), shown: node, name: 'node' },
    { of: 'nodes', rule: peerRule(() => []), shown: alice, name: 'alice', refusal: notOfNode },
  ];
  test.each(cases)('accepts or rejects certificates of $of', async (each) => {
    const { rule, shown, name = null, refusal } = each;
    const reasons: unknown[] = [];
    const logger: Logger = {
      log: (_level, _text, fields) => void reasons.push(fields?.['reason']),
    };
    const { port, gate, streams } = await serve({ rule, logger });
    const answer = await ask(connectTls(port, shown));
    if (refusal === undefined) expect(answer).toBe(HELLO);
    else expect(streams[0]?.refusal?.message).toMatch(refusal);
    expect(streams[0]?.security).toEqual({ certificateName: name });
    expect(gate.failureCount).toBe(refusal === undefined ? 0 : 1);
    expect(reasons).toEqual(refusal === undefined ? [] : [expect.stringMatching(refusal)]);
  });

  test('offers only AEAD ciphers with TLS 1.2', async () => {
    const { port } = await serve();
    const offering = (ciphers: string): tls.TLSSocket => {
      const to = { port, host: '127.0.0.1', ca: authority.certificate };
      const socket = tls.connect({ ...to, maxVersion: 'TLSv1.2', ciphers });
      cleanups.push(() => void socket.destroy());
      return socket;
    };
    const others = offering('ALL:!AESGCM:!CHACHA20');
    await expect(once(others, 'secureConnect')).rejects.toThrow('handshake failure');
    for (const cipher of ['AES128-GCM-SHA256', 'AES256-GCM-SHA384', 'CHACHA20-POLY1305']) {
      expect(await ask(offering(`ECDHE-ECDSA-${cipher}`))).toBe(HELLO);
    }
  });

  test('closes handshakes that time out, and the oldest if there are too many', async () => {
    const { port, gate } = await serve({ passMsMax: 500, waitingCountMax: 2 });
    const clientHello = Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc]);
    const endings = [null, clientHello, clientHello].map(async (first) => {
      const socket = connectPlain(port);
      await once(socket, 'connect');
      const startMs = performance.now();
      if (first !== null) socket.write(first);
      // A socket that is closed with unread bytes is reset.
      await new Promise((resolve) => socket.resume().on('close', resolve));
      return performance.now() - startMs;
    });
    expect(await ask(connectTls(port))).toBe(HELLO); // others do not wait for them
    const times = await Promise.all(endings);
    expect(Math.min(...times)).toBeLessThan(400); // for the third, and the one above
    expect(Math.max(...times)).toBeGreaterThan(400);
    expect(gate.plainCount).toBe(0);
  });

  test('admits all of many clients that begin their handshakes at once', async () => {
    const { port } = await serve();
    const sockets = Array.from({ length: 20 }, () => connectPlain(port));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    await ask(connectTls(port)); // all earlier ones are accepted
    const replies = sockets.map((socket) =>
      ask(tls.connect({ socket, host: '127.0.0.1', ca: authority.certificate })),
    );
    expect(await Promise.all(replies)).toEqual(sockets.map(() => HELLO));
  });

  test('lets a silent connection begin its handshake late, but not stall in it', async () => {
    const { port } = await serve({ silentMsMax: 60_000, passMsMax: 500 });
    const late = connectPlain(port);
    const stalled = connectPlain(port);
    await once(late, 'connect');
    stalled.write(Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc]));
    await once(stalled.resume(), 'error');
    const socket = tls.connect({ socket: late, host: '127.0.0.1', ca: authority.certificate });
    expect(await ask(socket)).toBe(HELLO);
  });

  test('continues with a new certificate when the old one has expired', async () => {
    const old = makeCertificate({ name: 'node', issuer: authority, hosts, validDays: -1 });
    const { port, renew } = await serve({}, old);
    const [error] = (await once(connectTls(port), 'error')) as [NodeJS.ErrnoException];
    expect(error.code).toBe('CERT_HAS_EXPIRED');
    const trusting = tls.connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
    cleanups.push(() => void trusting.destroy());
    await once(trusting, 'secureConnect');
    await renew(node);
    expect(await ask(connectTls(port))).toBe(HELLO);
    expect(await ask(trusting)).toBe(HELLO); // what was open before stays so
  });

  test('logs the peer that aborted a handshake', async () => {
    const lines: unknown[] = [];
    const logger = { ...SILENT, log: (...line: unknown[]) => void lines.push(line) };
    const { port } = await serve({ logger });
    await once(tls.connect({ port, host: '127.0.0.1' }), 'error'); // it does not know the authority
    const peer = expect.stringContaining('127.0.0.1') as unknown;
    for (let i = 0; i < 100 && lines.length === 0; i += 1) await setTimeout(10);
    expect(lines).toEqual([['info', expect.any(String), expect.objectContaining({ peer })]]);
  });

  test('survives rubbish instead of a handshake, and counts it', async () => {
    const { port, gate } = await serve();
    const socket = connectPlain(port);
    socket.write(Buffer.concat([Buffer.from([0x16, 3, 1, 0, 9, 1]), Buffer.alloc(100, 0xff)]));
    await once(socket.resume(), 'close');
    expect(await ask(connectTls(port))).toBe(HELLO);
    expect(gate.failureCount).toBe(1);
  });
});
