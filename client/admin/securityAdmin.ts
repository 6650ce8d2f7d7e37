/** Admin calls for users, ACLs and quotas. `Admin` documents them. */
import type { AccessRule } from '../../base/access.ts';
import { STRING, checkArgument } from '../../base/arguments.ts';
import { isWalrusError } from '../../base/errors.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { inVersion } from '../../protocol/client/codec.ts';
import { aclsToSend, userToSend } from './access.ts';
import type { AclChanges, NewUser } from './access.ts';
import { userQuotas, quotasToSend } from './quotas.ts';
import type { UserQuotas, QuotaUpdates } from './quotas.ts';
import type { AdminRequests } from './adminRequests.ts';

export class SecurityAdmin {
  readonly #requests: AdminRequests;

  constructor(requests: AdminRequests) {
    this.#requests = requests;
  }

  async upsertUser(user: NewUser): Promise<void> {
    await this.#requests.callNew(APIS.PutUser, userToSend(this.#requests.world, user));
  }

  async listUsers(): Promise<readonly string[]> {
    return (await this.#requests.callNew(APIS.ListUsers, {})).users;
  }

  async deleteUser(name: string): Promise<void> {
    checkArgument('The name of deleteUser()', name, STRING);
    await this.#requests.delete(APIS.DeleteUser, { name }, 'USER_NOT_FOUND');
  }

  async listAcls(): Promise<readonly AccessRule[]> {
    try {
      return (await this.#requests.call(APIS.ListRules, {})).rules;
    } catch (error) {
      if (!isWalrusError(error, 'UNSUPPORTED_VERSION', 'UNKNOWN_COMMAND')) throw error;
    }
    return (await this.#requests.callNew(inVersion(APIS.ListRules, 0), {})).rules;
  }

  async alterAcls(changes: AclChanges): Promise<void> {
    await this.#requests.callNew(APIS.AlterRules, aclsToSend(changes));
  }

  async alterUserQuotas(user: string, quotas: QuotaUpdates): Promise<void> {
    checkArgument('The name of alterUserQuotas()', user, STRING);
    const request = { principal: user, changes: quotasToSend(quotas) };
    await this.#requests.callNew(APIS.AlterUserLimits, request);
  }

  async listUserQuotas(): Promise<readonly UserQuotas[]> {
    return userQuotas(await this.#requests.callNew(APIS.ListUserLimits, {}));
  }
}
