/** Decides which WalrusUsers of teams are followed, how far, and whose access ends. Pure. */
import type { Acl } from '../../../base/access/access.ts';
import { QUOTA_NAMES } from '../../../base/access/quotas.ts';
import { isOfTeam } from '../../api/declared.ts';
import { UNLIMITED } from '../../api/topicConfigs.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { authenticationOf, userNameOf } from '../../api/walrusUser.ts';
import type { WalrusUser } from '../../api/walrusUser.ts';
import { aclOf, limitOf } from '../security/users.ts';
import type { KnownUsers } from '../security/users.ts';
import {
  covers,
  grantOf,
  madeByOthers,
  oldestFirst,
  outsidePrefixes,
  peerProblem,
  aclProblem,
} from './grants.ts';
import type { Denials, Grant } from './grants.ts';

/** No such name can be that of a token, a group or a certificate's subject. */
const PLAIN_NAME = /^[A-Za-z0-9._-]+$/;
/** Of one user, so that a team cannot use up the cluster's ACLs. */
const ACLS_MAX = 100;

export interface UserOwner {
  readonly namespace: string;
  /** Of its WalrusUser. A new object of the same name is about a new user. */
  readonly uid: string;
  /** It was adopted with a password that only it knows, so it loses only its ACLs and quotas. */
  readonly keepsPassword: boolean;
  /** Its object went with the definition or the cluster. The team's next one continues with it. */
  readonly isRetained?: true;
}

export interface TeamFacts {
  readonly cluster: WalrusCluster;
  readonly known: KnownUsers;
  /** By the user's name. */
  readonly owners: ReadonlyMap<string, UserOwner>;
  /** Whether the WalrusUsers of a namespace could be read. */
  readonly isSeen: (namespace: string) => boolean;
}

export interface Admission {
  readonly denials: Denials;
  readonly owners: ReadonlyMap<string, UserOwner>;
  /** Those whose object or grant is gone. */
  readonly revoked: ReadonlyMap<string, UserOwner>;
  /** What the other users have beyond their grants. */
  readonly excessRules: readonly Acl[];
}

export function admitUsers(given: TeamFacts, users: readonly WalrusUser[]): Admission {
  const denials = new Map<string, string>();
  const reserved = new Set(users.filter((each) => !isOfTeam(each)).map(userNameOf));
  const ofTeams = oldestFirst(users.filter(isOfTeam));
  const facts = { ...given, owners: withSuccessors(given.owners, ofTeams) };
  const owners = unseenOwners(facts, reserved);
  const isHolder = (user: WalrusUser): boolean =>
    facts.owners.get(userNameOf(user))?.uid === user.metadata.uid;
  for (const user of [...ofTeams.filter(isHolder), ...ofTeams.filter((each) => !isHolder(each))]) {
    const grant = grantOf(facts.cluster, user.metadata.namespace);
    const problem =
      typeof grant === 'string'
        ? grant
        : (identityProblem(grant, user) ??
          reservation(facts.cluster, reserved, userNameOf(user)) ??
          (isHolder(user)
            ? null
            : (peerProblem(facts.cluster) ??
              newcomerProblem(facts, user, { grant, admitted: owners }))));
    if (problem === null) owners.set(userNameOf(user), ownerOf(facts, user));
    else denials.set(user.metadata.uid, problem);
  }
  const revoked = new Map(
    [...facts.owners].filter(([name, { uid }]) => owners.get(name)?.uid !== uid),
  );
  const excessAcls = facts.known.acls.filter((acl) => {
    const owner = revoked.has(acl.principal) ? undefined : owners.get(acl.principal);
    if (owner === undefined) return false;
    const grant = grantOf(facts.cluster, owner.namespace);
    return typeof grant === 'string' || aclProblem(grant, acl) !== null;
  });
  return { denials, owners, revoked, excessRules: excessAcls };
}

/** Notes that the users of these objects are to stay without them. */
export function withRetained(
  owners: TeamFacts['owners'],
  objects: readonly WalrusUser[],
): TeamFacts['owners'] {
  const uids = new Set(objects.map(({ metadata }) => metadata.uid));
  return new Map(
    [...owners].map(([name, owner]) => [
      name,
      uids.has(owner.uid) ? { ...owner, isRetained: true } : owner,
    ]),
  );
}

/** Gives each retained user to the oldest object of its team that declares it. */
function withSuccessors(
  owners: TeamFacts['owners'],
  users: readonly WalrusUser[],
): TeamFacts['owners'] {
  const next = new Map(owners);
  for (const user of users) {
    const { namespace, uid } = user.metadata;
    const owner = next.get(userNameOf(user));
    if (owner?.isRetained !== true || owner.namespace !== namespace) continue;
    next.set(userNameOf(user), { namespace, uid, keepsPassword: owner.keepsPassword });
  }
  return next;
}

/** Objects that cannot be read are not gone, and retained users need none. */
function unseenOwners(facts: TeamFacts, reserved: ReadonlySet<string>): Map<string, UserOwner> {
  const { cluster, owners, isSeen } = facts;
  const isKept = ([name, { namespace, isRetained }]: [string, UserOwner]): boolean =>
    (isRetained === true || !isSeen(namespace)) &&
    typeof grantOf(cluster, namespace) !== 'string' &&
    reservation(cluster, reserved, name) === null;
  return new Map([...owners].filter(isKept));
}

function identityProblem(grant: Grant, user: WalrusUser): string | null {
  const { serviceAccount, userName = user.metadata.name } = user.spec;
  if (serviceAccount !== undefined) {
    const { namespace = grant.namespace } = serviceAccount;
    return namespace === grant.namespace ? null : 'The ServiceAccount must be in this namespace';
  }
  const authentication = authenticationOf(user);
  if (authentication === 'Token' || authentication === 'External')
    return `Only a WalrusUser beside the WalrusCluster can have the authentication ${authentication}`;
  if (!PLAIN_NAME.test(userName)) return 'userName may only have letters, digits and . _ -';
  if (authentication === 'Certificate' || covers(grant, userName)) return null;
  return outsidePrefixes(grant, `The user ${userName}`);
}

function reservation(
  { spec }: WalrusCluster,
  reserved: ReadonlySet<string>,
  name: string,
): string | null {
  if (spec.security?.superUsers?.includes(name) === true) return `${name} is a super user`;
  return reserved.has(name)
    ? `A WalrusUser beside the WalrusCluster declares the user ${name}`
    : null;
}

function newcomerProblem(
  { known, owners }: TeamFacts,
  user: WalrusUser,
  { grant, admitted }: { readonly grant: Grant; readonly admitted: TeamFacts['owners'] },
): string | null {
  const name = userNameOf(user);
  if (admitted.has(name))
    return `Another WalrusUser declares the user ${name}. Delete one of the two`;
  const exists =
    known.names.has(name) ||
    known.acls.some(({ principal }) => principal === name) ||
    known.quotas.some((each) => each.user === name && Object.keys(each.quotas).length > 0);
  if (exists && owners.get(name)?.namespace !== grant.namespace && !grant.adoptExisting)
    return known.names.has(name)
      ? madeByOthers(`user ${name}`)
      : `The user ${name} has ACLs or quotas that no object of this namespace has made, such as those from a pause. Ask an administrator to remove them, or for adoptExisting in the grant`;
  const { length } = [...admitted.values()].filter((each) => each.namespace === grant.namespace);
  if (length < grant.maxUsers) return null;
  return `The namespace has ${length} users, and its grant's maxUsers is ${grant.maxUsers}`;
}

function ownerOf({ known, owners }: TeamFacts, user: WalrusUser): UserOwner {
  const name = userNameOf(user);
  const { namespace, uid } = user.metadata;
  const isAdopted = known.names.has(name) && (owners.get(name)?.keepsPassword ?? true);
  // A forged status gains nothing here that `spec.password` would not.
  const isInSecret = (user.spec.password ?? user.status?.passwordVersion) !== undefined;
  return { namespace, uid, keepsPassword: isAdopted && !isInSecret };
}

/** One wrong line must not lock an application out. @returns the granted part, and what is not. */
export function withinGrant(
  cluster: WalrusCluster,
  user: WalrusUser,
): { readonly user: WalrusUser; readonly problems: readonly string[] } {
  if (!isOfTeam(user)) return { user, problems: [] };
  const grant = grantOf(cluster, user.metadata.namespace);
  if (typeof grant === 'string')
    return { user: { ...user, spec: { ...user.spec, rules: [] } }, problems: [grant] };
  const problems = new Set<string>();
  let count = 0;
  // Beyond the limit, a user loses rights before it loses restrictions.
  const { Deny = [], Allow = [] } = Object.groupBy(user.spec.rules ?? [], ({ effect }) => effect);
  const rules = [...Deny, ...Allow].map((rule) => {
    const operations = rule.operations.filter((operation) => {
      count += 1;
      const problem =
        count > ACLS_MAX
          ? `a user has at most ${ACLS_MAX} ACLs, so use prefixes`
          : aclProblem(grant, aclOf(user, rule, operation));
      if (problem !== null) problems.add(problem);
      return problem === null;
    });
    return { ...rule, operations };
  });
  const quotas = grantedQuotas(grant, user, problems);
  if (user.spec.deletionPolicy === 'Retain')
    problems.add("deletionPolicy must be Delete, as a team's user always goes with its object");
  return {
    user: { ...user, spec: { ...user.spec, rules, limits: quotas } },
    problems: [...problems],
  };
}

function grantedQuotas(
  { userLimits = {} }: Grant,
  { spec }: WalrusUser,
  problems: Set<string>,
): NonNullable<Grant['userLimits']> {
  const quotas = { ...userLimits };
  for (const name of QUOTA_NAMES) {
    const wanted = spec.limits?.[name];
    const most = userLimits[name];
    if (wanted === undefined) continue;
    if (most === undefined) problems.add(`${name} is not in the grant's userLimits`);
    else if (amountOf(wanted) > amountOf(most)) problems.add(`${name} is at most ${most}`);
    else quotas[name] = wanted;
  }
  return quotas;
}

function amountOf(value: string | number): number {
  const limit = limitOf(value);
  return limit === UNLIMITED ? Infinity : limit;
}
