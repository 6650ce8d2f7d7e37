/**
 * The authorization code flow with PKCE, between the browser and the issuer. No node takes part, so
 * it does not matter which one a request reaches (ADR 0240).
 */
import * as oauth from 'oauth4webapi';
import type { SignInIssuer } from '../../protocol/http/access.ts';

const TIMEOUT_MS = 10_000;
/** The share of a token's lifetime after which it is renewed. */
const RENEWAL_SHARE = 0.75;
/** If the issuer does not tell. */
const LIFETIME_SECONDS = 300;
const RETRY_MS = 15_000;

interface Parties {
  readonly server: oauth.AuthorizationServer;
  readonly client: oauth.Client;
}

/** What the browser keeps while it is at the issuer. */
export interface Attempt extends Parties {
  readonly url: string;
  readonly redirectUri: string;
  readonly state: string;
  readonly verifier: string;
}

export interface Credentials {
  /** Empty for an anonymous user. */
  readonly token: string;
  readonly renewal?: Parties & { readonly refreshToken: string; readonly dueAtMs: number };
}

/** Prepares the visit to the issuer's `url`. */
export async function beginSignIn(issuer: SignInIssuer, redirectUri: string): Promise<Attempt> {
  const server = await discover(issuer);
  const state = oauth.generateRandomState();
  const verifier = oauth.generateRandomCodeVerifier();
  const url = new URL(server.authorization_endpoint ?? '');
  if (!['https:', new URL(issuer.url).protocol].includes(url.protocol))
    throw new Error("The issuer's authorization endpoint needs HTTPS");
  const parameters = {
    response_type: 'code',
    client_id: issuer.clientId,
    redirect_uri: redirectUri,
    scope: issuer.scopes,
    state,
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  const client = { client_id: issuer.clientId };
  return { server, client, url: url.href, redirectUri, state, verifier };
}

async function discover({ url, tokenOrigin }: SignInIssuer): Promise<oauth.AuthorizationServer> {
  const response = await oauth.discoveryRequest(new URL(url), optionsFor(url)).catch(unreachable);
  const server = await oauth.processDiscoveryResponse(new URL(url), response);
  const { origin } = new URL(server.token_endpoint ?? url);
  if (origin === new URL(tokenOrigin).origin) return server;
  throw new Error(`Set tokenOrigin=${origin} for this issuer in the setting oidcIssuers`);
}

/** Redeems the code. @param query - What the issuer has sent the browser back with. */
export async function finishSignIn(attempt: Attempt, query: URLSearchParams): Promise<Credentials> {
  const { server, client, redirectUri, state, verifier } = attempt;
  try {
    const checked = oauth.validateAuthResponse(server, client, query, state);
    const response = await oauth
      .authorizationCodeGrantRequest(
        server,
        client,
        oauth.None(),
        checked,
        redirectUri,
        verifier,
        optionsFor(server.issuer),
      )
      .catch(unreachable);
    return credentialsOf(
      attempt,
      await oauth.processAuthorizationCodeResponse(server, client, response),
    );
  } catch (cause) {
    const isRejection =
      cause instanceof oauth.AuthorizationResponseError || cause instanceof oauth.ResponseBodyError;
    if (!isRejection) throw cause;
    throw new Error(`The issuer responds: ${cause.error_description ?? cause.error}`, { cause });
  }
}

/** Gets the next token. If that fails, the present one serves until the node rejects it. */
export async function renewed({ token, renewal }: Credentials): Promise<Credentials> {
  if (renewal === undefined) return { token };
  const { server, client, refreshToken } = renewal;
  try {
    const response = await oauth.refreshTokenGrantRequest(
      server,
      client,
      oauth.None(),
      refreshToken,
      optionsFor(server.issuer),
    );
    const tokens = await oauth.processRefreshTokenResponse(server, client, response);
    return credentialsOf(renewal, { refresh_token: refreshToken, ...tokens });
  } catch (error) {
    if (error instanceof oauth.ResponseBodyError && error.error === 'invalid_grant')
      return { token };
    return { token, renewal: { ...renewal, dueAtMs: Date.now() + RETRY_MS } };
  }
}

/** Revokes the refresh token, where the issuer offers that and responds. */
export async function revoke({ renewal }: Credentials): Promise<void> {
  if (renewal?.server.revocation_endpoint === undefined) return;
  const { server, client, refreshToken } = renewal;
  await oauth
    .revocationRequest(server, client, oauth.None(), refreshToken, optionsFor(server.issuer))
    .catch(() => undefined);
}

function credentialsOf(
  { server, client }: Parties,
  tokens: oauth.TokenEndpointResponse,
): Credentials {
  const { access_token: token, refresh_token: refreshToken } = tokens;
  if (refreshToken === undefined) return { token };
  const dueAtMs = Date.now() + 1000 * RENEWAL_SHARE * (tokens.expires_in ?? LIFETIME_SECONDS);
  return { token, renewal: { server, client, refreshToken, dueAtMs } };
}

function optionsFor(issuerUrl: string): { readonly signal: AbortSignal } {
  // oxlint-disable-next-line typescript/no-deprecated -- nodes allow http only on loopback
  const loopback = { [oauth.allowInsecureRequests]: issuerUrl.startsWith('http:') };
  return { ...loopback, signal: AbortSignal.timeout(TIMEOUT_MS) };
}

/** A browser does not tell a page which of the two it is. */
function unreachable(cause: unknown): never {
  throw new Error("The issuer does not respond, or does not allow this page's origin (CORS)", {
    cause,
  });
}
