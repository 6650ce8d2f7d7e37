/** The admin API's paths over real http: statuses, and what is no JSON. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Router } from 'express';
import { Registry } from 'prom-client';
import { ClockScope } from '../../../base/scheduling/clockScope.ts';
import { SILENT } from '../../../base/system/log.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { AdminApi } from '../../admin/adminApi.ts';
import { refusal } from '../../../protocol/admin/refusal.ts';
import { AuditLog } from '../../security/auditLog.ts';
import { adminGate } from './adminGate.ts';
import { RealClock } from '../process/realClock.ts';
import { adminRoutes } from './adminRoutes.ts';
import { startHttpServer } from './httpServer.ts';
import type { RunningHttpServer } from './httpServer.ts';

const OK = { isOk: true, reasons: [] };
let server: RunningHttpServer;
let asked: unknown[];

beforeEach(async () => {
  asked = [];
  const noted = (what: string) => (input?: unknown) => {
    asked.push([what, input]);
    return Promise.resolve({ what });
  };
  const api = {
    node: noted('node'),
    cluster: () => Promise.reject(refusal('NoLeader', 'nobody')),
    canRestart: noted('canRestart'),
    drain: noted('drain'),
    undrain: () => {
      throw new WalrusError('DISK_FAILED', 'broken');
    },
    moveLeadership: noted('moveLeadership'),
    setVoters: noted('setVoters'),
  };
  // A double: the class has private fields, and only these methods are asked for.
  server = await serve(adminRoutes(api as unknown as AdminApi));
});

function serve(routes: Router): Promise<RunningHttpServer> {
  return startHttpServer({
    host: '127.0.0.1',
    port: 0,
    health: { live: () => OK, ready: () => OK },
    registry: new Registry(),
    logger: SILENT,
    routes,
  });
}

afterEach(() => server.close());

test('with access control on, only the token in the file opens the API', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'walrus-token-'));
  const tokenFile = join(folder, 'token');
  const first = '5be1c07a93d24f68b0a7e3c19d4f2a86';
  const second = '9f2c41d07be3a8565c10e4fd72b9a3c8';
  const lines: unknown[] = [];
  const logger = { log: (...line: unknown[]) => void lines.push(line[2]) };
  const clock = new ClockScope(new RealClock());
  const audit = new AuditLog(logger, clock);
  // A double, as above.
  const api = { drain: () => ({ isDrained: true }) } as unknown as AdminApi;
  const statuses: number[] = [];
  const gated = async (mode: 'off' | 'log' | 'on', file: string, token?: string) => {
    const guarded = await serve(adminRoutes(api, adminGate({ mode, tokenFile: file, audit })));
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const url = `http://127.0.0.1:${guarded.port}`;
    const { status } = await fetch(`${url}/admin/v1/drain`, { method: 'POST', headers });
    expect((await fetch(`${url}/livez`)).status).toBe(200);
    await guarded.close();
    statuses.push(status);
  };
  writeFileSync(tokenFile, `${first}\n`);
  await gated('on', tokenFile);
  await gated('on', tokenFile, 'wrong');
  await gated('on', tokenFile, first);
  writeFileSync(tokenFile, `${second}\n`);
  await gated('on', tokenFile, first);
  await gated('on', tokenFile, second);
  writeFileSync(tokenFile, '\n');
  await gated('on', tokenFile, '');
  await gated('on', '', 'second');
  await gated('on', join(folder, 'none'), 'second');
  expect(statuses.splice(0)).toEqual([403, 403, 200, 403, 200, 403, 403, 403]);
  writeFileSync(tokenFile, `${first}\r\n${second}\r\n`);
  for (const token of [first, second, first + second]) await gated('on', tokenFile, token);
  expect(statuses.splice(0)).toEqual([200, 200, 403]);
  await gated('log', tokenFile);
  await gated('off', '');
  expect(statuses).toEqual([200, 200]);
  clock.end();
  rmSync(folder, { recursive: true });
  expect(lines).toContainEqual(
    expect.objectContaining({ event: 'change', user: 'admin token', what: 'POST /drain' }),
  );
});

async function ask(method: string, path: string, body?: string, type = 'application/json') {
  const init = body === undefined ? {} : { body, headers: { 'content-type': type } };
  const url = `http://127.0.0.1:${server.port}/admin/v1${path}`;
  const response = await fetch(url, { method, ...init });
  return [response.status, await response.json()];
}

test('requests are routed to their handlers', async () => {
  expect(await ask('GET', '/node')).toEqual([200, { what: 'node' }]);
  expect(await ask('GET', '/nodes/3/can-restart')).toEqual([200, { what: 'canRestart' }]);
  expect(await ask('POST', '/drain')).toEqual([200, { what: 'drain' }]);
  expect(await ask('POST', '/leadership', '{"to":2,"epoch":7}')).toEqual([
    200,
    { what: 'moveLeadership' },
  ]);
  expect(await ask('POST', '/voters', '{"metadataVoters":5}')).toEqual([
    200,
    { what: 'setVoters' },
  ]);
  expect(asked.slice(1)).toEqual([
    ['canRestart', '3'],
    ['drain', undefined],
    ['moveLeadership', { to: 2, epoch: 7 }],
    ['setVoters', { metadataVoters: 5 }],
  ]);
});

test('rejections have a status and a reason', async () => {
  expect(await ask('GET', '/cluster')).toEqual([
    503,
    { code: 'METADATA_UNAVAILABLE', reason: 'NoLeader', message: 'nobody' },
  ]);
  expect(await ask('DELETE', '/drain')).toEqual([
    503,
    { code: 'DISK_FAILED', reason: null, message: 'broken' },
  ]);
  expect((await ask('GET', '/nothing'))[0]).toBe(404);
  expect((await ask('PUT', '/drain'))[0]).toBe(404);
});

test.each([
  ['no JSON', '{', 'application/json'],
  ['too much', JSON.stringify({ to: 'x'.repeat(5000) }), 'application/json'],
])('a body that is %s is malformed', async (_name, body, type) => {
  expect(await ask('POST', '/leadership', body, type)).toEqual([
    400,
    { code: 'MALFORMED', reason: null, message: expect.stringContaining('cannot be read') },
  ]);
  expect(asked).toEqual([]);
});

test('a body of another content type is ignored', async () => {
  await ask('POST', '/leadership', '{"to":2,"epoch":7}', 'text/plain');
  expect(asked).toEqual([['moveLeadership', undefined]]);
});
