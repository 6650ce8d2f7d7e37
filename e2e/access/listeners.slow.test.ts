/** A real node that requires logins, with a listener for certificates and one for a mesh. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {
  encodeSubject,
  makeCertificate,
  writeCertificate,
} from '../../base/testing/certificates.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { connect, connectText } from '../../client/index.ts';
import { API_PATH } from '../../protocol/http/common.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { TEST_ADMIN_TOKEN } from '../launcher/adminToken.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { createNode } from '../launcher/nodeProcess.ts';
import { walrus } from '../cli/walrus.ts';
import { Wire } from '../kafka/wire.ts';

const TEST_MS_MAX = 120_000;
const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-listeners-'));
const secret = path.join(directory, 'secret');
const tokenFile = path.join(directory, 'token');
const ca = makeCertificate({ name: 'ca' });
const ADMIN = holder('/O=Acme/CN=admin');
const ANN = `--user ann --password-file ${secret}`;
const PUT = { type: 'PUT', topic: 'orders', payload: 'x' } as const;
let node: NodeProcess;
let mtls = '';
let mesh = '';

function holder(subject: string, ...hosts: string[]): string {
  const own = makeCertificate({
    name: subject,
    subject: encodeSubject(subject),
    hosts,
    issuer: ca,
  });
  const { caFile, certFile, keyFile } = writeCertificate(
    fs.mkdtempSync(`${directory}/tls`),
    own,
    ca,
  );
  return `--tls-ca-file ${caFile} --tls-cert-file ${certFile} --tls-key-file ${keyFile}`;
}

async function run(line: string, as = ADMIN, address = mtls): Promise<string> {
  const { code, out, err } = await walrus(address, `${line} ${as}`.trim().split(' '));
  return `${code} ${out}${err}`.trim();
}

beforeAll(async () => {
  fs.writeFileSync(secret, 'right');
  fs.writeFileSync(tokenFile, TEST_ADMIN_TOKEN);
  node = await createNode(directory);
  const ports = await freePorts(2);
  [mtls = '', mesh = ''] = ports.map((port) => `127.0.0.1:${port}`);
  const flags = [
    holder('/CN=node', '127.0.0.1'),
    `--access-control on --acl-semantics kafka --admin-token-file ${tokenFile} --http-api`,
    '--client-authentication required --super-users "CN=admin,O=Acme" --tls-reserved-users ann',
    `--client-listeners mtls=${ports[0]},mesh=${ports[1]} --client-listener-addresses mtls=${mtls},mesh=${mesh}`,
    '--client-listener-settings mtls.clientTls=required,mtls.tlsClientCertificates=required,mesh.clientPlaintextCredentials=true',
    '--tls-principal-mapping-rules URI,RULE:^.*,O=Acme$/$0/,CN',
  ];
  node.start(flags.join(' ').split(' '));
  await waitFor(
    'the node takes ACLs for URIs',
    TEST_MS_MAX,
    async () =>
      (await node.isReady()) &&
      (await run('acl deny spiffe://acme/app --all --topic orders')).startsWith('0'),
  );
  for (const line of [
    `user create ann --new-password-file ${secret}`,
    'topic create orders',
    'acl allow * --all --topic orders --host 127.0.0.0/8',
  ])
    expect(await run(line)).toMatch(/^0/);
}, TEST_MS_MAX);

afterAll(async () => {
  await node.kill();
  fs.rmSync(directory, { recursive: true });
});

test.each([
  ['/O=Acme/CN=Users/CN=billing', [], /^0/],
  ['/O=SPIRE', ['spiffe://acme/app'], /spiffe:\/\/acme\/app is not authorized/],
  ['/O=SPIRE', [], /give no user name for O=SPIRE/],
  ['/CN=ann', [], /ann is reserved/],
  ['/CN=anonymous', [], /anonymous is reserved/],
])(
  'the certificate %s %j gives %s',
  async (subject, uris, outcome) => {
    expect(await run('topic describe orders', holder(subject, ...uris))).toMatch(outcome);
  },
  TEST_MS_MAX,
);

test(
  'an ACL for everyone admits no protocol without a login, and probes still work',
  async () => {
    const address = node.clientAddress;
    expect(await run('topic describe orders', '', address)).toContain('requires authentication');
    expect(await run('topic describe orders', ANN, address)).toMatch(/^0/);
    await expect(new Wire().send(address, 'Metadata', 9, {})).rejects.toThrow('closed');
    const text = connectText(address);
    expect(JSON.stringify(await text.send(PUT))).toContain('requires authentication');
    text.close();
    const statusOf = async (route: string, headers = {}): Promise<number> =>
      (await fetch(`http://${node.httpAddress}${route}`, { headers })).status;
    const login = { authorization: `Basic ${btoa('ann:right')}` };
    expect([
      await statusOf('/readyz'),
      await statusOf(`${API_PATH}/topics/orders`),
      await statusOf(`${API_PATH}/topics/orders`, login),
    ]).toEqual([200, 401, 200]);
  },
  TEST_MS_MAX,
);

test(
  'only the listener of the mesh takes a password without TLS',
  async () => {
    const put = async (address: string): Promise<void> => {
      const text = connectText(address, {
        user: 'ann',
        password: 'right',
        allowPlaintextCredentials: true,
      });
      expect(await text.send(PUT).finally(() => text.close())).toEqual({ type: 'OK' });
    };
    await put(mesh);
    expect(await run('put orders x --allow-plaintext-credentials', ANN, mesh)).toMatch(/^0/);
    await expect(put(node.clientAddress)).rejects.toThrow('sent without TLS');
  },
  TEST_MS_MAX,
);

test(
  'the CLI manages hosts and client ids',
  async () => {
    expect(await run('acl deny ann --all --topic orders --host 127.0.0.1')).toMatch(
      /HOST\n.*127.0.0.1$/,
    );
    expect(await run('topic describe orders', ANN, mesh)).toMatch(
      /not authorized.*a deny ACL applies/,
    );
    expect(await run('acl remove ann --host 127.0.0.2')).toContain('No ACL matches');
    expect(await run('acl remove ann --host 127.0.0.1')).toMatch(/^0/);
    expect(await run('acl allow ann --all --cluster --host=')).toMatch(/^[12] /);
    expect(await run('quota set --client-id app --produce 1MiB')).toMatch(
      /1MiB +shared by all users +app/,
    );
    expect(await run('quota set --client-id <default> --produce 1MiB')).toMatch(/^2 .*'\*'/);
    expect(await run('quota set ann --client-id app --connections 1')).toContain('limited by user');
  },
  TEST_MS_MAX,
);

test(
  'Write suffices to produce and Read to consume, without access to configs',
  async () => {
    await run(
      'topic create plain --retention 3d --config cleanup.policy=compact --config min.compaction.lag.ms=5',
    );
    await run('acl allow ann --write --topic plain');
    const client = await connect({ addresses: [mesh], user: 'ann', password: 'right' });
    try {
      await (await client.producer({ topic: 'plain' })).deliver({ key: 'k', value: 'hello' });
      expect(Object.keys(await client.admin.describeTopicConfigs('plain')).sort()).toEqual([
        'cleanup.policy',

        'maxRecordBytes',
      ]);
    } finally {
      client.abort();
    }
    expect(await run('topic describe plain', ANN, mesh)).toMatch(/^0/);
    await run('acl remove ann --topic plain');
    await run('acl allow ann --read --topic plain');
    expect(await run('consume plain', ANN, mesh)).toMatch(/^0 hello/);
    expect(await run('topic describe plain', ANN, mesh)).toMatch(/^0/);
  },
  TEST_MS_MAX,
);
