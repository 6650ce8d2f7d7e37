/** The setting that lists OIDC issuers (docs/authentication.md#single-sign-on). */
import type { SignInIssuer } from '../../protocol/http/access.ts';
import { itemsOf } from './kinds.ts';
import type { Setting } from './kinds.ts';

const KEYS = [
  'name',
  'url',
  'audience',
  'userClaim',
  'jwksUrl',
  'caFile',
  'tokenFile',
  'audienceClaim',
  'groupsClaim',
  'clientId',
  'scopes',
  'tokenOrigin',
] as const;
/** Whoever can change keys in transit can forge tokens, so only loopback may go without TLS. */
const SAFE_URL =
  /^(https:\/\/[\w.:[\]-]+|http:\/\/(127\.0\.0\.1|\[::1\]|localhost)(:\d+)?)([/?]\S*)?$/;

/** A value that is not given is ''. */
export type OidcIssuer = Readonly<Record<(typeof KEYS)[number], string>>;

/** Whether keys may be fetched from a URL. */
export function isSafeUrl(url: string): boolean {
  return SAFE_URL.test(url);
}

/** Declares the setting. */
export function oidcIssuers(description: string): Setting<readonly OidcIssuer[]> {
  return {
    default: [],
    description,
    range: 'name=NAME;url=URL;audience=AUDIENCE; separate several by commas, or repeat the setting',
    isList: true,
    parse(texts) {
      const value: OidcIssuer[] = [];
      for (const item of itemsOf(texts)) {
        const issuer = parseIssuer(item);
        if (typeof issuer === 'string') return { ok: false, problem: issuer };
        if (value.some(({ name }) => name === issuer.name))
          return { ok: false, problem: `two issuers have the name ${issuer.name}` };
        value.push(issuer);
      }
      return { ok: true, value };
    },
    format: (value) => value.map(formatIssuer).join(','),
  };
}

function formatIssuer(issuer: OidcIssuer): string {
  return KEYS.flatMap((key) => (issuer[key] === '' ? [] : `${key}=${issuer[key]}`)).join(';');
}

/** @returns the issuer, or what is wrong with it. */
function parseIssuer(item: string): OidcIssuer | string {
  const values = new Map<string, string>(KEYS.map((key) => [key, '']));
  for (const pair of item.split(';')) {
    const [key = '', ...value] = pair.trim().split('=');
    if (values.get(key) !== '') return `"${key}" is repeated, or not one of ${KEYS.join(', ')}`;
    values.set(key, value.join('='));
  }
  const issuer = Object.fromEntries(values) as OidcIssuer;
  return problemOf(issuer) ?? signInProblemOf(issuer) ?? issuer;
}

function problemOf({ name, url, audience, jwksUrl, tokenFile }: OidcIssuer): string | null {
  if (!/^[a-z0-9-]{1,63}$/.test(name))
    return 'an issuer needs a name of lower-case letters, digits and hyphens';
  if (audience === '') return `the issuer ${name} needs an audience`;
  if (url === '' && tokenFile === '') return `the issuer ${name} needs a url`;
  if (tokenFile !== '' && jwksUrl === '') return 'tokenFile needs jwksUrl';
  return isSafeUrl(jwksUrl || url) ? null : `the issuer ${name} needs an https URL`;
}

function signInProblemOf({ name, url, clientId, scopes, tokenOrigin }: OidcIssuer): string | null {
  if (clientId === '')
    return scopes + tokenOrigin === '' ? null : 'scopes and tokenOrigin need clientId';
  if (!isSafeUrl(url)) return `the issuer ${name} needs an https URL`;
  if (tokenOrigin === '' || (isSafeUrl(tokenOrigin) && originOf(tokenOrigin) === tokenOrigin))
    return null;
  return 'tokenOrigin must be https://HOST, without a path';
}

/** The issuers with which the console signs people in. */
export function signInIssuersOf(issuers: readonly OidcIssuer[]): SignInIssuer[] {
  return issuers
    .filter(({ clientId }) => clientId !== '')
    .map(({ name, url, clientId, scopes, tokenOrigin }) => ({
      name,
      url,
      clientId,
      scopes: scopes || 'openid profile email',
      tokenOrigin: tokenOrigin || originOf(url),
    }));
}

/** Returns the scheme, host and port of a safe URL. */
export function originOf(url: string): string {
  return SAFE_URL.exec(url)?.[1] ?? '';
}
