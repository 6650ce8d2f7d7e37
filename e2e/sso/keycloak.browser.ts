/** Single sign-on through nginx and Keycloak, with the manual's examples as their configuration. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { request } from 'playwright-core';
import type { APIRequestContext } from 'playwright-core';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { run } from '../../scripts/tools/commands.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Site, WAIT_MS_MAX } from '../console/testing/site.ts';
import { writeAdminToken } from '../launcher/adminToken.ts';
import { logWith } from '../launcher/logs.ts';
import { WALRUS } from '../launcher/nodeProcess.ts';
import { START_MS_MAX, installServers, startKeycloak, startNginx } from './servers.ts';

const TOKEN_SECONDS = 15;
const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-sso-'));
const stops: (() => Promise<void>)[] = [];
let http: APIRequestContext;
let proxyPort = 0;
let ssoPort = 0;

const sso = () => `https://127.0.0.1:${ssoPort}`;
const tools = () => `https://tools.localhost:${proxyPort}`;
const read = (name: string) => fs.readFileSync(path.join(directory, name), 'utf8');
const blocks = (language: string) =>
  manual()
    .split(`\`\`\`${language}\n`)
    .slice(1)
    .map((rest) => rest.split('```')[0]!);

/** Only addresses and certificates differ. */
function manual(): string {
  const signOn = fs.readFileSync('docs/authentication.md', 'utf8');
  return signOn
    .slice(signOn.indexOf('\n## Identity providers\n'))
    .replaceAll('url=https://sso.example.com', `caFile=${directory}/ca.crt;url=${sso()}`)
    .replaceAll('https://tools.example.com', tools())
    .replaceAll('tools.example.com', 'tools.localhost')
    .replaceAll('/etc/tls', directory)
    .replaceAll('10.0.0.9', '127.0.0.2')
    .replace('listen 443', `listen 127.0.0.1:${proxyPort}`)
    .replace(/10\.0\.0\.(\d):9191/g, (_, id) => site.cluster.nodes[Number(id) - 1]!.httpAddress);
}

async function bearer(realm: string, form: Record<string, string>) {
  const response = await http.post(`${sso()}/realms/${realm}/protocol/openid-connect/token`, {
    form,
  });
  const { access_token: token } = (await response.json()) as { access_token: string };
  return { authorization: `Bearer ${token}` };
}

async function administer<Result>(method: string, route: string, data?: unknown): Promise<Result> {
  const headers = await bearer('master', {
    grant_type: 'password',
    client_id: 'admin-cli',
    username: 'admin',
    password: 'admin',
  });
  const response = await http.fetch(`${sso()}/admin/realms${route}`, { method, headers, data });
  return JSON.parse((await response.text()) || 'null') as Result;
}

async function produceAsShop(topic: string, data: string): Promise<number> {
  const [shop] = await administer<{ secret: string }[]>('GET', '/corp/clients?clientId=shop');
  const headers = await bearer('corp', {
    grant_type: 'client_credentials',
    client_id: 'shop',
    client_secret: shop!.secret,
  });
  const url = `https://127.0.0.1:${proxyPort}/walrus/api/v1/topics/${topic}/values`;
  return (await http.post(url, { headers, data, failOnStatusCode: false })).status();
}

async function signIn(user: string, place: string): Promise<void> {
  await site.page.goto(`${tools()}/walrus/#${place}`);
  await site.sees('Sign in with corp');
  await site.look('single-sign-on');
  await site.click('Sign in with corp');
  await site.page.locator('#username').fill(user);
  await site.page.locator('#password').fill('secret');
  await site.page.locator('#kc-login').click();
}

function person(name: string, group: string, emailVerified = true): object {
  const names = { id: name, username: name, firstName: name, lastName: 'Example' };
  const credentials = [{ type: 'password', value: 'secret' }];
  return {
    ...names,
    email: `${name}@example.com`,
    emailVerified,
    enabled: true,
    groups: [group],
    credentials,
  };
}

beforeAll(async () => {
  await installServers();
  [proxyPort = 0, ssoPort = 0] = await freePorts(2);
  const issuer = makeCertificate({ name: 'ca' });
  writeCertificate(
    directory,
    makeCertificate({ name: 'server', issuer, hosts: ['127.0.0.1'] }),
    issuer,
  );
  http = await request.newContext({
    ignoreHTTPSErrors: true,
    failOnStatusCode: true,
    timeout: START_MS_MAX,
  });
  stops.push(() => http.dispose(), await startKeycloak(directory, ssoPort));
  await waitFor('the master realm', START_MS_MAX, async () =>
    (await http.get(`${sso()}/realms/master`, { failOnStatusCode: false })).ok(),
  );
}, 2 * START_MS_MAX);

const site = new Site();

async function restartWith(extra: string[]): Promise<void> {
  const { cluster } = site;
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) cluster.startNode(node, { extra });
  await cluster.waitUntilReady();
}

beforeAll(async () => {
  const { cluster } = site;
  await administer('POST', '', {
    realm: 'corp',
    enabled: true,
    accessTokenLifespan: TOKEN_SECONDS,
    revokeRefreshToken: true,
    groups: [{ name: 'payments' }, { name: 'hr' }],
    users: [person('ann', 'payments'), person('bob', 'hr'), person('eve', 'payments', false)],
  });
  for (const client of blocks('json'))
    await administer('POST', '/corp/clients', JSON.parse(client));
  for (const name of ['payments-eu', 'payments-us', 'salaries'])
    await site.api('POST /topics', { name });
  await restartWith(['--access-control', 'log']); // ACLs are rejected while it is off
  const env = { ...process.env, WALRUS_ADDR: cluster.addresses.join() };
  for (const [, line = ''] of manual().matchAll(/^walrus (.*)/gm))
    await run(process.execPath, [WALRUS, ...line.replaceAll("'", '').split(' ')], {
      env,
    });
  const extra = ['--access-control', 'on', '--audit-file', path.join(directory, 'audit')];
  extra.push(...writeAdminToken(directory));
  for (const [, name = '', value = ''] of manual().matchAll(/^export WALRUS_(\w+)='([^']*)'/gm))
    extra.push(`--${name.toLowerCase().replaceAll('_', '-')}`, value);
  await restartWith(extra);
  stops.push(await startNginx(directory, blocks('nginx').join('')));
}, START_MS_MAX);

afterAll(async () => {
  await Promise.all(stops.map((stop) => stop()));
  fs.rmSync(directory, { recursive: true });
});

test("a person signs in across nodes, and sees only their group's topics", async () => {
  const { page } = site;
  await signIn('ann', '/topics');
  await site.sees('payments-eu');
  expect(await page.locator('a.row').allInnerTexts()).toEqual(['payments-eu', 'payments-us']);
  expect(page.url()).toBe(`${tools()}/walrus/console/#/topics`);
  await site.look('topics-of-a-group');
  await logWith(
    () => read('upstreams.log'),
    ...site.cluster.nodes.map(({ httpAddress }) => httpAddress),
  );
  const audit = await logWith(() => read('audit'), /corp:ann@example.com.*127\.0\.0\.1/);
  expect(audit).not.toContain('127.0.0.2');
  await page.reload();
  await Promise.all([
    page.waitForResponse((response) => response.ok() && response.url().endsWith('/revoke')),
    site.click('Sign out corp:ann@example.com'),
  ]);
  await site.sees('Sign in to Walrus');
});

test('a member of another group is denied', async () => {
  await signIn('bob', '/topics/payments-eu');
  await site.sees('it needs Describe on topic payments-eu');
});

test('the sign-in page says why a node rejects the token', async () => {
  await signIn('eve', '/topics');
  await site.sees('its e-mail address is not verified');
});

test("a service's token from the same issuer has its own ACLs", async () => {
  expect([await produceAsShop('payments-eu', 'x'), await produceAsShop('salaries', 'x')]).toEqual([
    200, 403,
  ]);
});

test('a live tail outlasts its tokens, until the issuer ends the session', async () => {
  const tokens = new Set<string | undefined>();
  site.page.on('response', (response) => {
    if (response.ok() && response.url().includes('/tail'))
      tokens.add(response.request().headers()['authorization']);
  });
  await signIn('ann', '/topics/payments-eu?live=true');
  await waitFor('a tail with a renewed token', WAIT_MS_MAX, () => tokens.size > 1);
  await produceAsShop('payments-eu', 'still here');
  await site.sees('still here');
  await administer('POST', '/corp/users/ann/logout');
  await site.sees('Sign in with corp');
});
