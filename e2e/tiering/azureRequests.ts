/**
 * The requests of `AzureStore`: against Azurite, and against servers on loopback that respond as
 * Azure's documentation says where Azurite cannot.
 */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import process from 'node:process';
import { buffer } from 'node:stream/consumers';
import { ContainerSASPermissions } from '@azure/storage-blob';
import { concatBytes, decodeUtf8, encodeUtf8 } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { storeProblemOf } from '../../base/system/objectStore.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { MIB } from '../../base/units.ts';
import type { AzureSettings } from '../../node/io/store/azureClient.ts';
import { AzureStore } from '../../node/io/store/azureStore.ts';
import type { Azurite } from './azurite.ts';
import { step } from './step.ts';

const TENANT = '11111111-1111-1111-1111-111111111111';
const HOUR_S = 3600;

function textOf(pieces: readonly Uint8Array[] | null): string | null {
  return pieces && decodeUtf8(concatBytes(pieces));
}

/** The problem and the message of a failure. */
function explain(error: unknown): string {
  assert.ok(isWalrusError(error), String(error));
  return `${storeProblemOf(error) ?? ''}: ${error.message}`;
}

async function failureOf(request: Promise<unknown>): Promise<string> {
  return await request.then(() => 'it has succeeded', explain);
}

function reject(response: http.ServerResponse, status: number, code: string): void {
  response.writeHead(status, { 'x-ms-error-code': code, 'content-type': 'application/xml' });
  response.end(`<Error><Code>${code}</Code><Message>No\nRequestId:1</Message></Error>`);
}

/** Runs the server on loopback during `use`, which gets its address. */
async function serving(server: http.Server, use: (host: string) => Promise<void>): Promise<void> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    await use(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    server.close().closeAllConnections();
  }
}

export class AzureRequests {
  readonly #server: Azurite;
  readonly #directory: string;
  readonly #clock = new ManualClock();

  constructor(server: Azurite, directory: string) {
    this.#server = server;
    this.#directory = directory;
    server.writeKeys(directory, 'right');
  }

  /** The container must exist. */
  async run(): Promise<void> {
    await step('objects are stored, read in ranges, listed and deleted', () => this.#objects());
    await step('new keys are read, and a read-only SAS cannot write', () => this.#keys());
    await step('a SAS is announced, and then reported as expired', () => this.#expiry());
    await step('a workload identity is exchanged at its token server', () => this.#identity());
    await step("Azure's errors are classified, and none passes for damage", () => this.#errors());
    await step('a listing continues after an empty page', () => this.#pages());
    await step('uploads have a checksum, and survive throttling', () => this.#retries());
  }

  async #using(
    settings: Partial<AzureSettings>,
    use: (store: AzureStore) => Promise<void>,
  ): Promise<void> {
    const { location, tlsEndpoint, caFile } = this.#server;
    const usual: AzureSettings = {
      objectStoreEndpoint: tlsEndpoint,
      objectStore: location,
      restoreFrom: '',
      objectStoreCaFile: caFile,
      objectStoreCredentials: 'keys',
      objectStoreKeysDir: this.#directory,
    };
    const store = new AzureStore(`${location}/+%20&#?`, { ...usual, ...settings }, this.#clock);
    await use(store).finally(() => store.close());
  }

  #mocked(
    listener: http.RequestListener,
    use: (store: AzureStore) => Promise<void>,
  ): Promise<void> {
    return serving(http.createServer(listener), (host) =>
      this.#using({ objectStoreEndpoint: `http://${host}/account` }, use),
    );
  }

  #objects(): Promise<void> {
    return this.#using({}, async (store) => {
      assert.deepEqual([await store.get('x/1.0'), await store.list('x/')], [null, []]);
      await store.put('x/1.0', [encodeUtf8('old')]);
      await store.put('x/1.0', [encodeUtf8('wal'), new Uint8Array(0), encodeUtf8('rus')]);
      await store.put('x/y/empty', []);
      const ranges = [0, 2, 5, 6, 9].map((position) => ({ position, sizeBytes: 2 }));
      const read = await Promise.all(
        [undefined, ...ranges].map((each) => store.get('x/1.0', each)),
      );
      assert.deepEqual(read.map(textOf), ['walrus', 'wa', 'lr', 's', '', '']);
      assert.equal(textOf(await store.get('x/y/empty')), '');
      const large = randomBytes(9 * MIB);
      await store.put('007', [large]);
      assert.ok(large.equals(concatBytes((await store.get('007')) ?? [])));
      assert.deepEqual(await store.list('x/'), ['x/1.0', 'x/y']);
      assert.deepEqual(await store.list(''), ['007', 'x']);
      await store.delete(['007', 'x/1.0', 'x/y/empty', 'y/1.0']);
      assert.deepEqual(await store.list(''), []);
    });
  }

  async #keys(): Promise<void> {
    const objectStoreKeysDir = fs.mkdtempSync(path.join(this.#directory, 'keys-'));
    const url = await this.#server.container.generateSasUrl({
      permissions: ContainerSASPermissions.parse('rl'),
      expiresOn: new Date(Date.now() + HOUR_S * 1000),
    });
    await this.#using({ objectStoreKeysDir }, async (store) => {
      assert.match(await failureOf(store.get('a')), /^AccessDenied.*neither AZURE_STORAGE_KEY/);
      const sasFile = path.join(objectStoreKeysDir, 'AZURE_STORAGE_SAS_TOKEN');
      fs.writeFileSync(sasFile, new URL(url).search);
      assert.match(await failureOf(store.put('a', [])), /^AccessDenied.*lack a permission/);
      assert.deepEqual([await store.get('a'), await store.list('')], [null, []]);
      this.#server.writeKeys(objectStoreKeysDir, 'right');
      this.#clock.advance(60_000);
      await store.put('a', []);
      await store.delete(['a']);
    });
  }

  async #expiry(): Promise<void> {
    const objectStoreKeysDir = fs.mkdtempSync(path.join(this.#directory, 'keys-'));
    const expiresOn = new Date('2020-01-01T00:00:00Z');
    const permissions = ContainerSASPermissions.parse('rl');
    const url = await this.#server.container.generateSasUrl({ permissions, expiresOn });
    fs.writeFileSync(path.join(objectStoreKeysDir, 'AZURE_STORAGE_SAS_TOKEN'), new URL(url).search);
    this.#clock.advance(Math.max(0, Date.now() - this.#clock.wallMs()));
    await this.#using({ objectStoreKeysDir }, async (store) => {
      assert.match(await failureOf(store.get('a')), /^AccessDenied.*SAS expired at 2020-01-01/);
      assert.equal(store.expiringAtMs, expiresOn.getTime());
    });
  }

  async #identity(): Promise<void> {
    const ambient = { objectStoreCredentials: 'ambient' } as const;
    const tokenFile = path.join(this.#directory, 'token');
    const assertions: (string | null)[] = [];
    const server = https.createServer(this.#server.tls, (request, response) => {
      void buffer(request).then((body) => {
        const assertion = new URLSearchParams(body.toString()).get('client_assertion');
        if (request.method === 'POST') assertions.push(assertion);
        const { status, content } = tokenResponse(request, assertion);
        response.writeHead(status, { 'content-type': 'application/json' });
        response.end(JSON.stringify(content));
      });
    });
    await this.#using(ambient, async (store) => {
      assert.match(await failureOf(store.get('a')), /^AccessDenied.*lacks AZURE_CLIENT_ID/);
    });
    await serving(server, async (host) => {
      const variables = {
        AZURE_AUTHORITY_HOST: `https://${host}`,
        AZURE_TENANT_ID: TENANT,
        AZURE_CLIENT_ID: TENANT,
        AZURE_FEDERATED_TOKEN_FILE: tokenFile,
      };
      Object.assign(process.env, variables);
      fs.writeFileSync(tokenFile, 'stranger');
      await this.#using(ambient, async (store) => {
        assert.match(await failureOf(store.get('a')), /^AccessDenied.*AADSTS700213/);
        fs.writeFileSync(tokenFile, 'trusted');
        await store.put('a', [encodeUtf8('walrus')]);
        this.#clock.advance(60_000);
        assert.equal(textOf(await store.get('a')), 'walrus');
        await store.delete(['a']);
        assert.deepEqual(assertions, ['stranger', 'trusted']);
      });
      let isDenied = true;
      const denying = https.createServer(this.#server.tls, (_, response) =>
        isDenied
          ? reject(response, 403, 'AuthorizationFailure')
          : reject(response, 404, 'BlobNotFound'),
      );
      await serving(denying, (blobHost) =>
        this.#using({ ...ambient, objectStoreEndpoint: `https://${blobHost}/a` }, async (store) => {
          for (let count = 0; count < 5; count += 1)
            assert.match(await failureOf(store.get('a')), /^AccessDenied.*network rules/);
          assert.equal(assertions.length, 3, 'a denied request keeps the token');
          server.close().closeAllConnections();
          isDenied = false;
          assert.equal(await store.get('a'), null);
        }),
      );
      await this.#using(ambient, async (store) => {
        assert.match(await failureOf(store.get('a')), /^Unreachable.*Cannot get a token/);
      });
      for (const name of Object.keys(variables)) Reflect.deleteProperty(process.env, name);
    });
  }

  async #errors(): Promise<void> {
    const expected = [
      [404, 'ContainerNotFound', /^NoSuchBucket.*the container does not exist/],
      [403, 'AuthorizationPermissionMismatch', /^AccessDenied.*Storage Blob Data Contributor/],
      [403, 'AuthorizationFailure', /^AccessDenied.*network rules/],
      [503, 'ServerBusy', /^Throttled/],
      [500, 'OperationTimedOut', /^Throttled/],
      [500, 'InternalError', /^Failed/],
      [409, 'BlobArchived', /^Failed.*is archived/],
      [409, 'BlobImmutableDueToPolicy', /^Failed.*immutability policy/],
      [404, 'ResourceNotFound', /^Failed.*blob endpoint/],
    ] as const;
    for (const [status, code, pattern] of expected)
      await this.#mocked(
        (_, response) => reject(response, status, code),
        async (store) => {
          const requests = [
            store.get('a'),
            store.put('a', []),
            store.list(''),
            store.delete(['a']),
          ];
          for (const failure of await Promise.all(requests.map(failureOf)))
            assert.match(failure, pattern);
        },
      );
    const others: [(response: http.ServerResponse) => unknown, RegExp][] = [
      [(response) => response.writeHead(404).end('Not found'), /^Failed/],
      [(response) => response.writeHead(200).end('<html>Sign in</html>'), /^(?:Failed|Unreach)/],
      [
        (response) =>
          response
            .writeHead(200, { 'content-length': 9, etag: '"1"' })
            .write('abc', () => response.destroy()),
        /^Unreachable/,
      ],
    ];
    for (const [respond, pattern] of others)
      await this.#mocked(
        (_, response) => void respond(response),
        async (store) => {
          assert.match(await failureOf(store.get('a')), pattern);
          assert.match(await failureOf(store.list('')), pattern);
        },
      );
  }

  #pages(): Promise<void> {
    const list: http.RequestListener = ({ url = '' }, response) => {
      const query = new URL(url, 'http://host').searchParams;
      const page = Number(query.get('marker'));
      const name = `${query.get('prefix') ?? ''}${page}`.replace('&', '&amp;');
      const blobs = page === 1 ? '' : `<Blob><Name>${name}</Name><Properties/></Blob>`;
      const marker = page < 2 ? page + 1 : '';
      response.writeHead(200, { 'content-type': 'application/xml' });
      response.end(
        `<EnumerationResults><Blobs>${blobs}</Blobs><NextMarker>${marker}</NextMarker></EnumerationResults>`,
      );
    };
    return this.#mocked(list, async (store) => {
      assert.deepEqual(await store.list('x/'), ['x/0', 'x/2']);
    });
  }

  async #retries(): Promise<void> {
    const uploads: boolean[] = [];
    let getCount = 0;
    const busy: http.RequestListener = (request, response) =>
      void buffer(request).then((body) => {
        const md5 = createHash('md5').update(body).digest('base64');
        if (request.method === 'PUT') {
          uploads.push(body.length === MIB && request.headers['content-md5'] === md5);
          if (uploads.length === 1) reject(response, 503, 'ServerBusy');
          else response.writeHead(201).end();
        } else if ((getCount += 1) === 1) this.#clock.advance(70_000); // a dead connection
        else reject(response, 404, 'BlobNotFound');
      });
    await this.#mocked(busy, async (store) => {
      await store.put('a', [randomBytes(MIB)]);
      assert.equal(await store.get('a'), null);
    });
    assert.deepEqual([uploads, getCount], [[true, true], 2]);
  }
}

/** As Entra ID: its discovery document, or an access token for the trusted assertion. */
function tokenResponse(
  { method, headers }: http.IncomingMessage,
  assertion: string | null,
): { status: number; content: object } {
  const base = `https://${headers.host ?? ''}/${TENANT}`;
  if (method === 'GET') {
    const content = {
      issuer: `${base}/v2.0`,
      authorization_endpoint: `${base}/oauth2/v2.0/authorize`,
      token_endpoint: `${base}/oauth2/v2.0/token`,
      jwks_uri: `${base}/keys`,
    };
    return { status: 200, content };
  }
  if (assertion !== 'trusted') {
    const description = 'AADSTS700213: the subject has no federated credential';
    return { status: 401, content: { error: 'invalid_client', error_description: description } };
  }
  const nowS = Math.floor(Date.now() / 1000);
  const claims = {
    aud: 'https://storage.azure.com',
    iss: `https://sts.windows.net/${TENANT}/`,
    iat: nowS - 1,
    nbf: nowS - 1,
    exp: nowS + HOUR_S,
  };
  const token = [{ alg: 'HS256', typ: 'JWT' }, claims, 'unsigned']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return {
    status: 200,
    content: { token_type: 'Bearer', expires_in: HOUR_S, access_token: token },
  };
}
