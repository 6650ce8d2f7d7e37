/** The operator tells a real node about its grants, and each team has one share of the registry. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { SILENT } from '../../base/system/log.ts';
import { freePorts } from '../../base/testing/ports.ts';
import { connect } from '../../client/index.ts';
import { Applier } from '../../operator/apply/applier.ts';
import { keepTeams } from '../../operator/controller/teamKeeper.ts';
import type { KubeApi } from '../../operator/kube/api.ts';
import { HttpAdminClient } from '../../operator/observe/adminClient.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { grantsEnforced } from '../../operator/plan/grants/enforcement.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';

const TEST_MS_MAX = 120_000;
const TOKEN = '5be1c07a93d24f68b0a7e3c19d4f2a86';
const PASSWORD = 'a password for tests';
const SHOP_USERS = ['shop-a', 'shop-b', 'store-c', 'store-d'];
/** They do not compress, so twenty fill the largest share. */
const SCHEMA_RANDOM_BYTES = 600_000;
const SCHEMA_COUNT_MAX = 40;

let folder: string;
let nodes: Cluster;
let registryPort: number;

beforeAll(async () => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-teams-'));
  const tokenFile = path.join(folder, 'token');
  fs.writeFileSync(tokenFile, TOKEN);
  const access = ['--access-control', 'on', '--super-users', 'anonymous'];
  [registryPort = 0] = await freePorts(1);
  const registry = ['--schema-registry', '--schema-registry-port', String(registryPort)];
  nodes = await Cluster.start({
    nodesCount: 1,
    directory: folder,
    settings: [...access, '--admin-token-file', tokenFile, ...registry],
  });
  const client = await connect({ addresses: nodes.addresses });
  for (const user of [...SHOP_USERS, 'billing-a'])
    await client.admin.upsertUser({ name: user, password: PASSWORD });
  const acl = { effect: 'allow', principal: '*', operation: 'Write', resource: 'topic' } as const;
  const names = ['shop-', 'store-', 'billing-'];
  await client.admin.alterAcls({ add: names.map((name) => ({ ...acl, name, pattern: 'prefix' })) });
  await client.close();
}, TEST_MS_MAX);

afterAll(async () => {
  await nodes.end();
  fs.rmSync(folder, { recursive: true, force: true });
}, TEST_MS_MAX);

/** The part of a pass that concerns grants. @returns the reason of GrantsEnforced. */
async function reconcile(grants: readonly object[]): Promise<string> {
  const { hostname: ip, port } = new URL(`http://${nodes.nodes[0]?.httpAddress}`);
  const admin = new HttpAdminClient({
    port: Number(port),
    accessOf: () => ({ tls: null, token: TOKEN }),
  });
  const observed = {
    cluster: { metadata: { namespace: 'ocean', name: 'sea', generation: 1 }, spec: { grants } },
    pods: [{ ordinal: 1, ip }],
    admin: { cluster: await admin.cluster(ip) },
  } as unknown as Observed;
  const term = { isHeld: true, signal: new AbortController().signal };
  const applier = new Applier({ api: {} as KubeApi, admin, term, logger: SILENT });
  await keepTeams({ applier, logger: SILENT }, observed);
  return grantsEnforced(observed)?.[1] ?? '';
}

/** @returns the error's message, or null. */
async function registerLargeSchema(user: string, subject: string): Promise<string | null> {
  const doc = randomBytes(SCHEMA_RANDOM_BYTES).toString('base64');
  const schema = { type: 'record', name: `R${randomBytes(8).toString('hex')}`, doc, fields: [] };
  const { hostname } = new URL(`http://${nodes.addresses[0]}`);
  const response = await fetch(`http://${hostname}:${registryPort}/subjects/${subject}/versions`, {
    method: 'POST',
    headers: {
      authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}`,
      'content-type': 'application/json',
    },
    body: JSON.stringify({ schema: JSON.stringify(schema) }),
  });
  const { message = '' } = (await response.json()) as { message?: string };
  return response.ok ? null : message;
}

test(
  'the password users of a grant without a storage quota fill one share together',
  async () => {
    const grants = [
      { namespace: 'shop', prefixes: ['shop-', 'store-'] },
      { namespace: 'billing', prefixes: ['billing-'] },
    ];
    await waitFor('the grants are enforced', TEST_MS_MAX, async () => {
      return (await reconcile(grants)) === 'Enforced';
    });
    let refusal: string | null = null;
    for (let count = 0; refusal === null && count < SCHEMA_COUNT_MAX; count += 1) {
      const user = SHOP_USERS[count % SHOP_USERS.length] ?? '';
      refusal = await registerLargeSchema(user, `${user}-${count}-value`);
    }
    expect(refusal).toContain('team shop/* has reached its share');
    expect(await registerLargeSchema('billing-a', 'billing-a-value')).toBeNull();

    expect(await reconcile(grants.slice(1))).toBe('Pending');
    expect(await reconcile(grants.slice(1))).toBe('Enforced');
    expect(await registerLargeSchema('shop-a', 'shop-alone-value')).toBeNull();
  },
  TEST_MS_MAX,
);
