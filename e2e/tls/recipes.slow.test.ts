/** Runs the OpenSSL recipes of the manual, and shows their certificates to a real node. */
import { afterEach, expect, test } from '@jest/globals';
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { connectText } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { TEST_ADMIN_TOKEN } from '../launcher/adminToken.ts';
import { logWith } from '../launcher/logs.ts';
import { createNode } from '../launcher/nodeProcess.ts';

const TEST_MS_MAX = 120_000;
const WAIT_MS_MAX = 60_000;
/** The owner of a client certificate signs another one with it. */
const SIGNED_BY_ALICE = `
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=root \\
    -CA alice.crt -CAkey alice.key -keyout root.key -out root.crt
  cat alice.crt >> root.crt`;

const version = spawnSync('openssl', ['version'], { encoding: 'utf8' });
const hasOpenSsl = version.status === 0 && version.stdout.startsWith('OpenSSL 3');

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

(hasOpenSsl ? test : test.skip)(
  'the certificates of the manual work, and make no other identities',
  async () => {
    const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-recipes-'));
    cleanups.push(() => fs.rmSync(cwd, { recursive: true, force: true }));
    const at = (name: string): string => path.join(cwd, name);
    const run = (script: string): unknown =>
      execFileSync('sh', ['-ec', script], { cwd, stdio: 'pipe' });
    const manual = ['docs/security.md', 'docs/authentication.md']
      .map((page) => fs.readFileSync(page, 'utf8'))
      .join('');
    for (const [recipe] of manual.matchAll(/(?<=```sh\n)openssl req[^`]*/g)) run(recipe);
    for (const name of ['tls.crt', 'alice.crt']) {
      expect(new X509Certificate(fs.readFileSync(at(name))).ca).toBe(false);
    }
    run(SIGNED_BY_ALICE);
    fs.writeFileSync(at('token'), TEST_ADMIN_TOKEN);

    const node = await createNode(cwd);
    cleanups.push(() => node.kill());
    node.start(
      [
        ['--client-tls', 'required', '--tls-client-certificates', 'optional'],
        ['--tls-cert-file', at('tls.crt'), '--tls-key-file', at('tls.key')],
        ['--tls-ca-file', at('ca.crt'), '--audit-file', at('audit.log')],
        ['--access-control', 'on', '--super-users', 'node', '--admin-token-file', at('token')],
      ].flat(),
    );
    await waitFor('the node serves', WAIT_MS_MAX, () => node.isReady());
    const askAs = async (name: string): Promise<string> => {
      const shown = { certFile: at(`${name}.crt`), keyFile: at(`${name}.key`) };
      const text = connectText(node.clientAddress, { tls: { caFile: at('ca.crt'), ...shown } });
      cleanups.push(() => text.close());
      return await text.send({ type: 'METRICS' }).then((reply) => JSON.stringify(reply), String);
    };
    const own = `--tls-cert-file ${at('tls.crt')} --tls-key-file ${at('tls.key')}`;
    const change = async (line: string): Promise<boolean> => {
      const words = `${line} ${own} --tls-ca-file ${at('ca.crt')}`.split(' ');
      return (await walrus(node.clientAddress, words)).code === 0;
    };
    await waitFor('it takes rules', WAIT_MS_MAX, () => change('acl allow * --describe --cluster'));
    expect(await askAs('alice')).not.toMatch(/was rejected|not authorized/);
    expect(await change('acl deny alice --all --topic * --group * --cluster')).toBe(true);
    expect(await askAs('alice')).toContain('The user alice is not authorized');
    expect(await askAs('root')).toContain('the client certificate was rejected');

    await logWith(
      () => fs.readFileSync(at('audit.log'), 'utf8'),
      '"user":"alice","outcome":"done","what":"certificate"',
      '"event":"sign-in","outcome":"failed","what":"certificate"',
    );
    const metrics = await fetch(`http://127.0.0.1:${node.ports.http}/metrics`);
    expect(await metrics.text()).toMatch(/^walrus_tls_failures_total\{.*port="client".*\} 1$/m);
  },
  TEST_MS_MAX,
);
