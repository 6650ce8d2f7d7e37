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
const auditFile = () => path.join(site.directory, 'audit');

beforeAll(async () => {
  const { cluster, directory } = site;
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
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) cluster.startNode(node, { extra });
  await cluster.waitUntilReady();
  site.scheme = 'https';
});

afterAll(() => sso.stop());

async function signIn(User: string, Password = `${User}-secret`): Promise<void> {
  await site.fill({ User, Password });
  await site.click('Sign in');
}

test('a wrong password and an anonymous visitor see nothing', async () => {
  await site.open('/topics/salaries');
  await signIn('root', 'wrong');
  await site.page.getByRole('alert').getByText('password').waitFor();
  await site.look('sign-in');
  await site.click('Continue as anonymous');
  await site.sees('You do not have access');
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
  await site.act('Add ACL', { User: 'ann', Name: 'pub', Pattern: 'prefix' });
  await site.sees('pub*');
  await site.look('acls');
  await site.open('/access/quotas');
  await site.act('Set quota', { User: 'ann', 'Consume (bytes/s)': '1048576' });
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
  const asRoot = {
    headers: { authorization: `Basic ${btoa('root:root-secret')}` },
    failOnStatusCode: true,
  };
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
    ...asRoot,
    data: 'hello',
  });
  await site.sees('hello');
  expect(await page.locator('.header button').count()).toBe(0);
  await page.request.delete(`${site.origin(1)}/api/v1/users/ann`, asRoot);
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
