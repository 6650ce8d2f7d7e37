/** Managing users, ACLs and quotas. */
import type {
  Acl,
  Operation,
  Resource,
  ScramVerifier,
  UserRecord,
} from '../../base/access/access.ts';
import { ANY, OPERATIONS, isAbsent, showHost, showPattern } from '../../base/access/access.ts';
import type { StorageQuota } from '../../base/cluster/storageQuotas.ts';
import { WalrusError } from '../../base/errors.ts';
import { isGroupPrincipal, namesOfUser } from '../../base/access/principals.ts';
import { showEntity } from '../../base/access/quotaEntities.ts';
import type { AlterRulesRequest } from '../../protocol/client/alterRules.ts';
import type { AlterUserLimitsRequest } from '../../protocol/client/alterUserLimits.ts';
import type { ListRulesResponse } from '../../protocol/client/listRules.ts';
import type { ListUserLimitsResponse } from '../../protocol/client/listUserLimits.ts';
import type { SetStorageQuotaRequest } from '../../protocol/client/storageQuotas.ts';
import { onCluster } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import type { CredentialChanges } from './admin/accessAdmin.ts';
import { retryConflicts } from './admin/retryConflicts.ts';
import { Service } from './service.ts';

const DESCRIBE = [onCluster('Describe')];
/** Whoever has this can grant anything to anyone. */
const ALTER = onCluster('Alter');

/** A user's SCRAM iterations for each hash; null if there is no such credential. */
export type CredentialInfo = Readonly<Record<keyof CredentialChanges, number | null>>;

export interface AclEditor {
  readonly hasKafkaSemantics: boolean;
  list(): Promise<ListRulesResponse>;
  /** @throws {WalrusError} INVALID_CONFIG if `alter` would not add the ACL. */
  check(acl: Acl): void;
  /** @throws {WalrusError} CONFLICT on a concurrent change, unless conflicts are retried. */
  alter(
    request: AlterRulesRequest,
    options?: { readonly retriesConflicts: boolean },
  ): Promise<void>;
}

export class AccessService extends Service {
  /** Lists what the principal may do with a resource, for display; nothing without Describe. */
  operations(principal: Principal, resource: Resource, name: string): readonly Operation[] {
    const permits = (operation: Operation): boolean =>
      this.guard.permits(principal, { operation, resource, name });
    return permits('Describe') ? OPERATIONS.filter((each) => each !== 'All').filter(permits) : [];
  }

  /** Whether ACLs can be added. */
  acceptsAcls(): boolean {
    return !this.guard.isOff;
  }

  /** Whether a topic or group could be hidden from the principal. It does not tell if one is. */
  isLimited(principal: Principal): boolean {
    const { user, groups } = principal.caller;
    const { acls } = this.backend.router.metadata;
    const denied = [...namesOfUser(user, 'kafka'), ...groups, ANY]
      .flatMap((name) => acls.naming(name))
      .filter(({ effect }) => effect === 'deny');
    return (['topic', 'group'] as const).some((resource) =>
      [ANY, ...denied.filter((acl) => acl.resource === resource).map(({ name }) => name)].some(
        (name) => !this.guard.permits(principal, { operation: 'Describe', resource, name }),
      ),
    );
  }

  /** Describes all users, sorted by name. */
  async users(principal: Principal): Promise<ReadonlyMap<string, CredentialInfo>> {
    this.guard.authorize(principal, 'ListUsers', DESCRIBE);
    const users = [...(await this.backend.access.users()).values()];
    users.sort((a, b) => (a.name < b.name ? -1 : 1));
    return new Map(
      users.map(({ name, sha256, sha512 }) => [
        name,
        { sha256: iterationsOf(sha256), sha512: iterationsOf(sha512) },
      ]),
    );
  }

  async putUser(principal: Principal, user: UserRecord): Promise<void> {
    const audited = this.guard.authorizeChange(principal, 'PutUser', ALTER);
    await audited(() => this.backend.access.putUser(user), `user ${user.name}`);
  }

  async deleteUser(principal: Principal, name: string): Promise<void> {
    const audited = this.guard.authorizeChange(principal, 'DeleteUser', ALTER);
    await audited(() => this.backend.access.deleteUser(name), `user ${name}`);
  }

  /** Opens a user's credentials, to change single mechanisms. */
  credentialEditor(
    principal: Principal,
    name: string,
    request: 'PutUser' | 'DeleteUser',
  ): { alter(changes: CredentialChanges): Promise<void> } {
    const audited = this.guard.authorizeChange(principal, request, ALTER);
    const { access } = this.backend;
    return {
      alter: (changes) =>
        audited(() => retryConflicts(() => access.alterCredentials(name, changes)), `user ${name}`),
    };
  }

  async acls(principal: Principal): Promise<ListRulesResponse> {
    this.guard.authorize(principal, 'ListRules', DESCRIBE);
    return await this.backend.access.listAcls();
  }

  aclEditor(principal: Principal): AclEditor {
    const audited = this.guard.authorizeChange(principal, 'AlterRules', ALTER);
    const { access } = this.backend;
    const check = (acl: Acl): void => this.guard.checkAcl(acl);
    return {
      hasKafkaSemantics: this.guard.hasKafkaSemantics,
      list: () => access.listAcls(),
      check,
      alter(request, options) {
        const change = async (): Promise<void> => {
          request.add.forEach(check);
          await access.alterAcls(request);
        };
        const subject = [
          ...request.remove.map((acl) => `-${showAcl(acl)}`),
          ...request.add.map((acl) => `+${showAcl(acl)}`),
        ].join(', ');
        return audited(
          options?.retriesConflicts === true ? () => retryConflicts(change) : change,
          subject,
        );
      },
    };
  }

  async quotas(principal: Principal): Promise<ListUserLimitsResponse> {
    this.guard.authorize(principal, 'ListUserLimits', [onCluster('DescribeConfigs')]);
    return await this.backend.access.listQuotas();
  }

  quotaEditor(principal: Principal): { alter(request: AlterUserLimitsRequest): Promise<void> } {
    const audited = this.guard.authorizeChange(
      principal,
      'AlterUserLimits',
      onCluster('AlterConfigs'),
    );
    return {
      alter: (request) =>
        audited(
          () => this.#alterQuotas(request),
          `limits of ${showEntity(request)} ${JSON.stringify(request.changes)}`,
        ),
    };
  }

  async storageQuotas(principal: Principal): Promise<{ readonly quotas: readonly StorageQuota[] }> {
    this.guard.authorize(principal, 'ListStorageQuotas', [onCluster('DescribeConfigs')]);
    return await this.backend.storageQuotas.list();
  }

  async setStorageQuota(principal: Principal, request: SetStorageQuotaRequest): Promise<void> {
    const needs = onCluster('AlterConfigs');
    const audited = this.guard.authorizeChange(principal, 'SetStorageQuota', needs);
    const subject = `storage quota of ${request.prefix}: ${request.limitBytes ?? 'none'}`;
    await audited(() => this.backend.storageQuotas.set(request), subject);
  }

  /** Whatever is stored can be removed. */
  async #alterQuotas(request: AlterUserLimitsRequest): Promise<void> {
    if (Object.values(request.changes).some((limit) => limit !== null)) {
      this.guard.checkPrincipal(request.principal);
      if (isGroupPrincipal(request.principal))
        throw new WalrusError('INVALID_CONFIG', 'Quotas apply to users, not to groups');
    }
    await this.backend.access.alterQuotas(request);
  }
}

function iterationsOf(verifier: ScramVerifier): number | null {
  return isAbsent(verifier) ? null : verifier.iterations;
}

function showAcl(acl: Acl): string {
  const { principal, effect, operation, resource } = acl;
  const names = resource === 'cluster' ? '' : ` ${showPattern(acl)}`;
  return `${principal} ${effect} ${operation} ${resource}${names}${showHost(acl)}`;
}
