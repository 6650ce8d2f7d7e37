/**
 * `walrus operator` as people start it beside a cloud's Kubernetes: with a kubeconfig whose plugin
 * logs in.
 */
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CERTIFICATE, KEY } from '../kube/testing/certificate.ts';

const WALRUS = path.resolve(__dirname, '..', '..', 'cli', 'walrus.mjs');
const TEST_MS_MAX = 120_000;
const LOOK_MS = 100;
const TOKEN = 'a-token';

let folder: string;
let api: https.Server;
let hasDefinition: boolean;
let requests: number;
let connections: number;
/** The paths of the kinds that the operator has listed. */
const kinds = new Set<string>();
let operator: ChildProcess | null;

beforeEach(async () => {
  hasDefinition = false;
  requests = 0;
  connections = 0;
  operator = null;
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-operator-'));
  api = https.createServer({ key: KEY, cert: CERTIFICATE }, (request, response) => {
    requests += 1;
    void answer(request, response);
  });
  api.on('secureConnection', () => (connections += 1));
  api.listen(0, '127.0.0.1');
  await once(api, 'listening');
});

afterEach(() => {
  operator?.kill('SIGKILL');
  api.closeAllConnections();
  api.close();
  fs.rmSync(folder, { recursive: true });
});

/** An API server without any object, which takes every one. */
async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url = '', headers } = request;
  const chunks: Buffer[] = [];
  for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
  const say = (status: number, body: object): void => {
    response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
  };
  if (url.includes('limit=')) kinds.add(url.slice(0, url.indexOf('?')));
  if (headers.authorization !== `Bearer ${TOKEN}`) say(401, { message: 'Unauthorized' });
  else if (method !== 'GET') say(201, JSON.parse(Buffer.concat(chunks).toString()) as object);
  else if (/leases|openapi/.test(url)) say(404, { reason: 'NotFound' });
  else if (url.includes('/walrusclusters') && !hasDefinition) say(404, {});
  else if (url.includes('watch=true')) response.writeHead(200).flushHeaders();
  else say(200, { metadata: { resourceVersion: '1' }, items: [] });
}

/** Its plugin prints what is in a file, and fails while there is none. */
function kubeconfig(): string {
  const write = (name: string, text: string): string => {
    const file = path.join(folder, name);
    fs.writeFileSync(file, text, { mode: 0o755 });
    return file;
  };
  const { port } = api.address() as AddressInfo;
  const command = write('cloud-login', `#!/bin/sh\ncat "${folder}/login"\n`);
  const apiVersion = 'client.authentication.k8s.io/v1';
  const ca = Buffer.from(CERTIFICATE).toString('base64');
  const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': ca };
  const config = {
    'current-context': 'sea',
    contexts: [{ name: 'sea', context: { cluster: 'sea', user: 'me' } }],
    clusters: [{ name: 'sea', cluster }],
    users: [{ name: 'me', user: { exec: { apiVersion, command, args: [] } } }],
  };
  return write('kubeconfig', JSON.stringify(config));
}

/** @returns The port of its health. */
async function start(): Promise<string> {
  const args = [
    WALRUS,
    'operator',
    '--host',
    '127.0.0.1',
    '--port',
    '0',
    '--image-repository=registry.invalid/walrus',
  ];
  operator = spawn(process.execPath, args, {
    env: { ...process.env, KUBECONFIG: kubeconfig() },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  for await (const chunk of operator.stderr as AsyncIterable<Buffer>) {
    said += chunk.toString();
    const [, port] = /http port (\d+)/.exec(said) ?? [];
    if (port !== undefined) return port;
  }
  throw new Error(`it ended: ${said}`);
}

/** Looks until it says so. */
async function isReady(port: string, wanted: RegExp): Promise<void> {
  for (;;) {
    expect(operator?.exitCode).toBeNull();
    const response = await fetch(`http://127.0.0.1:${port}/readyz`);
    if (wanted.test(`${response.status} ${await response.text()}`)) return;
    await sleep(LOOK_MS);
  }
}

test(
  'the operator survives a failed login and a missing CRD, and says what it waits for',
  async () => {
    const port = await start();
    await isReady(port, /^503 .*cloud-login of the kubeconfig failed: .*No such file/);
    const login = { kind: 'ExecCredential', status: { token: TOKEN } };
    fs.writeFileSync(path.join(folder, 'login'), JSON.stringify(login));
    await isReady(port, /^503 .*"The CustomResourceDefinition walrusclusters.walrus.io is missing/);
    hasDefinition = true;
    await isReady(port, /^200 /);
    // Each kind's watch reuses the connection of a list. The requests for the lease and for the
    // schema may overlap, and then take one each.
    expect(requests).toBeGreaterThan(20);
    expect(connections).toBeLessThanOrEqual(kinds.size + 2);
    operator?.kill('SIGTERM');
    expect(await once(operator as ChildProcess, 'exit')).toEqual([0, null]);
  },
  TEST_MS_MAX,
);
