/**
 * Verifies JWTs against the configured issuers. It loads jose, so import it only if there are any.
 * A token selects among the issuers, but never says where keys are fetched from.
 */
import { readFile } from 'node:fs/promises';
import { decodeJwt, errors, jwtVerify } from 'jose';
import type { JWTPayload } from 'jose';
import { userNameProblem } from '../../../base/access.ts';
import { WalrusError, isWalrusError, messageOf } from '../../../base/errors.ts';
import { quoted } from '../../../base/quoting.ts';
import type { OidcIssuer } from '../../config/oidcIssuers.ts';
import type { TokenVerifier } from '../../security/tokenSession.ts';
import { IssuerKeys } from './issuerKeys.ts';
import type { OidcWorld } from './issuerKeys.ts';

const ALGORITHMS = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'],
];
/** How far an issuer's clock may be ahead. Expiry has no tolerance. */
const CLOCK_SKEW_SECONDS = 60;
const TOKEN_LENGTH_MAX = 32_768;
const SHOWN_LENGTH_MAX = 120;

type Trusted = OidcIssuer & { readonly keys: IssuerKeys };

/**
 * Contacts no issuer yet, so a node starts while one is down.
 * @throws {WalrusError} INVALID_CONFIG
 */
export async function oidcVerifier(
  issuers: readonly OidcIssuer[],
  world: OidcWorld,
): Promise<TokenVerifier> {
  const trusted: Trusted[] = [];
  for (const each of issuers) {
    const url = each.url || (await issuerOfFile(each.tokenFile));
    trusted.push({ ...each, url, keys: new IssuerKeys(each, world) });
  }
  return async (token) => {
    try {
      const issuer = select(trusted, token);
      const claims = await verify(issuer, token, world.clock.wallMs());
      const lifetimeMs = Math.floor(1000 * (claims.exp ?? 0) - world.clock.wallMs());
      if (lifetimeMs <= 0) throw new Error('it has expired');
      return { user: userOf(issuer, claims), lifetimeMs };
    } catch (error) {
      if (isWalrusError(error)) throw error;
      const reason = error instanceof errors.JWTExpired ? 'it has expired' : messageOf(error);
      throw new WalrusError(
        'AUTHENTICATION_FAILED',
        `Cannot authenticate with the token: ${reason}`,
      );
    }
  };
}

/** Each Kubernetes cluster has its own issuer URL, which the node's own token names. */
async function issuerOfFile(file: string): Promise<string> {
  try {
    const { iss = '' } = decodeJwt((await readFile(file, 'utf8')).trim());
    if (iss === '') throw new Error('it names no issuer');
    return iss;
  } catch (error) {
    throw new WalrusError('INVALID_CONFIG', `Cannot use the token ${file}: ${messageOf(error)}`);
  }
}

function select(trusted: readonly Trusted[], token: string): Trusted {
  if (token.length > TOKEN_LENGTH_MAX) throw new Error('it is too long');
  if (token.split('.').length !== 3)
    throw new Error('it is not a signed JWT; configure the issuer for JWT access tokens');
  const { iss, aud } = decodeJwt(token);
  const named = trusted.filter(({ url }) => url === iss);
  const issuer = named.find(({ audience }) => [aud].flat().includes(audience));
  if (issuer !== undefined) return issuer;
  throw new Error(
    named.length === 0
      ? `its issuer is not trusted (iss: ${shown(iss)})`
      : `it is for another audience (aud: ${shown(aud)})`,
  );
}

/** A claim that is not verified, for a message. */
function shown(claim: unknown): string {
  const text = [claim]
    .flat()
    .filter((each) => typeof each === 'string')
    .join(' ');
  return quoted(text.slice(0, SHOWN_LENGTH_MAX));
}

async function verify(
  { url, audience, keys }: Trusted,
  token: string,
  nowMs: number,
): Promise<JWTPayload> {
  const options = {
    issuer: url,
    audience,
    algorithms: ALGORITHMS,
    requiredClaims: ['exp'],
    clockTolerance: CLOCK_SKEW_SECONDS,
    currentDate: new Date(nowMs),
  };
  try {
    return (await jwtVerify(token, await keys.cached(), options)).payload;
  } catch (error) {
    const mayBeRotated =
      error instanceof errors.JWKSNoMatchingKey ||
      error instanceof errors.JWSSignatureVerificationFailed;
    if (!mayBeRotated) throw error;
    // Clients take a rejection as final, so it must rest on the issuer's current keys.
    return (await jwtVerify(token, await keys.latest(), options)).payload;
  }
}

/** Issuers' names are unique and have no colon, so no issuer can name another's user. */
function userOf({ name, userClaim }: OidcIssuer, claims: JWTPayload): string {
  const claim = userClaim || 'sub';
  const { [claim]: value, email_verified: isVerified = true } = claims;
  if (typeof value !== 'string' || value === '') throw new Error(`it has no claim ${claim}`);
  if (claim === 'email' && isVerified !== true && isVerified !== 'true')
    throw new Error('its e-mail address is not verified');
  const user = `${name}:${value}`;
  const problem = userNameProblem(user);
  if (problem !== null) throw new Error(`its user name is invalid: ${problem}`);
  return user;
}
