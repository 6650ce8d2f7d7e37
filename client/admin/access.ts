/** Users and ACLs, as programs write them and as requests carry them. */
import {
  ANY,
  OPERATIONS,
  RESOURCES,
  aclProblem,
  userNameProblem,
  withHost,
} from '../../base/access/access.ts';
import type { Acl, ScramVerifier, UserRecord } from '../../base/access/access.ts';
import {
  NON_EMPTY_STRING,
  STRING,
  checkOptions,
  listOf,
  oneOf,
  required,
} from '../../base/arguments.ts';
import type { OptionsOf } from '../../base/arguments.ts';
import { assertDefined } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import { SCRAM_ITERATIONS } from '../../base/cluster/limits.ts';
import { randomBytes } from '../../base/system/random.ts';
import type { AlterRulesRequest } from '../../protocol/client/alterRules.ts';
import { SCRAM_SALT_BYTES, makeVerifier } from '../../protocol/scram.ts';
import type { ScramMechanism } from '../../protocol/scram.ts';
import type { ClientWorld } from '../world.ts';

/** A user, or a new password for one. */
export interface NewUser {
  readonly name: string;
  /** Never sent: the cluster receives only SCRAM credentials. */
  readonly password: string;
}

/** An ACL to add or remove. */
export interface AclOptions {
  /** The name of a user, or `*` for all users. */
  readonly principal: string;
  readonly resource: Acl['resource'];
  /** Of the topic or group; `*` for all of them. The cluster has none. */
  readonly name?: string;
  /** `prefix`: every name that begins with `name`. Default `literal`. */
  readonly pattern?: Acl['pattern'];
  readonly operation: Acl['operation'];
  /** Deny takes precedence over allow. Default `allow`. */
  readonly effect?: Acl['effect'];
  /** The client's IP address, or a CIDR range. Default `*`. */
  readonly host?: string | undefined;
}

/** ACL changes, applied atomically. */
export interface AclChanges {
  readonly add?: readonly AclOptions[];
  readonly remove?: readonly AclOptions[];
}

const NEW_USER: OptionsOf<NewUser> = {
  call: 'upsertUser()',
  main: 'name',
  kinds: { name: required(STRING), password: required(NON_EMPTY_STRING) },
};

const ACL_OPTIONS: OptionsOf<AclOptions> = {
  call: 'an ACL of alterAcls()',
  main: 'principal',
  kinds: {
    principal: required(STRING),
    resource: required(oneOf(...RESOURCES)),
    name: STRING,
    pattern: oneOf('literal', 'prefix'),
    operation: required(oneOf(...OPERATIONS)),
    effect: oneOf('allow', 'deny'),
    host: STRING,
  },
};

/** Each ACL is validated separately. */
const ACL_LIST = listOf('ACLs', { wanted: 'an ACL', accepts: () => true });

const CHANGES: OptionsOf<AclChanges> = {
  call: 'alterAcls()',
  main: 'add',
  kinds: { add: ACL_LIST, remove: ACL_LIST },
};

/**
 * Derives the SCRAM credentials for each mechanism.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function userToSend({ random, scram }: ClientWorld, user: NewUser): UserRecord {
  const { name, password } = checkOptions(NEW_USER, user);
  const problem = userNameProblem(name);
  if (problem !== null) {
    throw new WalrusError('INVALID_CONFIG', `Invalid user name: ${problem}`);
  }
  const math = assertDefined(scram, 'A client that sets passwords needs the functions of SCRAM');
  const verifier = (mechanism: ScramMechanism): ScramVerifier =>
    makeVerifier(math, mechanism, password, {
      salt: randomBytes(random, SCRAM_SALT_BYTES),
      iterations: SCRAM_ITERATIONS,
    });
  return { name, sha256: verifier('SCRAM-SHA-256'), sha512: verifier('SCRAM-SHA-512') };
}

/** @throws {WalrusError} INVALID_CONFIG */
export function aclsToSend(changes: AclChanges): AlterRulesRequest {
  const { add = [], remove = [] } = checkOptions(CHANGES, changes);
  return { add: add.map(aclToSend), remove: remove.map(aclToSend) };
}

function aclToSend(options: AclOptions): Acl {
  const given = checkOptions(ACL_OPTIONS, options);
  const name = given.resource === 'cluster' ? ANY : '';
  const acl = withHost({ name, pattern: 'literal', effect: 'allow', ...given }, given.host);
  const problem = aclProblem(acl);
  if (problem === null) return acl;
  throw new WalrusError('INVALID_CONFIG', `Invalid ACL: ${problem}`);
}
