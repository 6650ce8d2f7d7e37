/** Sessions, users, ACLs and quotas in the HTTP API. */
import { OPERATIONS, RESOURCES } from '../../base/access/access.ts';
import {
  about,
  boolean,
  count,
  dictionary,
  list,
  object,
  oneOf,
  optional,
  string,
} from './schema.ts';
import type { ValueOf } from './schema.ts';

const SIGN_IN_ISSUER = object({
  name: string,
  url: string,
  clientId: string,
  scopes: string,
  tokenOrigin: string,
});
export type SignInIssuer = ValueOf<typeof SIGN_IN_ISSUER>;

export const SESSION = object({
  user: string,
  groups: optional(about(list(string), "The groups in the caller's token, as ACLs name them.")),
  isAuthenticated: boolean,
  isRestricted: about(boolean, 'Whether the node enforces ACLs or requires authentication.'),
  acceptsAcls: about(boolean, 'Whether ACLs can be added, which needs access control.'),
  isLimited: about(boolean, 'Whether ACLs may hide topics or groups from the caller.'),
  acceptsPasswords: about(boolean, 'Whether the connection is encrypted or local.'),
  acceptsTokens: about(boolean, 'Whether OIDC tokens are accepted on this connection.'),
  issuers: optional(about(list(SIGN_IN_ISSUER), 'Where people can sign in by redirect.')),
  hasSchemaRegistry: boolean,
  hasBuiltInRegistry: about(boolean, 'Whether the routes for subjects work.'),
  restoresTopics: about(boolean, 'Whether the cluster has backups, and the caller may use them.'),
  nodeId: count,
  version: string,
});
export type Session = ValueOf<typeof SESSION>;

export const TOKEN = object({ token: string, expiresAtMs: count });
export type Token = ValueOf<typeof TOKEN>;

export const USERS = object({ users: list(object({ name: string, mechanisms: list(string) })) });
export type Users = ValueOf<typeof USERS>;

export const ACL = object({
  principal: about(string, 'A user name without `User:`, `Group:ISSUER:NAME`, or `*`.'),
  effect: oneOf('allow', 'deny'),
  operation: oneOf(...OPERATIONS),
  resource: oneOf(...RESOURCES),
  pattern: oneOf('literal', 'prefix'),
  name: about(string, '`*` for all, and for the cluster.'),
  host: optional(about(string, "The client's IP address, or a CIDR range. Default: every host.")),
});
export type Acl = ValueOf<typeof ACL>;

export const STORAGE_QUOTAS = object({
  quotas: list(
    object({
      prefix: string,
      limitBytes: count,
      usedBytes: about(count, 'On the disks, for all replicas together.'),
      isFull: about(boolean, 'Whether writes are being rejected.'),
    }),
  ),
});
export type StorageQuotas = ValueOf<typeof STORAGE_QUOTAS>;

export const QUOTAS = object({
  quotas: list(object({ user: string, limits: dictionary(count) })),
  clientQuotas: optional(
    list(object({ user: optional(string), clientId: string, limits: dictionary(count) })),
  ),
});
export type Quotas = ValueOf<typeof QUOTAS>;
