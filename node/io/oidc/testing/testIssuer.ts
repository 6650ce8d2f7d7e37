/** An OIDC issuer on loopback. It signs with node:crypto, independently of the verifier. */
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import http from 'node:http';
import type { AddressInfo } from 'node:net';

function newKey() {
  return { kid: randomUUID(), ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
}

export class TestIssuer {
  readonly #server = http.createServer(({ url = '' }, response) => {
    this.requestCount += 1;
    response.writeHead(this.status, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify({ ...this.#document(url), ...this.overrides }));
  });
  #key = newKey();
  url = '';
  status = 200;
  /** Added to every response. */
  overrides: object = {};
  requestCount = 0;
  lifetimeSeconds = 600;

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    this.url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  /** The value for `--oidc-issuers`. */
  setting(name = 'corp'): string {
    return `name=${name};url=${this.url};audience=walrus`;
  }

  /** Withdraws the key and publishes another. */
  rotate(): void {
    this.#key = newKey();
  }

  /** By default a valid token of ann. */
  token(claims: object = {}, header: object = {}): string {
    const { kid, privateKey: key } = this.#key;
    const iat = Math.floor(Date.now() / 1000);
    const signed = [
      { alg: 'ES256', kid, ...header },
      { iss: this.url, aud: 'walrus', sub: 'ann', iat, exp: iat + this.lifetimeSeconds, ...claims },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
    return `${signed}.${signature.toString('base64url')}`;
  }

  #document(path: string): object {
    const { kid, publicKey } = this.#key;
    if (path === '/keys') return { keys: [{ ...publicKey.export({ format: 'jwk' }), kid }] };
    if (path === '/token') return { access_token: this.token(), token_type: 'Bearer' };
    const isDiscovery = path === '/.well-known/openid-configuration';
    return isDiscovery ? { issuer: this.url, jwks_uri: `${this.url}/keys` } : {};
  }
}
