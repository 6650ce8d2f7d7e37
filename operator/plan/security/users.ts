/**
 * Plans the changes and status of a WalrusUser. Pure. Only ACLs and quotas that the spec lists, or
 * once listed, are managed, but all of a team's user.
 */
import type { Acl } from '../../../base/access/access.ts';
import { ANY } from '../../../base/access/access.ts';
import { ALL_BYTE_UNITS, readQuantity } from '../../../base/text/quantity.ts';
import { QUOTA_NAMES } from '../../../base/access/quotas.ts';
import type { QuotaName } from '../../../base/access/quotas.ts';
import { isOfTeam } from '../../api/declared.ts';
import { hasAccessControl } from '../../api/security.ts';
import { toNodeSize } from '../../api/sizes.ts';
import { UNLIMITED } from '../../api/topicConfigs.ts';
import type { UserJudgement } from '../../api/userReasons.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { passwordKeyOf, userNameOf } from '../../api/walrusUser.ts';
import type { WalrusUser, WalrusUserStatus } from '../../api/walrusUser.ts';
import { readyCondition } from '../readyCondition.ts';

type LimitValue = number | typeof UNLIMITED;
type QuotaValues = { readonly [Name in QuotaName]?: LimitValue };

type DeclaredAcl = NonNullable<WalrusUser['spec']['rules']>[number];

/** What a cluster has. */
export interface KnownUsers {
  /** Those with a password. */
  readonly names: ReadonlySet<string>;
  readonly acls: readonly Acl[];
  readonly quotas: readonly { readonly user: string; readonly quotas: QuotaValues }[];
}

export function foundOf({ acls, quotas }: KnownUsers, name: string): FoundUser {
  return {
    acls: acls.filter(({ principal }) => principal === name),
    quotas: quotas.find(({ user }) => user === name)?.quotas ?? {},
  };
}

/** A user's state in the cluster. */
export interface FoundUser {
  readonly acls: readonly Acl[];
  readonly quotas: QuotaValues;
}

export interface UserChange {
  readonly add: readonly Acl[];
  readonly remove: readonly Acl[];
  /** null restores the default quota. */
  readonly quotas: { readonly [Name in QuotaName]?: LimitValue | null };
}

/** @returns null if there is nothing to change. */
export function userChange(user: WalrusUser, { acls, quotas }: FoundUser): UserChange | null {
  const wanted = wantedAcls(user);
  const texts = new Set(wanted.map(aclText));
  const known = new Set(acls.map(aclText));
  const applied = new Set(user.status?.appliedRules ?? []);
  const add = wanted.filter((acl) => !known.has(aclText(acl)));
  const remove = acls.filter((acl) => {
    const text = aclText(acl);
    return (applied.has(text) || isOfTeam(user)) && !texts.has(text);
  });
  const changes = limitChanges(user, quotas);
  if (add.length + remove.length + changes.length === 0) return null;
  return { add, remove, quotas: Object.fromEntries(changes) };
}

/** The part of a change that is safe whoever knows the password. @returns null if there is none. */
export function restrictionOf(change: UserChange | null): UserChange | null {
  if (change === null) return null;
  const { quotas } = change;
  const add = change.add.filter(({ effect }) => effect === 'deny');
  const remove = change.remove.filter(({ effect }) => effect === 'allow');
  return add.length + remove.length + Object.keys(quotas).length === 0
    ? null
    : { add, remove, quotas };
}

/** Whether the user declares ACLs that have no effect, because access control is off. */
export function hasUnenforcedAcls(cluster: WalrusCluster, user: WalrusUser): boolean {
  return !hasAccessControl(cluster) && wantedAcls(user).length > 0;
}

/** Leaves out new ACLs while access control is off, because the nodes reject them. */
export function acceptedPart(cluster: WalrusCluster, change: UserChange | null): UserChange | null {
  if (change === null || hasAccessControl(cluster)) return change;
  const { remove, quotas } = change;
  return remove.length + Object.keys(quotas).length === 0 ? null : { add: [], remove, quotas };
}

/** Whether an administrator manages a user by hand for now. */
export function isUserPaused({ spec }: WalrusCluster, name: string): boolean {
  return spec.pausedUsers?.includes(name) === true;
}

/** What still changes for a paused user: the ACLs that its spec has revoked, and its denials. */
export function planRevocations(user: WalrusUser, found: FoundUser): UserChange | null {
  const change = userChange(user, found);
  if (change === null) return null;
  const applied = new Set(user.status?.appliedRules ?? []);
  const remove = change.remove.filter((acl) => applied.has(aclText(acl)));
  return restrictionOf({ add: change.add, remove, quotas: {} });
}

function limitChanges(
  user: WalrusUser,
  quotas: QuotaValues,
): readonly (readonly [QuotaName, LimitValue | null])[] {
  const { spec, status } = user;
  const applied = isOfTeam(user) ? QUOTA_NAMES : (status?.appliedLimits ?? []);
  return QUOTA_NAMES.flatMap((name): [QuotaName, LimitValue | null][] => {
    const now = quotas[name];
    const given = spec.limits?.[name];
    if (given !== undefined) return limitOf(given) === now ? [] : [[name, limitOf(given)]];
    return now !== undefined && applied.includes(name) ? [[name, null]] : [];
  });
}

export function limitOf(value: string | number): LimitValue {
  if (value === UNLIMITED) return UNLIMITED;
  return typeof value === 'number'
    ? value
    : (readQuantity(toNodeSize(value), ALL_BYTE_UNITS) ?? UNLIMITED);
}

const RESOURCES = {
  Topic: 'topic',
  Group: 'group',
  TransactionalId: 'transactionalId',
  Cluster: 'cluster',
  Subject: 'subject',
} as const;

/** Expands the spec to one ACL per operation. */
function wantedAcls(user: WalrusUser): readonly Acl[] {
  return (user.spec.rules ?? []).flatMap((rule) =>
    rule.operations.map((operation) => aclOf(user, rule, operation)),
  );
}

export function aclOf(
  user: WalrusUser,
  { resource, name = ANY, effect, host }: DeclaredAcl,
  operation: Acl['operation'],
): Acl {
  const isPrefix = name !== ANY && name.endsWith(ANY);
  return {
    principal: userNameOf(user),
    resource: RESOURCES[resource],
    pattern: isPrefix ? 'prefix' : 'literal',
    name: isPrefix ? name.slice(0, -ANY.length) : name,
    operation,
    effect: effect === 'Deny' ? 'deny' : 'allow',
    ...(host !== undefined && host !== ANY && { host }),
  };
}

/** `allow Write topic orders-*`. Different ACLs have different texts. */
function aclText(acl: Acl): string {
  // The host comes first, because a name can be any text.
  return (acl.host === undefined ? '' : `from ${acl.host} `) + accessText(acl);
}

function accessText({ effect, operation, resource, pattern, name }: Acl): string {
  if (pattern === 'literal' && name !== ANY && name.endsWith(ANY)) {
    return `${effect} ${operation} literal ${resource} ${name}`;
  }
  return `${effect} ${operation} ${resource} ${name}${pattern === 'prefix' ? ANY : ''}`;
}

/** Returns the user's state after a change. */
export function afterChange(
  { acls, quotas }: FoundUser,
  { add, remove, quotas: changes }: UserChange,
): FoundUser {
  const set = Object.entries({ ...quotas, ...changes }).filter(([, value]) => value !== null);
  return {
    acls: [...acls.filter((acl) => !remove.includes(acl)), ...add],
    quotas: Object.fromEntries(set),
  };
}

/** Records new ACLs before they are created, so that an interrupted change cannot orphan them. */
export function statusBefore(
  user: WalrusUser,
  { add, quotas }: UserChange,
  nowMs: number,
): WalrusUserStatus {
  const begun = ['Unknown', 'InProgress', ''] as const;
  const status = user.status ?? userStatusOf(user, begun, { facts: {}, nowMs });
  return {
    ...status,
    appliedRules: [...new Set([...status.appliedRules, ...add.map(aclText)])],
    appliedLimits: [...new Set([...status.appliedLimits, ...Object.keys(quotas)])],
  };
}

/** Describes a change for logs and events. */
export function userWords({ add, remove, quotas }: UserChange): string {
  return [
    ...add.map((acl) => `added ACL: ${aclText(acl)}`),
    ...remove.map((acl) => `removed ACL: ${aclText(acl)}`),
    ...Object.entries(quotas).map(([name, value]) => `${name} ${value ?? 'default'}`),
  ].join(', ');
}

/** Maps each user name to its managing object: the current one, or else the oldest. */
export function userHolders(users: readonly WalrusUser[]): ReadonlyMap<string, WalrusUser> {
  const holders = new Map<string, WalrusUser>();
  for (const user of [...users].sort(byAge)) {
    const name = userNameOf(user);
    holders.getOrInsert(name, user);
  }
  return holders;
}

function byAge(a: WalrusUser, b: WalrusUser): number {
  const rankOf = ({ metadata, status }: WalrusUser): string => {
    const isFollowed =
      (status?.appliedRules.length ?? 0) > 0 || status?.passwordVersion !== undefined;
    return `${Number(!isFollowed)} ${metadata.creationTimestamp} ${metadata.name}`;
  };
  return rankOf(a) < rankOf(b) ? -1 : 1;
}

/** No Secret has this key. */
export const UNKNOWN_KEY = '';

/**
 * The key from which the password was last set. Operators up to 0.8.0 did not record it: it is that
 * of the spec which they saw last, so that an upgrade resets no password.
 */
export function appliedKeyOf(user: WalrusUser): string {
  const { metadata, spec, status } = user;
  const isSeen = spec.password === undefined || status?.observedGeneration === metadata.generation;
  return status?.passwordKey ?? (isSeen ? passwordKeyOf(user) : UNKNOWN_KEY);
}

/** What is known of a user after a pass. Absent: as before. */
export interface UserFacts {
  readonly secretName?: string;
  readonly passwordVersion?: string;
  readonly passwordKey?: string;
  /** What the cluster has now. */
  readonly found?: FoundUser;
}

export function userStatusOf(
  user: WalrusUser,
  judgement: UserJudgement,
  { facts, nowMs }: { readonly facts: UserFacts; readonly nowMs: number },
): WalrusUserStatus {
  const { secretName = user.status?.secretName } = facts;
  const { passwordVersion = user.status?.passwordVersion } = facts;
  const { passwordKey = appliedKeyOf(user) } = facts;
  return {
    observedGeneration: user.metadata.generation,
    userName: userNameOf(user),
    ...(secretName === undefined ? {} : { secretName }),
    ...(passwordVersion === undefined ? {} : { passwordVersion, passwordKey }),
    ...appliedOf(user, facts.found),
    conditions: [readyCondition(user, judgement, nowMs)],
  };
}

/** The managed ACLs and quotas: applied, or awaiting removal. */
function appliedOf(
  user: WalrusUser,
  found: FoundUser | undefined,
): Pick<WalrusUserStatus, 'appliedRules' | 'appliedLimits'> {
  const { appliedRules = [], appliedLimits = [] } = user.status ?? {};
  if (found === undefined) return { appliedRules, appliedLimits };
  const wanted = new Set([...wantedAcls(user).map(aclText), ...appliedRules]);
  const limits = new Set([...Object.keys(user.spec.limits ?? {}), ...appliedLimits]);
  return {
    appliedRules: found.acls.map(aclText).filter((text) => wanted.has(text)),
    appliedLimits: QUOTA_NAMES.filter(
      (name) => found.quotas[name] !== undefined && limits.has(name),
    ),
  };
}
