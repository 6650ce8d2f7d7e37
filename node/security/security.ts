/** Assembles authentication, authorization, quotas and auditing for one node. */
import type { Clock } from '../../base/clock.ts';
import { SILENT } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';
import type { ScramMath } from '../../protocol/scram.ts';
import { isBootRegistered } from '../start/clusterEntry.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import type { ServerOptions } from '../start/serverContext.ts';
import { AuditLog } from './auditLog.ts';
import type { AccessOptions } from './authorizer.ts';
import { Authorizer } from './authorizer.ts';
import { Passwords } from './passwords.ts';
import { UserQuotas } from './quotas/userQuotas.ts';
import type { TokenVerifier } from './tokenSession.ts';

/** Without these options, everything is allowed and no one can authenticate. */
export interface SecurityOptions extends AccessOptions {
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
  hasUser(name: string): boolean;
}

/** Creates what all principals of a node share. */
export function securityOf(
  parts: NodeParts,
  { clock, metrics }: Pick<ServerOptions, 'clock' | 'metrics'>,
  options?: SecurityOptions,
): Security {
  const { metadata, identity } = parts;
  const audit = options?.audit ?? new AuditLog(SILENT, clock);
  const access = options ?? { mode: 'off', superUsers: [] };
  return {
    clock,
    authorizer: new Authorizer({ access, metadata, metrics, audit }),
    passwords:
      options === undefined
        ? null
        : new Passwords({ math: options.scram, random: options.random, clock, metadata }),
    verifyToken: options?.verifyToken ?? null,
    quotas: new UserQuotas({ clock, metrics, metadata }),
    hasCaughtUp: () => isBootRegistered(metadata.metadata, identity),
    hasUser: (name) => metadata.metadata.users.has(name),
  };
}
