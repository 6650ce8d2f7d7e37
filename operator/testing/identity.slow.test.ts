/** The identity that `walrus kube` presents to an API server, for each kind of user. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { CERTIFICATE, KEY } from '../kube/testing/certificate.ts';

const WALRUS = path.resolve('cli/walrus.mjs');
const TEST_MS_MAX = 60_000;
const API_VERSION = 'client.authentication.k8s.io/v1';
const EXEC = { apiVersion: API_VERSION, interactiveMode: 'Never', command: './login' };

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-identity-'));
/** The headers of the first request that say who sends it. */
let presented: object | null = null;
const api = https.createServer({ key: KEY, cert: CERTIFICATE }, ({ headersDistinct }, response) => {
  const all = Object.entries(headersDistinct);
  presented ??= Object.fromEntries(all.filter(([name]) => /^(authoriz|imperson)/.test(name)));
  response.writeHead(403).end('{}');
});

beforeAll(async () => {
  await once(api.listen(0, '127.0.0.1'), 'listening');
  const login = JSON.stringify({ apiVersion: API_VERSION, status: { token: 'of-plugin' } });
  fs.writeFileSync(path.join(folder, 'ca'), CERTIFICATE);
  fs.writeFileSync(path.join(folder, 'token'), 'of-file\n');
  fs.writeFileSync(path.join(folder, 'login'), `#!/bin/sh\necho '${login}'\n`, { mode: 0o755 });
});
afterAll(() => {
  api.close();
  fs.rmSync(folder, { recursive: true });
});

/** Runs in another directory than that of the kubeconfig. @returns the error output. */
function status(user: object): Promise<string> {
  const { port } = api.address() as AddressInfo;
  const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'ca' };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster }],
    users: [
      { name: 'unusable', user: { 'auth-provider': { name: 'gcp' } } },
      { name: 'u', user },
    ],
  };
  const file = path.join(folder, 'config');
  fs.writeFileSync(file, JSON.stringify(config));
  presented = null;
  const args = [WALRUS, 'kube', 'status', '--kubeconfig', file];
  return new Promise((resolve) => execFile(process.execPath, args, (_, __, err) => resolve(err)));
}

test.each([
  [{ tokenFile: 'token', exec: EXEC }, 'of-file'],
  [{ tokenFile: 'token', token: 'own' }, 'of-file'],
  [{ tokenFile: 'missing', token: 'own' }, 'own'],
  [{ exec: EXEC }, 'of-plugin'],
])(
  'the user %j presents the token %s',
  async (user, token) => {
    await status(user);
    expect(presented).toEqual({ authorization: [`Bearer ${token}`] });
  },
  TEST_MS_MAX,
);

test(
  'an impersonation has its uid, groups and extras',
  async () => {
    const extra = { 'acme.com/team': ['x', 'y'] };
    await status({
      token: 't',
      as: 'ann',
      'as-uid': '7',
      'as-groups': ['a', 'b'],
      'as-user-extra': extra,
    });
    expect(presented).toEqual({
      authorization: ['Bearer t'],
      'impersonate-user': ['ann'],
      'impersonate-uid': ['7'],
      'impersonate-group': ['a', 'b'],
      'impersonate-extra-acme.com%2fteam': ['x', 'y'],
    });
  },
  TEST_MS_MAX,
);

test.each([
  [{ token: 't', 'as-groups': ['viewers'] }, 'no user in as'],
  [{ tokenFile: 'missing' }, 'no credentials'],
])(
  'the user %j sends no request',
  async (user, reason) => {
    expect(await status(user)).toContain(reason);
    expect(presented).toBeNull();
  },
  TEST_MS_MAX,
);
