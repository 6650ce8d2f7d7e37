/** Every route works as documented, and users, ACLs, quotas and the audit log apply to it. */
import fs from 'node:fs';
import { beforeAll, expect, test } from '@jest/globals';
import type { Access, Operation } from '../../../base/access/access.ts';
import { SeededRandom, pick } from '../../../base/system/random.ts';
import { testSeed } from '../../../base/testing/seeds.ts';
import { KIB } from '../../../base/units.ts';
import type { Session, Token } from '../../../protocol/http/access.ts';
import type { Cluster } from '../../../protocol/http/cluster.ts';
import type { HttpDeadLetters } from '../../../protocol/http/queues.ts';
import { clientKeyOf } from '../../../protocol/scram.ts';
import { signToken } from '../../security/sessionTokens.ts';
import { SimStore } from '../../sim/simStore.ts';
import { FakeExchange, basic } from '../../testing/httpCluster.ts';
import { RegistryCluster } from '../../testing/registryCluster.ts';
import { ANN, MECHANISM, math } from '../../testing/securedNode.ts';
import { ROUTES } from './routes.ts';
import { hostProblem, originProblem } from './sameOrigin.ts';

const topic = (operation: Operation, name = 'orders'): Access => ({
  operation,
  resource: 'topic',
  name,
});
const group = (operation: Operation): Access => ({ operation, resource: 'group', name: 'g' });
const cluster = (operation: Operation): Access => ({ operation, resource: 'cluster', name: '' });
const ACL = {
  principal: 'cy',
  effect: 'allow',
  operation: 'Read',
  resource: 'topic',
  pattern: 'prefix',
  name: 'o',
};
const CONFIGS = { configs: { 'retention.ms': '86400000' } };

/** A request for each route, the ACLs that it needs, and its body. They run in this order. */
const SAMPLES: readonly [string, Access[], object?][] = [
  [
    'POST /topics',
    [topic('Create', 'new')],
    { name: 'new', partitions: 2, replicationFactor: 1, ...CONFIGS },
  ],
  [
    'PATCH /topics/new',
    [topic('Alter', 'new')],
    { partitions: 3, replicationFactor: 1, ...CONFIGS },
  ],
  ['DELETE /topics/new', [topic('Delete', 'new')]],
  ['GET /topic-restores', [cluster('Alter')]],
  ['POST /topic-restores', [cluster('Alter')], { topic: 'new', as: 'back', withGroups: true }],
  [
    'POST /topics/orders/records',
    [topic('Write')],
    {
      key: 'k',
      value: { base64: 'AA==' },
      partition: 0,
      timestampMs: 1,
      headers: [{ key: 'h', value: 'v' }],
    },
  ],
  ['POST /topics/orders/values', [topic('Write')]],
  ['GET /topics/orders/records', [topic('Read')]],
  ['GET /topics/orders/tail', [topic('Read')]],
  ['GET /topics/orders/partitions/0/records/0', [topic('Read')]],
  ['GET /topics/orders/partitions/0/records/0/value', [topic('Read')]],
  ['GET /topics/orders/schemas/1', [topic('Read')]],
  ['GET /topics/orders/schemas', [topic('Write')]],
  ['GET /subjects', []],
  ['GET /subjects/orders-value', [topic('Read')]],
  ['GET /subjects/orders-value/versions/1', [topic('Read')]],
  ['GET /topics', []],
  ['GET /topics/orders', [topic('Describe')]],
  ['GET /topics/orders/configs', [topic('DescribeConfigs')]],
  ['GET /topics/orders/partitions/0/segments', [topic('Describe')]],
  ['GET /topic-defaults', []],
  ['PATCH /topic-defaults', [cluster('AlterConfigs')], CONFIGS],
  [
    'POST /groups/g/reset',
    [group('Read'), topic('Read')],
    { topic: 'orders', partition: 0, to: 'earliest' },
  ],
  ['GET /groups', []],
  ['GET /topics/orders/consumers', [topic('Describe')]],
  ['GET /clients', [cluster('Describe')]],
  ['GET /clients/top', [cluster('Describe')]],
  ['GET /groups/g', [group('Describe')]],
  ['GET /load', [cluster('Describe')]],
  ['GET /cluster', [cluster('Describe')]],
  ['DELETE /groups/g', [group('Delete')]],
  [
    'PATCH /queues/g',
    [group('AlterConfigs')],
    { configs: { 'share.auto.offset.reset': 'earliest' } },
  ],
  ['POST /queues/g/receive', [group('Read'), topic('Read')], { topic: 'orders', limit: 100 }],
  ['GET /mirrors', []],
  ['GET /queues', []],
  ['GET /queues/g', [group('Describe')]],
  ['GET /queues/g/jobs', [group('Describe')]],
  [
    'POST /queues/g/fail',
    [group('Read'), topic('Read')],
    { topic: 'orders', partition: 0, offset: 0 },
  ],
  [
    'POST /queues/g/acknowledge',
    [group('Read'), topic('Read')],
    { receipts: ['orders:0:0:settled'] },
  ],
  ['GET /queues/g/failed', [group('Describe')]],
  ['POST /queues/g/failed', [group('Read')], { action: 'redrive' }],
  ['DELETE /queues/g', [group('Delete')]],
  ['GET /traffic', []],
  ['GET /session', []],
  ['PUT /users/cy', [cluster('Alter')], { password: 'secret' }],
  ['GET /users', [cluster('Describe')]],
  ['DELETE /users/cy', [cluster('Alter')]],
  ['PATCH /acls', [cluster('Alter')], { add: [ACL], remove: [] }],
  ['GET /acls', [cluster('Describe')]],
  ['PATCH /quotas/cy', [cluster('AlterConfigs')], { connections: 5, produceBytesPerSecond: null }],
  [
    'PATCH /client-quotas',
    [cluster('AlterConfigs')],
    { clientId: 'app', limits: { requestsPerSecond: 5 } },
  ],
  ['PATCH /storage-quotas', [cluster('AlterConfigs')], { prefix: 'shop.', limitBytes: 2 ** 30 }],
  ['GET /storage-quotas', [cluster('DescribeConfigs')]],
  ['GET /quotas', [cluster('DescribeConfigs')]],
  ['GET /openapi.json', []],
];

let http: RegistryCluster;
let ann: ReturnType<typeof bearer>;
let root: typeof ann;
const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });
const authenticate = async (user: string) =>
  bearer((await http.ok<Token>('POST /session', { user, password: 'right' })).token);
const statusOf = async (...request: Parameters<RegistryCluster['send']>) =>
  (await http.send(...request)).status;

beforeAll(async () => {
  http = await new RegistryCluster('on', { nodeCount: 2, store: new SimStore(1) }).start();
  await http.run(3000); // for the first backup
  await http.putUser('root');
  ann = await authenticate('ann');
  root = await authenticate('root');
  await register('orders-value', '"long"');
});

async function register(subject: string, schema: string): Promise<void> {
  await http.get(`POST /subjects/${subject}/versions`, { schema }, root);
}

test('every route needs exactly its ACLs, and responds as documented', async () => {
  const covered = SAMPLES.map(([line]) => new FakeExchange(line, {}, {})).map(
    ({ method, path }) => `${method} ${path}`,
  );
  const letters = ['GET', 'POST'].map((method) => `${method} /queues/{queue}/dead-letters`);
  expect([...covered, ...letters, 'POST /session', 'DELETE /session'].sort()).toEqual(
    ROUTES.map(({ method, path }) => `${method} ${path}`).sort(),
  );
  for (const [line, needs, body] of SAMPLES) {
    for (const missing of needs) {
      const weaker = missing.operation.startsWith('Describe')
        ? []
        : [{ ...missing, operation: 'Describe' as const }];
      http.allow('ann', [...needs.filter((need) => need !== missing), ...weaker]);
      expect([line, await statusOf(line, body, ann), await statusOf(line, body)]).toEqual([
        line,
        403,
        401,
      ]);
      if (line.startsWith('GET /subjects/')) continue; // Write reads a subject too
      http.allowWithout('ann', needs, missing);
      expect([line, missing, await statusOf(line, body, ann)]).toEqual([line, missing, 403]);
    }
    http.allow('ann', needs);
    if (line.endsWith('/tail')) continue;
    await http.ok(line, body, ann);
    if (line.startsWith('GET')) await http.ok(line, body, root);
  }
  const event = { user: 'ann', what: 'DeleteTopic', address: 'browser:1' };
  expect(http.audit).toContainEqual(
    expect.objectContaining({ ...event, event: 'change', on: 'topic new' }),
  );
  expect(http.audit).toContainEqual(expect.objectContaining({ ...event, event: 'refusal' }));
});

test('lists show nothing that the caller may not describe', async () => {
  await http.ok('POST /groups/hidden/reset', { topic: 'orders', to: 'latest' }, root);
  for (const line of ['GET /topics', 'GET /groups', 'GET /traffic', 'GET /subjects']) {
    expect(JSON.stringify(await http.ok(line, {}, root))).toContain('orders');
    expect(JSON.stringify(await http.ok(line))).not.toMatch(/orders|hidden/);
  }
});

test('dead letters need exactly the ACLs of a redrive', async () => {
  const configs = { 'errors.deadletterqueue.topic.name': 'dead' };
  await http.ok('POST /topics', { name: 'dead' }, root);
  await http.ok('PATCH /queues/g', { configs }, root);
  const handled = (operation: Operation): Access => ({ ...group(operation), name: 'g.redrive' });
  const listing = [group('DescribeConfigs'), topic('Read', 'dead'), handled('Describe')];
  const { cursor } = await http.ok<HttpDeadLetters>('GET /queues/g/dead-letters', {}, root);
  for (const [method, needs] of [
    ['GET', listing],
    ['POST', [group('Describe'), topic('Read', 'dead'), handled('Read')]],
  ] as const) {
    const line = `${method} /queues/g/dead-letters`;
    for (const missing of needs) {
      http.allow(
        'ann',
        needs.filter((need) => need !== missing),
      );
      expect([line, missing, await statusOf(line, { cursor }, ann)]).toEqual([line, missing, 403]);
    }
    http.allow('ann', needs);
    await http.ok(line, { cursor }, ann);
  }
});

test('the session and the overview say whether ACLs may hide something', async () => {
  const all = [topic('Describe', '*'), { ...group('Describe'), name: '*' }, cluster('Describe')];
  const answers = async (who: typeof ann) => [
    (await http.ok<Session>('GET /session', {}, who)).isLimited,
    (await http.ok<Cluster>('GET /cluster', {}, who)).skipped.join().includes('your ACLs hide'),
  ];
  http.allow('ann', all);
  expect([await answers(root), await answers(ann)]).toEqual([
    [false, false],
    [false, false],
  ]);
  http.allowWithout('ann', all, topic('Describe', 'secret'));
  expect(await answers(ann)).toEqual([true, true]);
  http.allow('ann', [cluster('Describe')]);
  expect(await answers(ann)).toEqual([true, true]);
});

test("the built-in registry shows a reader of a topic only that reader's schemas", async () => {
  await register('other-value', '"string"');
  const { schemaOf } = http.options;
  http.options.schemaOf = null;
  http.allow('ann', [topic('Read')]);
  expect(await http.ok('GET /topics/orders/schemas/1', {}, ann)).toMatchObject({
    schema: '"long"',
  });
  expect(await statusOf('GET /topics/orders/schemas/2', {}, ann)).toBe(403);
  http.options.schemaOf = schemaOf;
});

test('the records of a denied producer are not even parsed', async () => {
  expect(await statusOf('POST /topics/orders/records', Uint8Array.of(0))).toBe(401);
});

test('a tail ends when its ACL is removed', async () => {
  http.allow('ann', [topic('Read')]);
  const tail = http.open('GET /topics/orders/tail', {}, ann);
  await http.run(100);
  http.allow('ann', []);
  await http.wait(tail.ended.promise);
  expect(tail.text).toMatch(/^id: [^]*event: failure\ndata: {"code":"NOT_AUTHORIZED"/);
});

test('a token works on every node until the password changes', async () => {
  const bob = await authenticate('bob');
  expect(await http.ok('GET /session', {}, { ...bob, node: 1 })).toMatchObject({ user: 'bob' });
  await http.ok('PUT /users/bob', { password: 'a:b' }, root);
  expect(await statusOf('GET /session', {}, bob)).toBe(401);
  expect(await http.ok('GET /session', {}, basic('bob', 'a:b'))).toMatchObject({ user: 'bob' });
});

test('signing out ends one token on every node, and its tail', async () => {
  http.allow('ann', [topic('Read')]);
  const first = await authenticate('ann');
  const second = await authenticate('ann');
  const tail = http.open('GET /topics/orders/tail', {}, first);
  await http.run(100);
  await http.ok('DELETE /session', {}, first);
  await http.ok('POST /topics/orders/records', { value: 'too late' }, root);
  await http.wait(tail.ended.promise);
  expect(tail.text).toMatch(/event: failure\ndata: {"code":"AUTHENTICATION_FAILED"/);
  expect(tail.text).not.toContain('too late');
  const statuses = [];
  for (const caller of [first, { ...first, node: 1 }, second])
    statuses.push(await statusOf('GET /session', {}, caller));
  expect(statuses).toEqual([401, 401, 200]);
});

test.each(['token', 'password'])(
  'a tail with a %s ends when the password changes',
  async (kind) => {
    await http.putUser('eve');
    http.allow('eve', [topic('Read')]);
    const eve = kind === 'token' ? await authenticate('eve') : basic('eve', 'right');
    const tail = http.open('GET /topics/orders/tail', {}, eve);
    await http.run(500);
    await http.putUser('eve', 'new');
    await http.wait(tail.ended.promise);
    expect(tail.text).toMatch(/^id: [^]*event: failure\ndata: {"code":"AUTHENTICATION_FAILED"/);
  },
);

test("an outside registry shows a reader of a topic only that reader's schemas", async () => {
  const { schemaOf } = http.options;
  http.options.schemaOf = (id, authorize) => {
    authorize?.(id === 1 ? ['salaries-value', 'orders-value'] : ['salaries-value']);
    return schemaOf!(id, null);
  };
  http.allow('ann', [topic('Read')]);
  expect(await statusOf('GET /topics/orders/schemas/1', {}, ann)).toBe(200);
  const denied = await http.send('GET /topics/orders/schemas/2', {}, ann);
  expect([denied.status, JSON.stringify(denied.body).includes('salaries')]).toEqual([403, false]);
  http.options.schemaOf = schemaOf;
});

test('wrong, altered, expired and unencrypted credentials are rejected', async () => {
  const token = ann.headers.authorization.slice('Bearer '.length);
  const credential = {
    userName: 'ann',
    mechanism: MECHANISM,
    verifier: ANN.sha256,
    account: null,
  } as const;
  const signed = (clientKey: Uint8Array, expiresAtMs = 9e12) =>
    bearer(signToken(math, credential, { clientKey, expiresAtMs }));
  const clientKey = clientKeyOf(math, MECHANISM, 'right', ANN.sha256);
  expect(await statusOf('GET /session', {}, signed(clientKey))).toBe(200);
  for (const sending of [
    basic('ann', 'wrong'),
    basic('nobody'),
    { headers: { authorization: `Token ${token}` } },
    bearer('x'),
    signed(clientKey, 1),
    // What the verifier alone can make. With zeros, the proof is the bare MAC.
    ...[ANN.sha256.storedKey, ANN.sha256.serverKey, new Uint8Array(32)].map((key) => signed(key)),
    bearer(token.replace('616e6e', '726f6f74')),
    bearer(token.replace(/\.(\d+)\./, '.9$1.')),
    { ...ann, isPrivate: false },
    { ...basic('ann'), isPrivate: false },
  ]) {
    expect([sending, await statusOf('GET /session', {}, sending)]).toEqual([sending, 401]);
  }
  expect(
    await statusOf('POST /session', { user: 'ann', password: 'right' }, { isPrivate: false }),
  ).toBe(401);
});

test('a proxy that claims HTTPS is named, but not believed', async () => {
  const headers = { ...ann.headers, 'x-forwarded-proto': 'https' };
  const { status, body } = await http.send('GET /session', {}, { headers, isPrivate: false });
  expect(status).toBe(401);
  expect(JSON.stringify(body)).toContain('if browser is a proxy');
});

test('an authenticated request opens no session', async () => {
  const { status, body } = await http.send(
    'POST /session',
    { user: 'root', password: 'right' },
    ann,
  );
  expect(status).toBe(400);
  expect(JSON.stringify(body)).toContain('without an Authorization header');
});

test('a password that was sent without TLS is not stored', async () => {
  http.allow('anonymous', [cluster('Alter')]);
  const status = await statusOf('PUT /users/dora', { password: 'secret' }, { isPrivate: false });
  http.allow('anonymous', []);
  expect([status, http.metadata.users.has('dora')]).toEqual([400, false]);
});

test('one invalid ACL rejects the whole change', async () => {
  http.allow('ann', []);
  const add = [ACL, { ...ACL, operation: 'Operate' }];
  const { status, body } = await http.send('PATCH /acls', { add }, root);
  expect([status, http.metadata.acls.size]).toEqual([400, 0]);
  expect(JSON.stringify(body)).toContain('Operate applies only to the cluster');
});

test.each(['requiresUser', 'requiresPrivacy'] as const)(
  '%s holds on the HTTP port too',
  async (option) => {
    http.options[option] = true;
    const statuses = [
      await statusOf('GET /topics', {}, { isPrivate: false }),
      await statusOf('GET /topics', {}, ann),
    ];
    http.options[option] = false;
    expect(statuses).toEqual([401, 200]);
  },
);

test('quotas throttle bytes and requests, and limit concurrent requests', async () => {
  http.allow('ann', [topic('Read'), topic('Write')]);
  for (const [quota, limit, line] of [
    ['produceBytesPerSecond', 64 * KIB, 'POST /topics/orders/values'],
    ['consumeBytesPerSecond', 64 * KIB, 'GET /topics/orders/records?from=-1&search=absent'],
    ['requestsPerSecond', 1, 'GET /session'],
  ] as const) {
    await http.ok('PATCH /quotas/ann', { [quota]: limit }, root);
    const startMs = http.nowMs;
    // A read waits for the bytes of earlier ones.
    const count = quota === 'consumeBytesPerSecond' ? 5 : 4;
    for (let i = 0; i < count; i += 1) await http.ok(line, new Uint8Array(64 * KIB), ann);
    expect([quota, Math.round((http.nowMs - startMs) / 1000)]).toEqual([quota, 3]);
    await http.ok('PATCH /quotas/ann', { [quota]: null, connections: 1 }, root);
  }
  const tail = http.open('GET /topics/orders/tail', {}, ann);
  await http.run(100);
  expect(await statusOf('GET /topics', {}, ann)).toBe(429);
  tail.abort();
  await http.run(100);
  expect(await statusOf('GET /topics', {}, ann)).toBe(200);
});

test('unusual values in any field or parameter cause no internal error', async () => {
  const odd: (string | number | object | null)[] = [
    null,
    -1,
    0,
    1.5,
    2 ** 32,
    2 ** 53 - 1,
    '',
    '__proto__',
    '$text',
    '1969-01-01T00:00Z',
    '9999-12-31T00:00Z',
    '\ud800',
    'x'.repeat(40_000),
    [],
    {},
    { constructor: null },
    { toString: '1' },
  ];
  const random = new SeededRandom(testSeed());
  for (const [line, , body] of SAMPLES.filter(([each]) => !each.endsWith('/tail'))) {
    const { method, path } = new FakeExchange(line, {}, {});
    const params = Object.keys(
      ROUTES.find((each) => each.method === method && each.path === path)!.params ?? {},
    );
    for (const value of odd) {
      for (const field of Object.keys(body ?? {}))
        expect(await statusOf(line, { ...body, [field]: value }, root)).toBeLessThan(500);
      if (params.length === 0 || typeof value === 'object') continue;
      const name = pick(random, params);
      const url = line
        .split('/')
        .map((part, at) => (path.split('/')[at] === `{${name}}` ? '-' : part))
        .join('/');
      expect(await statusOf(`${url}?${name}=${value}`, body, root)).toBeLessThan(500);
    }
  }
});

test.each<[Record<string, string>, boolean]>([
  [{ host: '127.0.0.1:9191' }, true],
  [{ host: '[::1]:9191', origin: 'http://[::1]:9191' }, true],
  [
    { host: 'Walrus.example', origin: 'https://walrus.example', 'sec-fetch-site': 'same-origin' },
    true,
  ],
  [{}, false],
  [{ host: 'other.example:9191', origin: 'http://other.example:9191' }, false],
  [{ host: '127.0.0.1.other.example' }, false],
  [{ host: 'localhost:9191', origin: 'http://localhost:3000' }, false],
  [{ host: 'localhost:9191', origin: 'null' }, false],
  [{ host: 'localhost:9191', 'sec-fetch-site': 'same-site' }, false],
])('the headers %j pass: %s', (headers, passes) => {
  const header = (name: string) => headers[name];
  expect((hostProblem(header, ['walrus.example', '']) ?? originProblem(header)) === null).toBe(
    passes,
  );
});

test('docs/reference/http-routes.md lists every route', () => {
  const file = 'docs/reference/http-routes.md';
  const rows = ROUTES.map(
    ({ method, path, summary }) => `| \`${method} ${path}\` | ${summary} |\n`,
  ).join('');
  if (process.env['UPDATE_GOLDEN'] === '1')
    fs.writeFileSync(
      file,
      fs.readFileSync(file, 'utf8').replace(/(\| Route .*\n.*\n)(\|.*\n)*/, `$1${rows}`),
    );
  expect(fs.readFileSync(file, 'utf8')).toContain(`|---|\n${rows}\n`);
});
