/** The commands about users: who can sign in, by which password. */
import { isAbsent, userNameProblem } from '../../../base/access/access.ts';
import type { ScramVerifier, UserRecord } from '../../../base/access/access.ts';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { supports } from '../../../base/cluster/features.ts';
import { SCRAM_ITERATIONS, SCRAM_ITERATIONS_MAX } from '../../../base/cluster/limits.ts';
import type { LogIndex } from '../../../base/units.ts';
import { hadFeature, neededLevelOf } from '../earlierLevels.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { withEndedSession } from '../endedSessions.ts';
import { MAX_SALT_BYTES, MAX_USERS } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';

const SHA256_BYTES = 32;
const SHA512_BYTES = 64;

/** Does nothing if the user has the same verifiers already. */
export function putUser(
  state: MutableMetadata,
  { user, unchangedSince }: CommandOf<'PutUser'>,
): ApplyResult {
  const invalid = checkUser(user, state.featureLevel);
  if (invalid !== null) return invalid;
  const { name } = user;
  const known = state.users.get(name);
  if (known !== undefined && isSame(known, user)) return done();
  const refusal = checkUnchanged(state, name, unchangedSince);
  if (refusal !== null) return refusal;
  if (known === undefined && state.users.size >= MAX_USERS) {
    return refuse('LIMIT_REACHED', `Cannot create user ${name}: there are ${MAX_USERS} already`);
  }
  state.putUser(user);
  if (supports(state, 'passwordOrigins')) setPasswordOrigin(state, { name, isGenerated: false });
  return done();
}

/** Deletes a user. */
export function deleteUser(
  state: MutableMetadata,
  { name, unchangedSince }: CommandOf<'DeleteUser'>,
): ApplyResult {
  if (!state.users.has(name)) return refuse('USER_NOT_FOUND', `There is no user ${name}`);
  const refusal = checkUnchanged(state, name, unchangedSince);
  if (refusal !== null) return refusal;
  state.removeUser(name);
  return done();
}

/** It is no change of the user, so it conflicts with none. A deleted user has no sessions. */
export function endSession(
  state: MutableMetadata,
  { name, expiresAtMs }: CommandOf<'EndSession'>,
): ApplyResult {
  const user = state.users.get(name);
  if (user !== undefined)
    state.users.set(name, { ...user, endedSessions: withEndedSession(user, expiresAtMs) });
  return done();
}

/** It leaves the password as it is, so the user's sessions and connections continue. */
export function setPasswordOrigin(
  state: MutableMetadata,
  { name, isGenerated }: Omit<CommandOf<'SetPasswordOrigin'>, 'type'>,
): ApplyResult {
  const user = state.users.get(name);
  if (user === undefined) return refuse('USER_NOT_FOUND', `There is no user ${name}`);
  state.users.set(name, { ...user, isPasswordGenerated: isGenerated });
  return done();
}

function checkUnchanged(state: MutableMetadata, name: string, since: LogIndex): Refusal | null {
  const changedAt = state.users.get(name)?.changedAt ?? state.accessRemovedAt;
  if (changedAt <= since) return null;
  return refuse('CONFLICT', `Cannot change user ${name}: it was changed concurrently`);
}

function checkUser(user: UserRecord, featureLevel: number): Refusal | null {
  const problem = userProblem(user);
  if (problem !== null) return refuse('INVALID_CONFIG', `Cannot set the user: ${problem}`);
  if (
    hadFeature({ featureLevel }, 'singleScramMechanism') ||
    ![user.sha256, user.sha512].some(isAbsent)
  )
    return null;
  const needs = neededLevelOf('singleScramMechanism');
  return refuse('FEATURE_UNAVAILABLE', `A user with only one SCRAM mechanism ${needs}`);
}

function userProblem({ name, sha256, sha512 }: UserRecord): string | null {
  const problem = userNameProblem(name);
  if (problem !== null) return `the name is invalid: ${problem}`;
  if (isAbsent(sha256) && isAbsent(sha512)) return 'it has no password';
  const isWhole = isVerifier(sha256, SHA256_BYTES) && isVerifier(sha512, SHA512_BYTES);
  return isWhole
    ? null
    : 'the SCRAM credential is incomplete, or its iteration count is out of range';
}

function isVerifier(verifier: ScramVerifier, keyBytes: number): boolean {
  if (isAbsent(verifier)) return true;
  const { salt, iterations, storedKey, serverKey } = verifier;
  const hasSalt = salt.length > 0 && salt.length <= MAX_SALT_BYTES;
  const hasKeys = storedKey.length === keyBytes && serverKey.length === keyBytes;
  const isBounded = iterations >= SCRAM_ITERATIONS && iterations <= SCRAM_ITERATIONS_MAX;
  return hasSalt && hasKeys && isBounded;
}

function isSame(a: UserRecord, b: UserRecord): boolean {
  return (['sha256', 'sha512'] as const).every(
    (hash) =>
      a[hash].iterations === b[hash].iterations &&
      (['salt', 'storedKey', 'serverKey'] as const).every((part) =>
        bytesEqual(a[hash][part], b[hash][part]),
      ),
  );
}
