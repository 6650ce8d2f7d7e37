/** Sessions with OIDC tokens in each front end, on virtual time. A token is `SUBJECT/EXPIRY`. */
import { beforeEach, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { OAUTHBEARER, bearerMessage } from '../../protocol/oauthBearer.ts';
import { HttpCluster } from '../testing/httpCluster.ts';
import type { SimKafkaClient } from '../sim/simKafkaClient.ts';
import { LoginSession } from './loginSession.ts';

const LIFETIME_MS = 10_000;
const REJECTED = { errorCode: KAFKA_ERROR.SASL_AUTHENTICATION_FAILED };
const CLOSED = { code: 'CONNECTION_FAILED' };
/** Makes a simulated connection encrypted. */
const TLS = 'somebody';
let node: HttpCluster;
let downUntilMs: number;

const tokenOf = (subject = 'cy') => `${subject}/${Math.floor(node.nowMs) + LIFETIME_MS}`;
const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });

beforeEach(async () => {
  downUntilMs = 0;
  node = await new HttpCluster('on', {
    verifyToken(token) {
      const [subject = '', expiry] = token.split('/');
      const lifetimeMs = Number(expiry) - Math.floor(node.nowMs);
      if (node.nowMs < downUntilMs) throw new WalrusError('CONNECTION_FAILED', 'down');
      if (lifetimeMs <= 0) throw new WalrusError('AUTHENTICATION_FAILED', 'expired');
      return Promise.resolve({ user: `corp:${subject}`, groups: [], lifetimeMs });
    },
  }).start();
  node.allow('corp:cy', [{ operation: 'Read', resource: 'topic', name: 'orders' }]);
});

async function sasl(client: SimKafkaClient, token: string) {
  await node.wait(client.call(KAFKA_APIS.SaslHandshake, 1, { mechanism: OAUTHBEARER }));
  return node.wait(
    client.call(KAFKA_APIS.SaslAuthenticate, 2, { authBytes: bearerMessage(token) }),
  );
}

test('a Kafka connection lasts while the same user re-authenticates', async () => {
  const client = node.kafka(TLS);
  const metadata = () => node.wait(client.call(KAFKA_APIS.Metadata, 4, { topics: null }));
  for (let round = 0; round < 3; round += 1) {
    const { sessionLifetimeMs } = await sasl(client, tokenOf());
    expect(sessionLifetimeMs).toBeCloseTo(LIFETIME_MS, -3);
    await node.run(0.8 * LIFETIME_MS);
  }
  expect(await sasl(client, tokenOf('other'))).toMatchObject(REJECTED);
  expect(await node.wait(node.sasl(client, 'PLAIN'))).toBe(REJECTED.errorCode);
  expect((await metadata()).topics).toMatchObject([{ name: 'orders' }]);
  await node.run(0.3 * LIFETIME_MS);
  await expect(metadata()).rejects.toMatchObject(CLOSED);
});

test('a token needs TLS, and never passes for a user with a password', async () => {
  expect(await sasl(node.kafka(), tokenOf())).toMatchObject(REJECTED);
  await node.putUser('corp:cy');
  expect(await sasl(node.kafka(TLS), tokenOf())).toMatchObject(REJECTED);
});

test.each([
  ['n,a=cy,', 'Bearer', null],
  ['n,a=corp:cy,', 'Bearer', null],
  ['n,a=root,', 'Bearer', "not the token's user"],
  ['p=tls-unique,,', 'Bearer', 'message is invalid'],
  ['n,,', 'Basic', 'message is invalid'],
])('the SASL header %s with the scheme %s has the error %j', async (header, scheme, reason) => {
  const client = node.kafka(TLS);
  const authBytes = encodeUtf8(`${header}\x01auth=${scheme} ${tokenOf()}\x01\x01`);
  await node.wait(client.call(KAFKA_APIS.SaslHandshake, 1, { mechanism: OAUTHBEARER }));
  const response = await node.wait(client.call(KAFKA_APIS.SaslAuthenticate, 2, { authBytes }));
  const errorMessage: unknown = expect.stringContaining(reason ?? '');
  expect(response).toMatchObject(
    reason === null ? { errorCode: KAFKA_ERROR.NONE } : { ...REJECTED, errorMessage },
  );
});

test('a token that is verified after its connection has closed starts no timer', async () => {
  const session = new LoginSession(node.cluster.machines[0]!.clock!);
  session.end();
  session.renew(10);
  await node.run(100);
  expect(session.expiry).toBeNull();
});

test('an issuer that is down causes no final failure', async () => {
  downUntilMs = node.nowMs + 3000;
  await expect(sasl(node.kafka(TLS), tokenOf())).rejects.toMatchObject(CLOSED);
  expect((await node.send('GET /topics', {}, bearer(tokenOf()))).status).toBe(503);
  const client = node.library({ tls: true, token: tokenOf() }, TLS);
  expect(await node.wait(client.admin.listTopics())).toHaveLength(1);
});

test('the library renews its token on the same connection, though the function fails', async () => {
  let callCount = 0;
  const token = () => ((callCount += 1) % 2 === 1 ? Promise.reject(new Error('down')) : tokenOf());
  const client = node.library({ tls: true, token }, TLS);
  expect(await node.wait(client.admin.listTopics())).toHaveLength(1);
  await node.run(3 * LIFETIME_MS);
  downUntilMs = Infinity; // a new connection would fail
  expect(await node.wait(client.admin.listTopics())).toHaveLength(1);
  client.abort();
  callCount = 0;
  await node.run(LIFETIME_MS);
  expect(callCount).toBe(0);
});

test('the library reports a token that has expired, and sends none without TLS', async () => {
  const client = node.library({ tls: true, token: tokenOf() }, TLS);
  await node.wait(client.admin.listTopics());
  await node.run(LIFETIME_MS + 1000);
  await expect(node.wait(client.admin.listTopics())).rejects.toMatchObject({
    code: 'AUTHENTICATION_FAILED',
  });
  expect(() => node.library({ token: tokenOf() })).toThrow('needs the option tls');
});

test.each([
  ['it is empty', () => ''],
  ['give only the token', () => `Bearer ${tokenOf()}`],
  ['down', () => Promise.reject(new Error('down'))],
])('the library blames no node for a missing token: %s', async (why, token) => {
  const client = node.library({ tls: true, token, requestTimeoutMs: 1000 }, TLS);
  await expect(node.wait(client.admin.listTopics())).rejects.toThrow(
    new RegExp(`^Cannot get a token: ${why}`),
  );
});

test('an event stream ends when its token expires', async () => {
  const sending = bearer(tokenOf());
  const startMs = node.nowMs;
  const stream = node.open('GET /topics/orders/tail', {}, sending);
  await node.wait(stream.ended.promise);
  expect(stream.status).toBe(200);
  expect(node.nowMs - startMs).toBeCloseTo(LIFETIME_MS, -3);
  expect((await node.send('GET /topics/orders/tail', {}, sending)).status).toBe(401);
  expect((await node.send('GET /topics/orders', {}, bearer(tokenOf('root')))).status).toBe(403);
});
