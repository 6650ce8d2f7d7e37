/** What the operator uses of a client to manage users. */
import { isWalrusError } from '../../base/errors.ts';
import type { Client } from '../../client/index.ts';
import type { ClientAccess } from './clusterAccess.ts';

export interface UserClient {
  readonly admin: Pick<
    Client['admin'],
    | 'listTopics'
    | 'listUsers'
    | 'upsertUser'
    | 'deleteUser'
    | 'listAcls'
    | 'alterAcls'
    | 'listUserQuotas'
    | 'alterUserQuotas'
  >;
  /** Ends its connections. */
  abort(): void;
}

/** Connects to the nodes with these addresses (`host:port`). */
export type ConnectUsers = (
  addresses: readonly string[],
  access: ClientAccess,
) => Promise<UserClient>;

/** Tries the credentials of `access`. @throws {WalrusError} if the cluster does not answer. */
export async function canAuthenticate(
  connect: ConnectUsers,
  addresses: readonly string[],
  access: ClientAccess,
): Promise<boolean> {
  let client: UserClient | undefined;
  try {
    client = await connect(addresses, access);
    await client.admin.listTopics(); // needs no ACL
    return true;
  } catch (error) {
    if (!isWalrusError(error, 'AUTHENTICATION_FAILED', 'OVERLOADED')) throw error;
    return false;
  } finally {
    client?.abort();
  }
}
