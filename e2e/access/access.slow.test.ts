/** A real node whose access control is turned on: passwords, certificates, the token, the log. */
import { afterEach, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { makeCertificate, writeCertificate } from '../../base/testing/certificates.ts';
import { connect, connectText } from '../../client/index.ts';
import { TestIssuer } from '../../node/io/oidc/testing/testIssuer.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { TEST_ADMIN_TOKEN } from '../launcher/adminToken.ts';
import { logWith } from '../launcher/logs.ts';
import { createNode } from '../launcher/nodeProcess.ts';

const TEST_MS_MAX = 120_000;
const WAIT_MS_MAX = 60_000;

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

function newDirectory(): string {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-access-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  return directory;
}

test(
  'access control is turned on for a node with users',
  async () => {
    const directory = newDirectory();
    const fileOf = (name: string, text: string): string => {
      fs.writeFileSync(path.join(directory, name), text);
      return path.join(directory, name);
    };
    const passwordFile = fileOf('password', 'right\n');
    const tokenFile = fileOf('token', `${TEST_ADMIN_TOKEN}\n`);
    const wrongFile = fileOf('wrong', 'wrong\n');
    const auditFile = path.join(directory, 'audit.log');

    const authority = makeCertificate({ name: 'authority' });
    const shown = makeCertificate({ name: 'node', issuer: authority, hosts: ['127.0.0.1'] });
    const { caFile, certFile, keyFile } = writeCertificate(directory, shown, authority);
    const tls = ['--client-tls', 'optional', '--tls-client-certificates', 'optional'];
    const files = ['--tls-cert-file', certFile, '--tls-key-file', keyFile, '--tls-ca-file', caFile];

    const node = await createNode(directory);
    cleanups.push(() => node.kill());
    const address = node.clientAddress;
    const start = async (...settings: readonly string[]): Promise<void> => {
      node.start([...tls, ...files, '--audit-file', auditFile, ...settings]);
      await waitFor('the node serves', WAIT_MS_MAX, () => node.isReady());
    };
    const run = async (line: string): Promise<string> => {
      const { code, out, err } = await walrus(address, line);
      return `${code} ${out}${err}`.trim();
    };

    await start('--access-control', 'log');
    await waitFor('it takes users', WAIT_MS_MAX, async () =>
      (await run(`user create ann --new-password-file ${passwordFile}`)).startsWith('0'),
    );
    await run('topic create orders --partitions 1');
    await run('topic create secret --partitions 1');
    await run('acl allow ann --write --topic orders');
    expect(await run('acl allow ann --read --literal-group a,b* --prefixed-group c,')).toMatch(
      /^0 .*\n.* group +"a,b\*"\n.* group +"c,"\*$/,
    );
    await run('acl allow corp:ann --read --topic orders');
    const issuer = await new TestIssuer().start();
    cleanups.push(() => issuer.stop());
    await node.stop();
    await start(
      '--oidc-issuers',
      issuer.setting(),
      '--access-control',
      'on',
      '--super-users',
      'root,corp:admin',
      '--admin-token-file',
      tokenFile,
    );

    expect(await run('topic describe orders')).toMatch(/^1 .*The user anonymous is not authorized/);
    const file = fileOf('jwt', issuer.token({ aud: 'vault' }));
    const withToken = `--token-file ${file} --tls-ca-file ${caFile}`;
    expect(await run(`topic list ${withToken}`)).toMatch(/^1 .*another audience/);
    const bearer = await connect({ addresses: [address], tls: { caFile }, token: { file } });
    cleanups.push(() => bearer.abort());
    fileOf('jwt', `${issuer.token()}\n`);
    expect(await bearer.admin.listTopics()).toHaveLength(1);
    expect(await run(`put orders x ${withToken}`)).toMatch(/^1 .*corp:ann is not authorized/);
    fileOf('jwt', issuer.token({ sub: 'admin' }));
    const diagnosis = await run(`doctor ${withToken}`);
    expect(diagnosis).toMatch(/^Skipped lost records, disks.*token/im);
    expect(diagnosis).not.toMatch(/Nothing is wrong|Checked.*disks/);

    const signedIn = `--user ann --password-file ${passwordFile}`;
    expect(await run(`topic list ${signedIn}`)).toMatch(/^0 [^]*orders/);
    expect(await run(`topic list ${signedIn}`)).not.toContain('secret');
    expect(await run(`topic delete orders ${signedIn}`)).toContain(
      'walrus acl allow ann --delete --topic orders',
    );
    expect(await run(`topic list --user ann --password-file ${wrongFile}`)).toMatch(
      /^1 .*invalid user name or password/,
    );

    const text = connectText(address, { tls: { caFile }, user: 'ann', password: 'right' });
    expect(await text.send({ type: 'PUT', topic: 'orders', payload: 'x' })).toEqual({ type: 'OK' });
    expect(await text.send({ type: 'GET', topic: 'orders' })).toMatchObject({ type: 'ERR' });
    text.close();
    expect(() => connectText(address, { user: 'ann', password: 'right' })).toThrow(
      'needs the option tls',
    );

    const own = path.join(directory, 'root');
    const root = writeCertificate(
      own,
      makeCertificate({ name: 'root', issuer: authority }),
      authority,
    );
    const administrator = await connect({ addresses: [address], tls: root });
    cleanups.push(() => administrator.abort());
    expect(await administrator.admin.listUsers()).toEqual(['ann']);

    const statusOf = async (headers: Record<string, string>): Promise<number> =>
      (await fetch(`http://127.0.0.1:${node.ports.http}/admin/v1/node`, { headers })).status;
    expect(await statusOf({})).toBe(403);
    expect(await statusOf({ authorization: `Bearer ${TEST_ADMIN_TOKEN}` })).toBe(200);

    const log = await logWith(
      () => fs.readFileSync(auditFile, 'utf8'),
      /"event":"sign-in","user":"ann","outcome":"failed"/,
      /"event":"refusal","user":"ann",.*"on":"Delete on topic orders"/,
    );
    expect(log).not.toMatch(/right|wrong/);
  },
  TEST_MS_MAX,
);
