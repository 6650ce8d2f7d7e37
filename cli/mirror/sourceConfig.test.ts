/**
 * The stores in testdata come from keytool 17, with two iterations for speed. They have one
 * self-signed certificate for 127.0.0.1, whose key is used nowhere else.
 */
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import tls from 'node:tls';
import { afterAll, expect, test } from '@jest/globals';
import { assertDefined } from '../../base/assert.ts';
import { fuzz } from '../../protocol/testing/fuzz.ts';
import { followSourceConfig } from './sourceConfig.ts';
import { selectionFrom } from './sourceFlags.ts';
import { readStore } from './stores/readStore.ts';
import { clientCredentials } from './tokens.ts';

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-properties-'));
const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) server.close();
  fs.rmSync(directory, { recursive: true });
});

function write(name: string, content: string | Buffer): string {
  fs.writeFileSync(path.join(directory, name), content);
  return path.join(directory, name);
}

const configOf = (text: string) => followSourceConfig(write('client.properties', text))();
const contentOf = (name: string) => fs.readFileSync(path.join(directory, name));

const stores = JSON.parse(
  fs.readFileSync(new URL('testdata/stores.json', import.meta.url), 'utf8'),
) as Record<string, string>;
for (const [name, base64] of Object.entries(stores)) write(name, Buffer.from(base64, 'base64'));
const own = readStore(contentOf('key.p12'), 'store-secret');
const CERTIFICATE = own.certificates.map(String).join('');
const KEY = assertDefined(
  own.keys[0],
  'It has a key',
)('store-secret').export({
  type: 'pkcs8',
  format: 'pem',
  cipher: 'aes-128-cbc',
  passphrase: 'key-secret',
});
write('cert.pem', CERTIFICATE);
write('both.pem', KEY + CERTIFICATE);

const SSL = 'security.protocol=SSL\n';
const SASL = 'security.protocol=sasl_plaintext\nsasl.mechanism=';
const JAAS = 'sasl.jaas.config=org.apache.kafka.common.security.';
const OAUTH = `${SASL}OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=`;
const KEY_PASSWORD = 'ssl.key.password=key-secret\n';
const store = (kind: string, file: string, password = 'store-secret') =>
  `ssl.${kind}store.location=${file}\nssl.${kind}store.password=${password}\n`;
const inline = (name: string, pem: string) => `${name}=${pem.trim().replaceAll('\n', ' \\\n')}\n`;
const PKCS12 = store('trust', 'trust.p12') + store('key', 'key.p12');

async function listen(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** @returns the cipher suite, from a server that requires the client's certificate. */
async function handshake(text: string, servername = ''): Promise<string> {
  const options = {
    pfx: contentOf('key.p12'),
    passphrase: 'store-secret',
    ca: CERTIFICATE,
    requestCert: true,
  };
  const server = tls.createServer(options, (socket) =>
    socket.on('error', () => undefined).end(socket.getCipher().standardName),
  );
  return textOf(
    tls.connect({
      ...configOf(SSL + text).tls,
      host: '127.0.0.1',
      port: await listen(server),
      servername,
    }),
  );
}

test.each([
  ['PKCS12', PKCS12],
  [
    'JKS, from another directory',
    store('trust', path.join(directory, 'gone/trust.jks'), '') +
      store('key', 'key.jks') +
      KEY_PASSWORD,
  ],
  ['PEM files', store('trust', 'cert.pem', '') + store('key', 'both.pem', '') + KEY_PASSWORD],
  [
    'inline PEM',
    inline('ssl.truststore.certificates', CERTIFICATE) +
      inline('ssl.keystore.certificate.chain', CERTIFICATE) +
      inline('ssl.keystore.key', KEY) +
      KEY_PASSWORD,
  ],
  [
    "librdkafka's names",
    `${KEY_PASSWORD}ssl.ca.location=cert.pem\nssl.certificate.location=cert.pem\nssl.key.location=both.pem`,
  ],
])('mTLS works with %s', async (_, text) => {
  expect(await handshake(text)).toMatch(/^TLS_/);
});

test("a broker's certificate and name are verified unless the file says otherwise", async () => {
  const anyName = 'ssl.endpoint.identification.algorithm=';
  await expect(handshake(store('key', 'key.p12') + anyName)).rejects.toThrow(/self.signed/);
  await expect(handshake(PKCS12, 'other')).rejects.toThrow('does not match');
  expect(await handshake(PKCS12 + anyName, 'other')).toMatch(/^TLS_/);
});

test("Java's protocols and cipher suites apply", async () => {
  const suite = 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384';
  expect(
    await handshake(`${PKCS12}ssl.enabled.protocols=TLSv1.2,TLSv1.1\nssl.cipher.suites=${suite}`),
  ).toBe(suite);
});

test.each([
  `${JAAS}scram.ScramLoginModule required \\\r\n username="ann" password="a b";`,
  'sasl.username=ann\nsasl.password=a b',
])('credentials are read, and irrelevant options ignored: %j', (text) => {
  const others =
    'acks=all\nkey.serializer=X\ngroup.id=g\nschema.registry.url=x\nsasl.kerberos.service.name=kafka';
  expect(configOf(`${SASL}SCRAM-SHA-512\n${text}\n${others}\nbootstrap.servers=k:1`)).toEqual({
    brokers: 'k:1',
    options: expect.anything(),
    sasl: { mechanism: 'SCRAM-SHA-512', user: 'ann', password: 'a b' },
  });
});

test.each([
  [`${SASL}GSSAPI`, /sasl.mechanism: .*Kerberos/],
  [`${SASL}AWS_MSK_IAM`, /sasl.mechanism must be one of/],
  [`${SASL}PLAIN`, /needs username and password/],
  [`${SASL}PLAIN\nsasl.jaas.config=my.Module required password="hunter2";`, /module my.Module/],
  [
    `${SASL}PLAIN\n${JAAS}plain.PlainLoginModule required password="hunter2`,
    /sasl.jaas.config must/,
  ],
  [
    `${SASL}SCRAM-SHA-256\n${JAAS}scram.ScramLoginModule required tokenauth=true;`,
    /option tokenauth/,
  ],
  [`${SASL}OAUTHBEARER`, /needs sasl.oauthbearer.token.endpoint.url/],
  ['sasl.login.callback.handler.class=my.Handler', /handler.class on line 1: .*plug-ins/],
  ['config.providers=file', /config.providers on line 1/],
  ['\nsasl.pasword=hunter2', /sasl.pasword on line 2: .*did you mean sasl.password/],
  ['hunter2', /line 1 is not a known option/],
  ['sasl.password=hunter2', /sasl.password needs security.protocol/],
  [String.raw`ssl.key.password=hunter2\u`, /line 1 has an incomplete/],
  [
    SSL + store('trust', 'absent.jks'),
    /ssl.truststore.location: Cannot read absent.jks: there is no such file/,
  ],
  [SSL + store('trust', 'trust.jks', 'hunter2'), /ssl.truststore.location: .*password is wrong/],
  [SSL + store('trust', 'trust.p12', 'hunter2'), /ssl.truststore.location: .*password is wrong/],
  [SSL + store('trust', 'legacy.p12'), /RC2.*keytool -importkeystore/],
  [SSL + store('key', 'key.jks'), /ssl.keystore.location: .*check ssl.key.password/],
  [SSL + store('key', 'trust.p12'), /must have one private key, but has 0/],
])('%j gets an error with the cause and without the secret', (text, message) => {
  expect(() => configOf(text)).toThrow(message);
  expect(() => configOf(text)).not.toThrow(/hunter2|-secret/);
});

test('a rotated password is followed, and a half-written file is not', () => {
  let nowMs = 0;
  const start = `${SASL}PLAIN\nsasl.username=ann\nsasl.password=`;
  const current = followSourceConfig(write('rotated', `${start}old`), () => (nowMs += 60_000));
  const seen = ['', start, `${start}new`].map((text) => {
    write('rotated', text);
    return current().sasl;
  });
  expect(seen).toMatchObject(['old', 'old', 'new'].map((password) => ({ password })));
});

function bearerOf(text: string) {
  const { sasl } = configOf(OAUTH + text);
  if (sasl?.mechanism !== 'OAUTHBEARER') throw new Error('Another mechanism');
  return sasl;
}

async function startIssuer(status: number, body: string) {
  const requests: string[] = [];
  const server = http.createServer((request, response) => {
    void textOf(request).then((form) => {
      requests.push(`${atob(request.headers.authorization?.slice('Basic '.length) ?? '')} ${form}`);
      response.writeHead(status).end(body);
    });
  });
  const url = new URL(`http://127.0.0.1:${await listen(server)}/token`);
  return { requests, url, auth: 'app:hunter2', scope: undefined, tls: {} };
}

test('a token file is read for each connection', async () => {
  const sasl = bearerOf(`file://${write('token', 'old')}`);
  write('token', 'new\n');
  expect(await sasl.token()).toBe('new');
});

test.each([
  `${JAAS}oauthbearer.OAuthBearerLoginModule required clientId=app clientSecret="s%" scope="a b" extension_pool=p;`,
  ['method=oidc', 'client.id=app', 'client.secret=s%', 'scope=a b', 'extensions=pool=p']
    .map((each) => `sasl.oauthbearer.${each}`)
    .join('\n'),
])('client credentials are exchanged for a token: %j', async (text) => {
  const { url, requests } = await startIssuer(200, '{"access_token":"t"}');
  const sasl = bearerOf(`${url.href}\n${text}`);
  expect([await sasl.token(), sasl.extensions, requests]).toEqual([
    't',
    [['pool', 'p']],
    ['app:s% grant_type=client_credentials&scope=a+b'],
  ]);
});

test("an issuer's certificate is verified with its own trust store", async () => {
  const identity = { pfx: contentOf('key.p12'), passphrase: 'store-secret' };
  const port = await listen(
    https.createServer(identity, (_, response) => response.end('{"access_token":"t"}')),
  );
  const start = `https://127.0.0.1:${port}/\n${JAAS}oauthbearer.OAuthBearerLoginModule required clientId=a clientSecret=b`;
  await expect(bearerOf(`${start};`).token()).rejects.toThrow(/self.signed/);
  expect(await bearerOf(`${start} ssl.truststore.location="trust.jks";`).token()).toBe('t');
  expect(await bearerOf(`${start};\nhttps.ca.location=cert.pem`).token()).toBe('t');
});

test('connections share a token for half of its lifetime', async () => {
  const issuer = await startIssuer(200, '{"access_token":"t","expires_in":20}');
  let nowMs = 0;
  const token = clientCredentials(issuer, () => nowMs);
  const counts = [];
  for (nowMs of [0, 9999, 10_000]) {
    await Promise.all([token(), token()]);
    counts.push(issuer.requests.length);
  }
  expect(counts).toEqual([1, 1, 2]);
});

test.each([
  [
    401,
    '{"error":"invalid_client","error_description":"hunter2"}',
    /status 401 \(invalid_client\)$/,
  ],
  [200, 'hunter2', /is not JSON$/],
  [200, 'null', /no access token$/],
])("an issuer's response %d %s is explained", async (status, body, message) => {
  await expect(clientCredentials(await startIssuer(status, body))()).rejects.toThrow(message);
});

test.each(['.*', 'a|b', ''])('--topics %j is rejected instead of matching nothing', (pattern) => {
  expect(() => selectionFrom(new Map([['topics', [pattern]]]))).toThrow('* as the only wildcard');
});

test('the readers of key stores survive damage', () => {
  const inputs = ['key.p12', 'key.jks', 'trust.p12', 'trust.jks', 'cert.pem'].map(
    (name) => new Uint8Array(contentOf(name)),
  );
  for (const password of ['store-secret', undefined]) {
    const { refused } = fuzz(1, inputs, (bytes) =>
      readStore(Buffer.from(bytes), password).keys.map((key) => key('key-secret')),
    );
    expect(refused).toBeGreaterThan(0);
  }
});
