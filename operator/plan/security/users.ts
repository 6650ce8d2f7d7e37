/**
 * What is to be done for a WalrusUser, and what its status says. Pure. The operator changes what
 * the spec names, or once named, and leaves other rules and limits alone.
 */
import type { AccessRule } from '../../../base/access.ts';
import { ANY } from '../../../base/access.ts';
import { ALL_BYTE_UNITS, readQuantity } from '../../../base/quantity.ts';
import { USER_LIMIT_NAMES } from '../../../base/userLimits.ts';
import type { UserLimitName } from '../../../base/userLimits.ts';
import { UNLIMITED } from '../../api/topicSettings.ts';
import type { UserJudgement } from '../../api/userReasons.ts';
import { userNameOf } from '../../api/walrusUser.ts';
import type { WalrusUser, WalrusUserStatus } from '../../api/walrusUser.ts';
import { readyCondition } from '../readyCondition.ts';

type LimitValue = number | typeof UNLIMITED;
type Limits = { readonly [Name in UserLimitName]?: LimitValue };

/** What a cluster has about a user. */
export interface FoundUser {
  readonly rules: readonly AccessRule[];
  readonly limits: Limits;
}

export interface UserChange {
  readonly add: readonly AccessRule[];
  readonly remove: readonly AccessRule[];
  /** null: back to the limit of all users. */
  readonly limits: { readonly [Name in UserLimitName]?: LimitValue | null };
}

/** @returns null if there is nothing to change. */
export function userChange(user: WalrusUser, { rules, limits }: FoundUser): UserChange | null {
  const wanted = wantedRules(user);
  const texts = new Set(wanted.map(ruleText));
  const known = new Set(rules.map(ruleText));
  const applied = new Set(user.status?.appliedRules ?? []);
  const add = wanted.filter((rule) => !known.has(ruleText(rule)));
  const remove = rules.filter((rule) => {
    const text = ruleText(rule);
    return applied.has(text) && !texts.has(text);
  });
  const changes = limitChanges(user, limits);
  if (add.length + remove.length + changes.length === 0) return null;
  return { add, remove, limits: Object.fromEntries(changes) };
}

function limitChanges(
  { spec, status }: WalrusUser,
  limits: Limits,
): readonly (readonly [UserLimitName, LimitValue | null])[] {
  const applied = status?.appliedLimits ?? [];
  return USER_LIMIT_NAMES.flatMap((name): [UserLimitName, LimitValue | null][] => {
    const now = limits[name];
    const given = spec.limits?.[name];
    if (given !== undefined) return limitOf(given) === now ? [] : [[name, limitOf(given)]];
    return now !== undefined && applied.includes(name) ? [[name, null]] : [];
  });
}

function limitOf(value: string | number): LimitValue {
  if (value === UNLIMITED) return UNLIMITED;
  return typeof value === 'number' ? value : (readQuantity(value, ALL_BYTE_UNITS) ?? UNLIMITED);
}

/** One rule for each operation, as the cluster has them. */
function wantedRules(user: WalrusUser): readonly AccessRule[] {
  const principal = userNameOf(user);
  return (user.spec.rules ?? []).flatMap(({ resource, name = ANY, operations, effect }) => {
    const isPrefix = name !== ANY && name.endsWith(ANY);
    return operations.map((operation) => ({
      principal,
      resource: ({ Topic: 'topic', Group: 'group', Cluster: 'cluster' } as const)[resource],
      pattern: isPrefix ? ('prefix' as const) : ('literal' as const),
      name: isPrefix ? name.slice(0, -ANY.length) : name,
      operation,
      effect: effect === 'Deny' ? ('deny' as const) : ('allow' as const),
    }));
  });
}

/** `allow Write topic orders-*`. Different rules have different texts. */
function ruleText({ effect, operation, resource, pattern, name }: AccessRule): string {
  if (pattern === 'literal' && name !== ANY && name.endsWith(ANY)) {
    return `${effect} ${operation} literal ${resource} ${name}`;
  }
  return `${effect} ${operation} ${resource} ${name}${pattern === 'prefix' ? ANY : ''}`;
}

/** What the cluster has once a change is done. */
export function afterChange(
  { rules, limits }: FoundUser,
  { add, remove, limits: changes }: UserChange,
): FoundUser {
  const set = Object.entries({ ...limits, ...changes }).filter(([, value]) => value !== null);
  return {
    rules: [...rules.filter((rule) => !remove.includes(rule)), ...add],
    limits: Object.fromEntries(set),
  };
}

/**
 * The status before a change. If the change is interrupted, and the spec then no longer names a
 * rule, the operator still knows that it has made it.
 */
export function statusBefore(
  user: WalrusUser,
  { add, limits }: UserChange,
  nowMs: number,
): WalrusUserStatus {
  const begun = ['Unknown', 'InProgress', ''] as const;
  const status = user.status ?? userStatusOf(user, begun, { facts: {}, nowMs });
  return {
    ...status,
    appliedRules: [...new Set([...status.appliedRules, ...add.map(ruleText)])],
    appliedLimits: [...new Set([...status.appliedLimits, ...Object.keys(limits)])],
  };
}

/** A change in words, for the log and events. */
export function userWords({ add, remove, limits }: UserChange): string {
  return [
    ...add.map((rule) => `new rule: ${ruleText(rule)}`),
    ...remove.map((rule) => `no longer: ${ruleText(rule)}`),
    ...Object.entries(limits).map(([name, value]) => `${name} ${value ?? 'default'}`),
  ].join(', ');
}

/**
 * Which object the operator follows for each user of a cluster, by the name of the user: the one
 * that has it already, and otherwise the oldest.
 */
export function userHolders(users: readonly WalrusUser[]): ReadonlyMap<string, WalrusUser> {
  const holders = new Map<string, WalrusUser>();
  for (const user of [...users].sort(byAge)) {
    const name = userNameOf(user);
    if (!holders.has(name)) holders.set(name, user);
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

/** What is known of a user after a pass. Absent: as before. */
export interface UserFacts {
  readonly secretName?: string;
  readonly passwordVersion?: string;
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
  return {
    observedGeneration: user.metadata.generation,
    userName: userNameOf(user),
    ...(secretName === undefined ? {} : { secretName }),
    ...(passwordVersion === undefined ? {} : { passwordVersion }),
    ...appliedOf(user, facts.found),
    conditions: [readyCondition(user, judgement, nowMs)],
  };
}

/** Those that are as the spec says, and those that are still to be removed. */
function appliedOf(
  user: WalrusUser,
  found: FoundUser | undefined,
): Pick<WalrusUserStatus, 'appliedRules' | 'appliedLimits'> {
  const { appliedRules = [], appliedLimits = [] } = user.status ?? {};
  if (found === undefined) return { appliedRules, appliedLimits };
  const wanted = new Set([...wantedRules(user).map(ruleText), ...appliedRules]);
  const limits = new Set([...Object.keys(user.spec.limits ?? {}), ...appliedLimits]);
  return {
    appliedRules: found.rules.map(ruleText).filter((text) => wanted.has(text)),
    appliedLimits: USER_LIMIT_NAMES.filter(
      (name) => found.limits[name] !== undefined && limits.has(name),
    ),
  };
}
