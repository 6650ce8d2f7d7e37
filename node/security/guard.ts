/** Authorizes and audits the requests of principals. Only the services use it. */
import { showResource } from '../../base/access/access.ts';
import type { Access, Acl, Operation } from '../../base/access/access.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Authorizer, Needs } from './authorizer.ts';
import type { Principal, RequestName } from './principal.ts';

/** Permission for an operation on a topic. */
export function onTopic(operation: Operation, name: string): Access {
  return { operation, resource: 'topic', name };
}

/** Permission for an operation on each topic of some partitions. */
export function onTopics(
  operation: Operation,
  partitions: readonly { readonly topic: string }[],
): Needs {
  const names = new Set(partitions.map(({ topic }) => topic));
  return [...names].map((name) => onTopic(operation, name));
}

/** Permission for an operation on a group. */
export function onGroup(operation: Operation, name: string): Access {
  return { operation, resource: 'group', name };
}

/** Permission for an operation on a transactional id. */
export function onTransactionalId(operation: Operation, name: string): Access {
  return { operation, resource: 'transactionalId', name };
}

/** Permission for an operation on the cluster. */
export function onCluster(operation: Operation): Access {
  return { operation, resource: 'cluster', name: '' };
}

/**
 * Runs an authorized change and audits its outcome.
 * @param subject - What it changes. Default: the resource that was authorized.
 */
export type Audited = <Result>(change: () => Promise<Result>, subject?: string) => Promise<Result>;

/** The last single permission that a principal was granted for a kind of request. */
interface Grant {
  readonly access: Access;
  readonly isValid: () => boolean;
}

export class Guard {
  readonly #authorizer: Authorizer;
  readonly #grants = new WeakMap<Principal, Map<RequestName, Grant>>();

  constructor(authorizer: Authorizer) {
    this.#authorizer = authorizer;
  }

  get isOff(): boolean {
    return this.#authorizer.isOff;
  }

  get isEnforced(): boolean {
    return this.#authorizer.isEnforced;
  }

  get hasKafkaSemantics(): boolean {
    return this.#authorizer.semantics === 'kafka';
  }

  /** Whether the ACLs allow this, also while they are not enforced. */
  allows({ caller }: Principal, access: Access): boolean {
    return this.#authorizer.missing(caller, [access]).length === 0;
  }

  /** As `allows`, but true while access control is off. */
  wouldAllow(principal: Principal, access: Access): boolean {
    return this.#authorizer.isOff || this.allows(principal, access);
  }

  /** Returns why a request is denied, and audits that; null if it may be served. */
  denial(principal: Principal, request: RequestName, needs: Needs): WalrusError | null {
    const what = principal.requestNames[request] ?? request;
    const rejection = principal.missingLogin(what) ?? principal.overload(what);
    if (rejection !== null || this.#authorizer.isOff) return rejection;
    const access = needs.length === 1 ? needs[0] : undefined;
    const grants = this.#grantsOf(principal);
    if (access !== undefined && covers(grants.get(request), access)) return null;
    const missing = this.#authorizer.missing(principal.caller, needs);
    if (missing.length > 0) {
      return principal.uncertainty() ?? this.#authorizer.refuse(principal.caller, what, missing);
    }
    if (access !== undefined) grants.set(request, { access, isValid: this.validity(principal) });
    return null;
  }

  /** @throws {WalrusError} NOT_AUTHORIZED, or a retriable error if that cannot be decided now. */
  authorize(principal: Principal, request: RequestName, needs: Needs): void {
    const denial = this.denial(principal, request, needs);
    if (denial !== null) throw denial;
  }

  /** As `authorize`, for a request that changes something other than records and offsets. */
  authorizeChange(
    principal: Principal,
    request: RequestName,
    access: Access,
    ...further: Needs
  ): Audited {
    this.authorize(principal, request, [access, ...further]);
    const { user, address } = principal.caller;
    const what = principal.requestNames[request] ?? request;
    const { audit, isOff } = this.#authorizer;
    return async (change, on = showResource(access)) => {
      const record = (outcome: string): void => {
        if (!isOff) audit.record({ event: 'change', user, address, outcome, what, on });
      };
      try {
        const result = await change();
        record('done');
        return result;
      } catch (error) {
        if (isWalrusError(error)) record(error.code);
        throw error;
      }
    };
  }

  /** Whether a request that needs this would be served. Nothing is audited. */
  permits({ caller }: Principal, access: Access): boolean {
    return this.#authorizer.permits(caller, access);
  }

  /** As `permits`, if the principal connected from another host. */
  permitsFrom({ caller }: Principal, host: string, access: Access): boolean {
    return this.#authorizer.permits({ ...caller, host }, access);
  }

  /** Returns a test of whether decisions made now still hold: same user, groups and ACLs. */
  validity({ caller }: Principal): () => boolean {
    const { version } = this.#authorizer;
    const { user, groups } = caller;
    return () =>
      version === this.#authorizer.version && user === caller.user && groups === caller.groups;
  }

  /** @throws {WalrusError} INVALID_CONFIG if an ACL or a quota for this name would match nobody. */
  checkPrincipal(name: string): void {
    const advice = this.#authorizer.whyUnmatched(name);
    if (advice !== null) throw new WalrusError('INVALID_CONFIG', advice);
  }

  /** @throws {WalrusError} INVALID_CONFIG if a new ACL would have no effect. */
  checkAcl(acl: Acl): void {
    if (this.#authorizer.isOff && !this.#authorizer.hasAcl(acl)) {
      const remedy = 'start the nodes with `--access-control log`, add the ACLs, and then use `on`';
      const message = `Cannot add an ACL while access control is off: ${remedy} (docs/acls.md)`;
      throw new WalrusError('INVALID_CONFIG', message, {
        details: { problem: 'SECURITY_DISABLED' },
      });
    }
    this.checkPrincipal(acl.principal);
  }

  #grantsOf(principal: Principal): Map<RequestName, Grant> {
    let grants = this.#grants.get(principal);
    if (grants === undefined) {
      grants = new Map();
      this.#grants.set(principal, grants);
    }
    return grants;
  }
}

function covers(grant: Grant | undefined, { operation, resource, name }: Access): boolean {
  if (grant?.access.name !== name) return false;
  return (
    grant.access.operation === operation && grant.access.resource === resource && grant.isValid()
  );
}
