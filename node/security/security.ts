/** Assembles authentication, authorization, quotas and auditing for one node. */
import { assertDefined } from '../../base/assert.ts';
import type { Clock } from '../../base/system/clock.ts';
import { SILENT } from '../../base/system/log.ts';
import { OPTIONAL_LOGIN } from '../../base/access/logins.ts';
import type { LoginPolicy } from '../../base/access/logins.ts';
import type { Random } from '../../base/system/random.ts';
import type { ScramMath } from '../../protocol/scram.ts';
import { isTooWeak } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import { isBootRegistered } from '../start/clusterEntry.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import type { ServerOptions } from '../server/serverContext.ts';
import type { NameForm } from '../state/nameForms.ts';
import { AuditLog } from './auditLog.ts';
import type { AccessOptions } from './authorizer.ts';
import { Authorizer } from './authorizer.ts';
import { Passwords } from './passwords.ts';
import { UserQuotas } from './quotas/userQuotas.ts';
import type { TokenVerifier } from './tokenVerifier.ts';

/** Without these options, everything is allowed and no one can authenticate. */
export interface SecurityOptions extends AccessOptions {
  /** Of every listener; null is the default one. */
  readonly logins?: ReadonlyMap<string | null, LoginPolicy>;
  readonly nameForms?: readonly NameForm[];
  /** Default: the node is as strong as its cluster. */
  readonly ownAccess?: OwnAccess;
  readonly scram: ScramMath;
  readonly random: Random;
  readonly audit: AuditLog;
  readonly verifyToken?: TokenVerifier | undefined;
}

export interface Security {
  readonly clock: Clock;
  readonly authorizer: Authorizer;
  readonly quotas: UserQuotas;
  /** null: password authentication is unavailable. */
  readonly passwords: Passwords | null;
  /** null: no OIDC issuer is configured. */
  readonly verifyToken: TokenVerifier | null;
  /** Whether the node has caught up with the ACLs since it started. */
  hasCaughtUp(): boolean;
  /** Whether its metadata, which may not be current yet, asks for protections that it lacks. */
  isTooWeak(): boolean;
  loginOf(listener: string | null): LoginPolicy;
}

/** Creates what all principals of a node share. */
export function securityOf(
  { metadata, identity }: Pick<NodeParts, 'metadata' | 'identity'>,
  { clock, metrics }: Pick<ServerOptions, 'clock' | 'metrics'>,
  options?: SecurityOptions,
): Security {
  const audit = options?.audit ?? new AuditLog(SILENT, clock);
  const access = options ?? { mode: 'off', superUsers: [] };
  const ownAccess = options?.ownAccess;
  const authorizer = new Authorizer({ access, metadata, metrics, audit });
  return {
    clock,
    authorizer,
    loginOf: (listener) =>
      options?.logins === undefined
        ? OPTIONAL_LOGIN
        : assertDefined(options.logins.get(listener), 'Every listener has a login policy'),
    passwords:
      options === undefined
        ? null
        : new Passwords({ math: options.scram, random: options.random, clock, metadata }),
    verifyToken: options?.verifyToken ?? null,
    quotas: new UserQuotas({ clock, metrics, metadata, semantics: authorizer.semantics }),
    hasCaughtUp: () => isBootRegistered(metadata.state, identity),
    isTooWeak: () => ownAccess !== undefined && isTooWeak(ownAccess, metadata.state.accessMode),
  };
}
