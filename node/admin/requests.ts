/**
 * Checks what arrives in requests of the admin API. It can be anything. Every function throws
 * MALFORMED. Unknown fields are ignored, since the operator may be of a later release.
 */
import { userNameProblem } from '../../base/access/access.ts';
import type { ScramVerifier, UserRecord } from '../../base/access/access.ts';
import { fromBase64 } from '../../base/binary/base64.ts';
import type { Team } from '../../base/cluster/teams.ts';
import { listenerAddressesProblem } from '../../base/net/listeners.ts';
import type { ListenerAddress } from '../../base/net/listeners.ts';
import { DEFAULT_OFFSET_GAP, MIN_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import { nodeId } from '../../base/units.ts';
import type { NodeId } from '../../base/units.ts';
import type {
  BackupAction,
  TailPosition,
  TopicRestoreRequest,
} from '../../protocol/admin/tiering.ts';
import type {
  BootstrapRequest,
  LeadershipRequest,
  RecoveryRequest,
  VotersRequest,
} from '../../protocol/admin/types.ts';
import {
  boolean,
  checked,
  count,
  dictionary,
  integer,
  invalid,
  list,
  nullable,
  number,
  object,
  openObject,
  optional,
  string,
} from '../../protocol/http/schema.ts';
import type { Schema, ValueOf } from '../../protocol/http/schema.ts';
import { VOTER_COUNTS } from '../state/handlers/clusterConfig.ts';
import { MAX_NODES } from '../state/limits.ts';

/** Of a cluster or a disk. */
const ID = checked((text) => (/^[0-9a-f]{32}$/.test(text) ? null : 'give 32 hex digits'));
const NODE_ID = integer(1);
const VERIFIER = openObject({
  salt: string,
  iterations: integer(1),
  storedKey: string,
  serverKey: string,
});

const BOOTSTRAP = openObject({ clusterId: ID, diskId: ID });
const RECOVERY = openObject({
  diskId: ID,
  recovery: integer(1),
  offsetGap: optional(integer(MIN_OFFSET_GAP, DEFAULT_OFFSET_GAP)),
});
const EVACUATION = openObject({ nodes: list(NODE_ID, MAX_NODES) });
const LEADERSHIP = openObject({ to: optional(nullable(NODE_ID)), epoch: count });
const VOTERS = openObject({ metadataVoters: count, epoch: count });
const USER = openObject({ sha256: VERIFIER, sha512: VERIFIER });
const TAIL = openObject({ from: optional(nullable(openObject({ cut: number, count: number }))) });
const ORIGIN = openObject({ isGenerated: boolean });
const TEAMS = openObject({ teams: list(openObject({ name: string, prefixes: list(string) })) });
/** It rejects unknown fields: a restore that ignored an option would restore something else. */
const TOPIC_RESTORE = object({
  topic: string,
  as: optional(string),
  timeMs: optional(number),
  backup: optional(string),
  withGroups: optional(boolean),
  holdsRetention: optional(boolean),
  offsetGap: optional(number),
  allowsPartial: optional(boolean),
});

function checkBody<Value>(schema: Schema<Value>, body: unknown): Value {
  if (body === undefined)
    throw invalid('the body must be JSON with the content type application/json');
  return schema.check(body, 'body');
}

/** Reads a node id from a path. */
export function nodeIdOf(text: string): NodeId {
  const id = Number(text);
  if (!/^[0-9]+$/.test(text) || !Number.isSafeInteger(id) || id < 1)
    throw invalid(`"${text}" is not a node id: give a number from 1`);
  return nodeId(id);
}

/** Reads a disk id from a path. */
export function diskIdOf(text: string): string {
  return ID.check(text, `the disk id "${text}"`);
}

/** Returns the ids in ascending order. */
export function evacuatedNodesOf(body: unknown): readonly NodeId[] {
  return [...new Set(checkBody(EVACUATION, body).nodes)].sort((a, b) => a - b).map(nodeId);
}

export function confirmationOf(body: unknown): boolean {
  return checkBody(openObject({ confirm: boolean }), body).confirm;
}

export function bootstrapRequestOf(body: unknown): BootstrapRequest {
  const { clusterId, diskId } = checkBody(BOOTSTRAP, body);
  return { clusterId, diskId };
}

export function recoveryRequestOf(body: unknown): RecoveryRequest {
  const { diskId, recovery, offsetGap } = checkBody(RECOVERY, body);
  return { diskId, recovery, offsetGap };
}

export function leadershipRequestOf(body: unknown): LeadershipRequest {
  const { to = null, epoch } = checkBody(LEADERSHIP, body);
  return { to: to === null ? null : nodeId(to), epoch };
}

/** What checks the password of a user, with bytes in base64. */
export function userOf(name: string, body: unknown): UserRecord {
  const problem = userNameProblem(name);
  if (problem !== null) throw invalid(`the name of the user is not valid: ${problem}`);
  const { sha256, sha512 } = checkBody(USER, body);
  return { name, sha256: decodeVerifier(sha256), sha512: decodeVerifier(sha512) };
}

function decodeVerifier(given: ValueOf<typeof VERIFIER>): ScramVerifier {
  return {
    salt: fromBase64(given.salt),
    iterations: given.iterations,
    storedKey: fromBase64(given.storedKey),
    serverKey: fromBase64(given.serverKey),
  };
}

/** The addresses of a node for further listeners. */
export function listenerAddressesOf(body: unknown): ListenerAddress[] {
  const { addresses } = checkBody(openObject({ addresses: dictionary(string) }), body);
  const all = Object.entries(addresses).map(([listener, address]) => ({ listener, address }));
  const problem = listenerAddressesProblem(all);
  if (problem !== null) throw invalid(`body.addresses is not valid: ${problem}`);
  return all;
}

export function votersRequestOf(body: unknown): VotersRequest {
  const { metadataVoters: given, epoch } = checkBody(VOTERS, body);
  const metadataVoters = VOTER_COUNTS.find((each) => each === given);
  if (metadataVoters === undefined)
    throw invalid(`body.metadataVoters must be one of ${VOTER_COUNTS.join(', ')}`);
  return { metadataVoters, epoch };
}

export function zoneOf(body: unknown): string {
  return checkBody(openObject({ zone: string }), body).zone;
}

export function backupActionOf(type: BackupAction['type'], body: unknown): BackupAction {
  if (type === 'Claim') return { type };
  if (type === 'Adopt')
    return { type, clusterId: checkBody(openObject({ clusterId: ID }), body).clusterId };
  // null stands for all topics.
  if (type === 'ReleaseRetention')
    return { type, topic: checkBody(openObject({ topic: nullable(string) }), body).topic };
  return { type, topic: checkBody(openObject({ topic: string }), body).topic };
}

export function topicRestoreOf(body: unknown): TopicRestoreRequest {
  return checkBody(TOPIC_RESTORE, body);
}

export function tailPositionOf(body: unknown): TailPosition | null {
  const { from = null } = checkBody(TAIL, body);
  return from === null ? null : { cut: from.cut, count: from.count };
}

export function isGeneratedOf(body: unknown): boolean {
  return checkBody(ORIGIN, body).isGenerated;
}

export function teamsOf(body: unknown): Team[] {
  return checkBody(TEAMS, body).teams.map(({ name, prefixes }) => ({ name, prefixes }));
}
