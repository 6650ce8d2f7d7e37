/**
 * Verifies JWTs against the configured issuers. It loads jose, so import it only if there are any.
 * A token selects among the issuers, but never says where keys are fetched from.
 */
import { decodeJwt, errors, jwtVerify } from 'jose';
import type { JWTPayload } from 'jose';
import { WalrusError, isWalrusError, messageOf } from '../../../base/errors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { OidcIssuer } from '../../config/oidcIssuers.ts';
import type { TokenVerifier } from '../../security/tokenVerifier.ts';
import { hasAudience, hasUserClaim, identityOf } from './claims.ts';
import { IssuerKeys } from './issuerKeys.ts';
import type { OidcWorld } from './issuerKeys.ts';
import { fileProblem } from '../../../client/io/userFile.ts';
import { readUserText } from '../../../client/io/userText.ts';

const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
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
      return { ...identityOf(issuer, claims), lifetimeMs };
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
    const { iss = '' } = decodeJwt((await readUserText(file)).trim());
    if (iss === '') throw new Error('it names no issuer');
    return iss;
  } catch (error) {
    throw new WalrusError('INVALID_CONFIG', `Cannot use the token ${file}: ${fileProblem(error)}`);
  }
}

/** Checks the audience. Entries may share an issuer: one for people, and one for services. */
function select(trusted: readonly Trusted[], token: string): Trusted {
  if (token.length > TOKEN_LENGTH_MAX) throw new Error('it is too long');
  if (token.split('.').length !== 3)
    throw new Error('it is not a signed JWT; configure the issuer for JWT access tokens');
  const claims = decodeJwt(token);
  const named = trusted.filter(({ url }) => url === claims.iss);
  const [first] = named;
  if (first === undefined) throw new Error(`its issuer is not trusted (iss: ${shown(claims.iss)})`);
  const addressed = named.filter((each) => hasAudience(each, claims));
  const issuer = addressed.find((each) => hasUserClaim(each, claims)) ?? addressed[0];
  if (issuer !== undefined) return issuer;
  const claim = first.audienceClaim || 'aud';
  throw new Error(
    claims[claim] === undefined
      ? `it has no claim ${claim}; make the issuer add the audience, or set audienceClaim`
      : `it is for another audience (${claim}: ${shown(claims[claim])})`,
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

async function verify({ url, keys }: Trusted, token: string, nowMs: number): Promise<JWTPayload> {
  const options = {
    issuer: url,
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
