import { afterEach, describe, expect, test } from '@jest/globals';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import tls from 'node:tls';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import type { CertificateOptions } from '../../base/testing/certificates.ts';
import { connect, connectText, isWalrusError } from '../index.ts';
import type { TlsOptions } from '../index.ts';

const authority = makeCertificate({ name: 'authority' });
const stranger = makeCertificate({ name: 'stranger' });
const hosts = ['127.0.0.1'];
/** The library tries for 15 s if nothing tells it that it is of no use. */
const QUICKLY_MS = 5_000;

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

async function addressOf(server: net.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => void server.close());
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

/** Ends every connection after the handshake, if it gets so far. */
function serveTls(options: Partial<CertificateOptions> = {}): Promise<string> {
  const shown = makeCertificate({ name: 'node', issuer: authority, hosts, ...options });
  const { certificate: cert, key } = shown;
  return addressOf(tls.createServer({ cert, key }, (socket) => socket.resume().end()));
}

function serveBytes(...bytes: readonly number[]): Promise<string> {
  const server = net.createServer((socket) => {
    socket.on('error', () => undefined).once('data', () => socket.end(Buffer.from(bytes)));
  });
  return addressOf(server);
}

function filesOf(trusted = authority): TlsOptions & { readonly caFile: string } {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-client-tls-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  const own = makeCertificate({ name: 'alice', issuer: authority });
  return writeCertificate(directory, own, trusted);
}

/** What a program is told, and how soon. */
async function failure(address: string, options: TlsOptions): Promise<string> {
  const client = await connect({ addresses: [address], tls: options });
  const startMs = performance.now();
  const error: unknown = await client.admin.metadata().catch((reason: unknown) => reason);
  client.abort();
  expect(performance.now() - startMs).toBeLessThan(QUICKLY_MS);
  return isWalrusError(error) ? `${error.code} ${error.message.replace(address, 'ADDRESS')}` : '';
}

describe('a client with TLS says what is wrong at once:', () => {
  const begins = 'TLS_FAILED No secure connection with ADDRESS: ';

  test('an untrusted CA', async () => {
    const wanted = `${begins}its certificate is not signed by a trusted CA`;
    expect(await failure(await serveTls(), filesOf(stranger))).toContain(wanted);
    expect(await failure(await serveTls(), {})).toContain(wanted);
  });

  test('an expired certificate', async () => {
    const address = await serveTls({ validDays: -1 });
    const wanted = `${begins}its certificate has expired: renew it`;
    expect(await failure(address, filesOf())).toBe(wanted);
  });

  test('another host name, unless that one is expected', async () => {
    const address = await serveTls({ hosts: ['walrus-0.walrus'] });
    const wanted = `${begins}its certificate is for other names (DNS:walrus-0.walrus)`;
    expect(await failure(address, filesOf())).toContain(wanted);
    // The server ends the connection after the handshake.
    const expecting = connectText(address, {
      tls: { ...filesOf(), serverName: 'walrus-0.walrus' },
    });
    const answer = expecting.send({ type: 'METRICS' });
    await expect(answer).rejects.toMatchObject({ code: 'CONNECTION_FAILED' });
  });

  test('a certificate for clients only', async () => {
    const address = await serveTls({ purposes: ['client'] });
    const wanted = `${begins}its certificate is for another purpose (extended key usage)`;
    expect(await failure(address, filesOf())).toBe(wanted);
  });

  test('a port without TLS', async () => {
    const wanted = `${begins}it does not speak TLS on this port: turn TLS on there, or connect without`;
    const alert = [0x15, 3, 3, 0, 2, 2, 0x28]; // what the client port of a node answers
    const text = [...Buffer.from('HTTP/1.1 400 Bad Request')];
    for (const bytes of [alert, text]) {
      expect(await failure(await serveBytes(...bytes), filesOf())).toBe(wanted);
    }
  });

  test('files that cannot be used', async () => {
    const { caFile, certFile = '' } = filesOf();
    const addresses = ['127.0.0.1:1'];
    const refused = async (options: TlsOptions, why: string): Promise<void> => {
      const wanted = { code: 'INVALID_CONFIG', message: expect.stringContaining(why) };
      await expect(connect({ addresses, tls: options })).rejects.toMatchObject(wanted);
      expect(() => connectText('127.0.0.1:1', { tls: options })).toThrow(why);
    };
    await refused({ caFile: '/absent/ca.crt' }, 'from /absent/ca.crt: there is no such file');
    await refused({ caFile, certFile }, 'the file of its key must be given, too');
    await refused({ caFile: path.dirname(caFile) }, 'it is a directory');
    await refused({ cert: 'x' } as TlsOptions, 'Unknown option "cert" of tls');
    await refused({ ca: 'x' }, 'Cannot read a certificate from the option ca');
    await refused({ ca: 'x', caFile }, 'either ca or caFile');
  });
});

test('a client presents the certificate that its files hold when it connects', async () => {
  const files = filesOf();
  const names: unknown[] = [];
  const { certificate: cert, key } = makeCertificate({ name: 'n', issuer: authority, hosts });
  const options = { cert, key, ca: authority.certificate, requestCert: true };
  const server = tls.createServer(options, (socket) => {
    names.push(socket.getPeerCertificate().subject.CN);
    socket.resume().end();
  });
  const address = await addressOf(server);
  const client = await connect({ addresses: [address], tls: files, requestTimeoutMs: 300 });
  await client.admin.metadata().catch(() => undefined);
  fs.writeFileSync(files.keyFile ?? '', 'half written'); // the earlier ones stay in use
  await client.admin.metadata().catch(() => undefined);
  expect(new Set(names)).toEqual(new Set(['alice']));
  const bob = makeCertificate({ name: 'bob', issuer: authority });
  writeCertificate(path.dirname(files.caFile), bob, authority);
  await client.admin.metadata().catch(() => undefined);
  client.abort();
  expect(new Set(names)).toEqual(new Set(['alice', 'bob']));
});
