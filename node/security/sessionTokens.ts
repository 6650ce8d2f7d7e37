/**
 * Tokens that stand in for a password for a while (ADR 0240): `walrus.USER.EXPIRY.MAC`, with the
 * user and the MAC in hex. The MAC's key is the user's SCRAM server key, so every node can check a
 * token without shared state, and a new password revokes it.
 */
import { decodeUtf8Lossy, encodeUtf8, fromHex, toHex } from '../../base/bytes.ts';
import { equalInConstantTime } from '../../protocol/scram.ts';
import type { ScramMath } from '../../protocol/scram.ts';
import type { Credential } from './passwords.ts';

export const SESSION_MS = 8 * 60 * 60 * 1000;
const TOKEN = /^walrus\.((?:[0-9a-f]{2}){1,1024})\.(\d{1,15})\.[0-9a-f]+$/;

/** Signs a token. No message that SCRAM signs begins like it. */
export function signToken(
  math: ScramMath,
  { userName, mechanism, verifier }: Credential,
  expiresAtMs: number,
): string {
  const claim = `walrus.${toHex(encodeUtf8(userName))}.${expiresAtMs}`;
  return `${claim}.${toHex(math.hmac(mechanism, verifier.serverKey, encodeUtf8(claim)))}`;
}

/** What a token claims, unchecked. A malformed one has expired. */
export function claimOf(token: string): { userName: string; expiresAtMs: number } {
  const [, user = '', expiry = '0'] = TOKEN.exec(token) ?? [];
  return { userName: decodeUtf8Lossy(fromHex(user)), expiresAtMs: Number(expiry) };
}

/** Whether a token was signed with this credential. */
export function isSigned(math: ScramMath, credential: Credential, token: string): boolean {
  const expected = signToken(math, credential, claimOf(token).expiresAtMs);
  return equalInConstantTime(encodeUtf8(expected), encodeUtf8(token));
}
