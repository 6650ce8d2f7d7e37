import { expect, test } from '@jest/globals';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { makeCertificate, writeCertificate } from '../base/testing/certificates.ts';
import { freePorts } from '../base/testing/ports.ts';
import { resolveConfig } from '../node/config/config.ts';
import { runNode } from '../node/main.ts';
import { askAdmin } from './adminPort.ts';
import { sendAdmin } from './adminRequest.ts';
import { setPresentTls } from './parsing/tlsFlags.ts';
import { setPresentEnvironment } from './parsing/userFlags.ts';

test("with TLS flags, a local port without TLS gets the request and the command's token", async () => {
  const server = http.createServer(({ headers }, response) =>
    response.end(JSON.stringify(headers)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  setPresentTls({});
  setPresentEnvironment({ WALRUS_ADMIN_TOKEN: 'secret' });
  const request = { address, method: 'GET', path: '/', timeoutMs: 30_000 } as const;
  const { body } = await sendAdmin(request).finally(() => server.close());
  expect(body).toMatchObject({ 'x-walrus-admin-token': 'secret' });
});

test("with TLS flags, another host's plain port gets the token only with WALRUS_HTTP_TLS=off", async () => {
  const tokens: unknown[] = [];
  const server = http.createServer(({ headers }, response) => {
    tokens.push(headers['x-walrus-admin-token']);
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // In this spelling, it does not count as this machine.
  const address = `LOCALHOST:${(server.address() as AddressInfo).port}`;
  const ask = (mode: string) => {
    setPresentEnvironment({ WALRUS_ADMIN_TOKEN: `for-${mode}`, WALRUS_HTTP_TLS: mode });
    return sendAdmin({ address, method: 'GET', path: '/', timeoutMs: 30_000 });
  };
  setPresentTls({});
  try {
    for (const mode of ['', 'optional', 'required'])
      await expect(ask(mode)).rejects.toThrow('set WALRUS_HTTP_TLS=off');
    await ask('off');
    setPresentTls(null);
    await expect(ask('required')).rejects.toThrow('does not speak TLS');
  } finally {
    server.close();
  }
  expect(tokens).toEqual(['for-off']);
});

test('without TLS flags, a port that requires HTTPS is reached and verified', async () => {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-https-'));
  const issuer = makeCertificate({ name: 'CA' });
  const own = makeCertificate({ name: 'node', issuer, hosts: ['127.0.0.1'] });
  const { certFile, keyFile, caFile } = writeCertificate(folder.path, own, issuer);
  const [client = 0, peer = 0, port = 0] = await freePorts(3);
  const argv = [
    `--client-port=${client}`,
    `--peer-port=${peer}`,
    `--http-port=${port}`,
    `--data-dir=${folder.path}/data`,
    `--log-file=${folder.path}/log`,
    '--http-tls=required',
    `--tls-cert-file=${certFile}`,
    `--tls-key-file=${keyFile}`,
  ];
  const node = await runNode(resolveConfig({ argv, env: {} }).settings);
  const ask = (env: Record<string, string>) => {
    setPresentEnvironment(env);
    const address = `127.0.0.1:${port}`;
    return sendAdmin({ address, method: 'GET', path: '/livez', timeoutMs: 30_000 });
  };
  setPresentTls(null);
  try {
    await expect(ask({})).rejects.toThrow(/not signed by a trusted CA.*WALRUS_TLS_CA_FILE/);
    for (const WALRUS_HTTP_TLS of ['', 'required'])
      expect((await ask({ WALRUS_TLS_CA_FILE: caFile, WALRUS_HTTP_TLS })).status).toBe(200);
  } finally {
    await node.stop();
  }
}, 60_000);

test('a denial says how to give a command the token', async () => {
  setPresentTls({});
  setPresentEnvironment({});
  const server = http.createServer((_, response) =>
    response.writeHead(401).end('{"code":"NOT_AUTHORIZED","message":"No token"}'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const asked = askAdmin(`127.0.0.1:${(server.address() as AddressInfo).port}`, 'GET', '/node');
  await expect(asked.finally(() => server.close())).rejects.toThrow(
    /WALRUS_ADMIN_TOKEN_FILE.*context/,
  );
});
