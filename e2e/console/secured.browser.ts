/** The console over HTTPS, with ACLs enforced. The tests build on each other. */
import fs from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { TestIssuer } from '../../node/io/oidc/testing/testIssuer.ts';
import { writeAdminToken } from '../launcher/adminToken.ts';
import { logWith } from '../launcher/logs.ts';
import { Site } from './testing/site.ts';

const site = new Site();
const sso = new TestIssuer();
let restrictions: string[] = [];
const auditFile = () => path.join(site.directory, 'audit');

beforeAll(async () => {
  const { directory } = site;
  await site.api('PUT /users/root', { password: 'root-secret' });
  for (const name of ['public', 'salaries']) await site.api('POST /topics', { name });
  const issuer = makeCertificate({ name: 'ca' });
  const { certFile, keyFile } = writeCertificate(
    directory,
    makeCertificate({ name: 'node', issuer }),
    issuer,
  );
  const extra =
    `--access-control on --super-users root --audit-file ${auditFile()} --http-tls optional --tls-cert-file ${certFile} --tls-key-file ${keyFile}`.split(
      ' ',
    );
  extra.push('--oidc-issuers', (await sso.start()).setting(), ...writeAdminToken(directory));
  restrictions = extra;
});

afterAll(() => sso.stop());

async function signIn(User: string, Password = `${User}-secret`): Promise<void> {
  await site.fill({ User, Password });
  await site.click('Sign in');
}

const AS_ROOT = {
  headers: { authorization: `Basic ${btoa('root:root-secret')}` },
  failOnStatusCode: true,
};

async function allow(principal: string, operation: string, resource: string, name: string) {
  const add = [{ principal, effect: 'allow', operation, resource, pattern: 'literal', name }];
  await site.page.request.patch(`${site.origin()}/api/v1/acls`, { ...AS_ROOT, data: { add } });
}

test('an open page asks to sign in once access control is on', async () => {
  const { cluster } = site;
  await site.api('POST /groups/payroll/reset', { topic: 'salaries', to: 'earliest' });
  await site.open('/access');
  await site.sees('ACLs are not enforced');
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) cluster.startNode(node, { extra: restrictions });
  await cluster.waitUntilReady();
  site.scheme = 'https';
  await site.sees('Sign in to Walrus');
});

test('a wrong password and an anonymous visitor see nothing', async () => {
  await site.open('/topics/salaries');
  await signIn('root', 'wrong');
  await site.page.getByRole('alert').getByText('password').waitFor();
  await site.look('sign-in');
  await site.click('Continue as anonymous');
  await site.sees('You do not have access');
  for (const things of ['topics', 'groups', 'queues']) {
    await site.open(`/${things}`);
    await site.sees(`No ${things} that you may see`);
  }
});

test('an administrator manages users, ACLs and quotas, and is audited', async () => {
  await site.open('/access');
  await signIn('root');
  await site.act('Create user', { Name: 'ann', Password: 'ann-secret' });
  await site.sees(/^ann$/);
  await site.look('users');
  await site.open('/access/acls');
  await site.act('Add ACL', { User: 'ann', Name: 'salaries' });
  await site.act('Remove ACL', { confirm: 'ann' });
  await site.act('Add ACL', { User: 'ann', Name: 'pub*' });
  await site.sees('pub*');
  await site.look('acls');
  await site.open('/access/quotas');
  await site.act('Set quota', { User: 'ann', 'Consume per second': '1 MiB/s' });
  await site.sees('1 MiB/s');
  await site.look('quotas');
  await logWith(() => fs.readFileSync(auditFile(), 'utf8'), /root.*PutUser.*user ann/);
  const stored = await site.page.evaluate('Object.values(sessionStorage).join()');
  const [token = ''] = /walrus\.[\w.]+/.exec(String(stored)) ?? [];
  const secondTab = await site.page.context().newPage();
  await secondTab.goto(`${site.origin()}/console/#token=${token}`);
  await secondTab.getByRole('button', { name: 'Sign out root' }).waitFor();
  await site.click('Sign out root');
  await site.sees('Sign in to Walrus');
  await secondTab.getByText('Sign in to Walrus').waitFor();
  await secondTab.close();
  const headers = { authorization: `Bearer ${token}` };
  expect(
    (await site.page.request.get(`${site.origin()}/api/v1/topics`, { headers })).status(),
  ).toBe(401);
});

test('a user sees what the ACLs allow, until the user is deleted', async () => {
  const { page } = site;
  await page.goto(site.origin());
  await signIn('ann');
  await site.sees('public');
  expect(await page.locator('a.row').allInnerTexts()).toEqual(['public']);
  await site.open('/topics/salaries');
  await page.reload();
  await site.sees('it needs Describe on topic salaries');
  await site.look('denied');
  await Promise.all([
    page.waitForResponse((response) => response.ok() && response.url().includes('/tail')),
    site.open('/topics/public?live=true'),
  ]);
  await page.request.post(`${site.origin(1)}/api/v1/topics/public/values`, {
    ...AS_ROOT,
    data: 'hello',
  });
  await site.sees('hello');
  expect(await page.locator('.header button').count()).toBe(0);
  await page.request.delete(`${site.origin(1)}/api/v1/users/ann`, AS_ROOT);
  await site.sees('Sign in to Walrus');
  await site.sees('Your session has ended');
});

test('a user who is created again is told of the old ACLs, and no other name matches', async () => {
  await allow('anna', 'Read', 'topic', 'salaries');
  await site.open('/access');
  await signIn('root');
  await site.click('Create user');
  await site.fill({ Name: 'ann', Password: 'ann-secret' });
  await site.sees('1 ACL of ann will apply at once');
  await site.click('Save');
  await site.page.getByRole('link', { name: 'ann', exact: true }).click();
  await site.sees('pub*');
  expect(await site.page.locator('tbody tr').count()).toBe(1);
});

test('partial rights never show as healthy or empty, and a denied page follows a grant', async () => {
  await allow('ann', 'Describe', 'cluster', '*');
  await allow('ann', 'Describe', 'group', 'payroll');
  await site.open('/');
  await signIn('ann');
  await site.sees('that your ACLs hide');
  await site.sees(/Topics, one replica each\s*–/);
  expect(await site.page.getByText('is healthy').count()).toBe(0);
  await site.open('/groups/payroll');
  await site.sees('no offsets in the topics that you may see');
  await site.open('/topics/salaries');
  await site.sees('You do not have access');
  await allow('ann', 'Read', 'topic', 'salaries');
  await site.sees('No records here');
});

test('users are warned before they delete themselves, and keep working with a new password', async () => {
  await site.page.setViewportSize({ width: 360, height: 700 });
  await site.open('/access');
  await signIn('root');
  await site.click('Delete user root');
  await site.sees('you are signed in as this user');
  await site.click('Cancel');
  await site.click('Set password of root');
  await site.fill({ Password: 'root-secret', confirm: 'root' });
  await site.click('Save');
  await site.sees('Saved user root');
  await site.open('/topics');
  await site.sees('salaries');
  await site.isOnScreen(site.page.getByRole('button', { name: 'Sign out root' }));
});

test('a session that expires ends with its reason', async () => {
  await site.open('/topics');
  await site.fill({ 'OIDC token': sso.token({ exp: Math.ceil(Date.now() / 1000) + 5 }) });
  await site.click('Use token');
  await site.page.getByRole('button', { name: 'Sign out corp:ann' }).waitFor();
  await site.sees('expired', site.page.getByRole('alert'));
  await site.sees('Sign in to Walrus');
});

test('an OIDC token signs in, unless it has expired', async () => {
  await site.open('/topics');
  await site.fill({ 'OIDC token': sso.token({ exp: 1 }) });
  await site.click('Use token');
  await site.page.getByRole('alert').getByText('expired').waitFor();
  await site.fill({ 'OIDC token': sso.token() });
  await site.click('Use token');
  await site.click('Sign out corp:ann');
});

test('a session from the plugin signs in, and leaves the URL', async () => {
  const { page } = site;
  const data = { user: 'root', password: 'root-secret' };
  const response = await page.request.post(`${site.origin()}/api/v1/session`, { data });
  const { token } = (await response.json()) as { token: string };
  await site.open(`token=${encodeURIComponent(token)}`);
  await page.getByRole('button', { name: 'Sign out root' }).waitFor();
  expect(page.url()).not.toContain('token');
});
