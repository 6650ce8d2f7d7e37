/**
 * Decides what a client may do, for all protocols. Requests are checked on the node to which the
 * client is connected; a node that they are forwarded to trusts it.
 */
import { flagWith, walrusCommand } from '../../base/text/printedCommand.ts';
import { ANY, flagOf, hasPlainName, aclProblem, showResource } from '../../base/access/access.ts';
import type { Access, Acl } from '../../base/access/access.ts';
import { clientHostOf } from '../../base/access/aclHosts.ts';
import { findTeamOf } from '../../base/cluster/teams.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ByteStream } from '../../base/system/network.ts';
import {
  ANONYMOUS,
  groupPrincipal,
  isGroupPrincipal,
  principalAdvice,
} from '../../base/access/principals.ts';
import type { AclSemantics } from '../../base/access/principals.ts';
import { shellWord } from '../../base/text/quoting.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { isAllowed } from '../state/access.ts';
import { formAdvice } from '../state/nameForms.ts';
import type { Account } from './accounts.ts';
import type { AuditLog } from './auditLog.ts';

/** How many of the missing needs a rejection names. */
const SHOWN_MAX = 3;
/** How much of each name it shows. */
const SHOWN_LENGTH_MAX = 1024;
const CREATE_ANY_TOPIC: Access = { operation: 'Create', resource: 'cluster', name: '' };

/** The permissions that a request requires. An empty list is open to everyone. */
export type Needs = readonly Access[];

/** The operator reverts other changes to the ACLs of a team's users. */
const TEAM_ADVICE = 'add it to spec.rules of its WalrusUser, within the grant of its namespace';
const DENIED_ADVICE = 'a deny ACL applies, which overrides any allow: see walrus acl list';

export interface AccessOptions {
  /** `log`: what the ACLs do not allow is logged, and allowed. */
  readonly mode: 'off' | 'log' | 'on';
  /** Default: `walrus`. */
  readonly semantics?: AclSemantics;
  /** Users who may do everything. */
  readonly superUsers: readonly string[];
  /** Of the OIDC issuers. */
  readonly issuerNames?: readonly string[];
}

/** The other end of a connection. */
export interface Caller {
  /** Changes when somebody authenticates. */
  user: string;
  /** The principals of the groups in its token. Replaced at each renewal. */
  groups: readonly string[];
  /** Of the user who has authenticated with a password; null without one. */
  account: Account | null;
  readonly address: string;
  /** The IP address, as ACLs name it. */
  readonly host?: string | undefined;
  readonly isEncrypted: boolean;
}

/** Who is connected, before anybody authenticates with a password: the owner of the certificate. */
export function callerOf({
  remoteAddress,
  security = null,
}: Pick<ByteStream, 'remoteAddress' | 'security'>): Caller {
  return {
    user: security?.certificateName ?? ANONYMOUS,
    groups: [],
    account: null,
    address: remoteAddress,
    host: clientHostOf(remoteAddress),
    isEncrypted: security !== null,
  };
}

export class Authorizer {
  readonly #superUsers: ReadonlySet<string>;
  readonly #issuerNames: readonly string[];
  readonly #metadata: MetadataService;
  readonly #metrics: Metrics;
  readonly audit: AuditLog;
  readonly semantics: AclSemantics;
  readonly isOff: boolean;
  readonly isEnforced: boolean;

  constructor(options: {
    readonly access: AccessOptions;
    readonly metadata: MetadataService;
    readonly metrics: Metrics;
    readonly audit: AuditLog;
  }) {
    this.#superUsers = new Set(options.access.superUsers);
    this.#issuerNames = options.access.issuerNames ?? [];
    this.#metadata = options.metadata;
    this.#metrics = options.metrics;
    this.audit = options.audit;
    this.semantics = options.access.semantics ?? 'walrus';
    this.isOff = options.access.mode === 'off';
    this.isEnforced = options.access.mode === 'on';
  }

  /** What users may do is the same while this is. */
  get version(): number {
    return this.isOff ? 0 : this.#metadata.state.accessVersion;
  }

  /** What the caller may not do of all that a request needs. */
  missing(caller: Caller, needs: Needs): Needs {
    return needs.filter((need) => !this.#allows(caller, need));
  }

  /**
   * Notes that a request is not allowed. @returns the rejection; null if it is served nevertheless.
   * @param what - The name of the request.
   * @param missing - At least one need.
   */
  refuse(caller: Caller, what: string, missing: Needs): WalrusError | null {
    const isRefused = this.isEnforced;
    this.#metrics.accessRefused(isRefused ? 'refused' : 'logged');
    const outcome = isRefused ? 'refused' : 'only logged';
    const { user, address } = caller;
    this.audit.record({ event: 'refusal', user, address, outcome, what, on: showNeeds(missing) });
    if (!isRefused) return null;
    const { acls, teams } = this.#metadata.state;
    const isDenied = missing.some((need) => acls.denies(caller, need, this.semantics));
    const team = findTeamOf(teams, user);
    const advice = teams.some(({ name }) => name === team) ? TEAM_ADVICE : aclsFor(user, missing);
    return notAuthorized(caller, missing, isDenied ? DENIED_ADVICE : advice);
  }

  /** Whether a request that needs this would be served. */
  permits(caller: Caller, access: Access): boolean {
    return !this.isEnforced || this.#allows(caller, access);
  }

  hasAcl(acl: Acl): boolean {
    return this.#metadata.state.acls.has(acl);
  }

  /** Why an ACL or a quota for this name would match nobody; null if it can match. */
  whyUnmatched(name: string): string | null {
    const issuers = this.#issuerNames;
    if (this.#metadata.state.users.has(name)) return null;
    const prefixes = issuers.flatMap((issuer) => [`${issuer}:`, groupPrincipal(issuer, '')]);
    if (prefixes.some((prefix) => name.startsWith(prefix))) return null;
    // ACLs may be prepared before single sign-on is turned on.
    if (issuers.length === 0 || !isGroupPrincipal(name))
      return principalAdvice(name) ?? formAdvice(this.#metadata.state, name);
    return `The issuer in Group:ISSUER:NAME must be one of oidcIssuers: ${issuers.join(', ')}`;
  }

  #allows(caller: Caller, access: Access): boolean {
    const { user, account } = caller;
    const metadata = this.#metadata.state;
    if (account?.isRevoked === true) return false;
    if (this.#superUsers.has(user) || isAllowed(metadata, caller, access, this.semantics))
      return true;
    return (
      access.operation === 'Create' && isAllowed(metadata, caller, CREATE_ANY_TOPIC, this.semantics)
    );
  }
}

/** `Write on topic orders`. */
export function showNeed({ operation, resource, name }: Access): string {
  return `${operation} on ${showResource({ resource, name: name.slice(0, SHOWN_LENGTH_MAX) })}`;
}

function showNeeds(needs: Needs): string {
  const shown = needs.slice(0, SHOWN_MAX).map(showNeed);
  return (
    shown.join(', ') + (needs.length > SHOWN_MAX ? ` and ${needs.length - SHOWN_MAX} more` : '')
  );
}

function notAuthorized({ user, account }: Caller, needs: Needs, aclAdvice: string): WalrusError {
  const advice = user === ANONYMOUS ? 'authenticate as a user' : aclAdvice;
  const remedy = account?.isRevoked !== true ? advice : 'the user has been deleted';
  const message = `The user ${user} is not authorized: it needs ${showNeeds(needs)}; ${remedy}`;
  return new WalrusError('NOT_AUTHORIZED', message, { details: { user, ...needs[0] } });
}

/** The commands that would allow it. Other names could mean something to a shell. */
function aclsFor(user: string, needs: Needs): string {
  if (isGroupPrincipal(user)) return 'this name stands for a group, so give the user another one';
  const flags = needs.slice(0, SHOWN_MAX).map(flagsFor);
  if (!/^[\w.-]+$/.test(user) || !flags.every((each) => each !== null)) {
    return 'an administrator can add an ACL for it';
  }
  return flags.map((each) => walrusCommand('acl allow', [user], each)).join(', ');
}

/** null if no command allows exactly this. */
function flagsFor(need: Access): string | null {
  const { operation, resource, name } = need;
  const flag = `--${flagOf(operation)}`;
  if (resource === 'cluster') return `${flag} --cluster`;
  const acl = { ...need, principal: ANY, pattern: 'literal', effect: 'allow' } as const;
  if (name === ANY || aclProblem(acl) !== null) return null;
  const option = resource === 'transactionalId' ? 'transactional-id' : resource;
  if (hasPlainName(acl)) return `${flag} ${flagWith(`--${option}`, name)}`;
  return shellWord(name) === null ? null : `${flag} ${flagWith(`--literal-${option}`, name)}`;
}
