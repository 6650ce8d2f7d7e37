/** The WalrusUser, declared once, as schema.ts does it for the WalrusCluster. */
import { Type } from '@sinclair/typebox';
import type { TInteger, TProperties, TUnsafe } from '@sinclair/typebox';
import { OPERATIONS } from '../base/access.ts';
import type { NumberKind } from '../base/namedNumbers.ts';
import { USER_LIMITS, USER_LIMIT_NAMES } from '../base/userLimits.ts';
import type { UserLimitName } from '../base/userLimits.ts';
import { bytes } from '../node/config/kinds.ts';
import { UNLIMITED } from '../operator/api/topicSettings.ts';
import {
  clusterName,
  declaredOnce,
  described,
  listOf,
  object,
  objectName,
  oneOf,
  ruleName,
  secretKey,
  topicRuleName,
  userName,
} from './fields.ts';
import { optionalAmount } from './nodeSettings.ts';
import { observedGeneration, readyCondition } from './statusSchema.ts';

const RULES_MAX = 64;

const rule = object(
  {
    resource: described('What the rule is about.', oneOf(['Topic', 'Group', 'Cluster'])),
    name: Type.Optional(
      described(
        'The name of the topic or group: orders, orders-* for all names that begin so, or * for all. The cluster has none.',
        ruleName(),
      ),
    ),
    operations: described(
      'What the user may do, or not: see docs/security.md.',
      listOf(oneOf(OPERATIONS), OPERATIONS.length),
    ),
    effect: described(
      'A rule that denies wins over all rules that allow.',
      oneOf(['Allow', 'Deny'], 'Allow'),
    ),
  },
  [
    {
      rule: "has(self.name) == (self.resource != 'Cluster')",
      message: 'a topic or a group needs a name, and the cluster has none',
    },
    {
      rule: "self.resource == 'Cluster' || !self.operations.exists(each, each == 'Operate')",
      message: 'only the cluster is operated',
    },
    topicRuleName(),
  ],
);

function limit(name: UserLimitName): TUnsafe<string> | TInteger {
  const { unit, min, max, help }: NumberKind = USER_LIMITS[name];
  if (unit === 'count') return described(help, Type.Integer({ minimum: min, maximum: max }));
  return optionalAmount(bytes({ min, max, default: min, description: help }), UNLIMITED);
}

export type DeclaredLimits = { readonly [Name in UserLimitName]?: string | number };

const limits = Type.Unsafe<DeclaredLimits>(
  object(
    Object.fromEntries(
      USER_LIMIT_NAMES.map((name) => [name, Type.Optional(limit(name))]),
    ) as TProperties,
  ),
);

export const userSpec = object(
  {
    cluster: described('The WalrusCluster of the user, in the same namespace.', clusterName()),
    userName: Type.Optional(
      described(
        'The name of the user, if it cannot be that of the WalrusUser. Default: the name of the WalrusUser.',
        userName(),
      ),
    ),
    password: Type.Optional(
      described(
        'Where the password is. Default: the operator makes one, in the Secret that status.secretName names.',
        object({
          secretName: described('A Secret in the same namespace.', objectName()),
          key: described('The key of the password in it.', secretKey('password')),
        }),
      ),
    ),
    rules: Type.Optional(
      described(
        'What the user may do. The operator leaves alone the rules that were never named here.',
        listOf(rule, RULES_MAX),
      ),
    ),
    limits: Type.Optional(
      described(
        'How much of each node the user may take. A limit that is removed from here goes back to that of all users.',
        limits,
      ),
    ),
    deletionPolicy: described(
      'What happens to the user when the WalrusUser is deleted. Delete: the operator deletes the user with all its rules and limits. Retain: they stay.',
      oneOf(['Delete', 'Retain'], 'Delete'),
    ),
  },
  declaredOnce('WalrusUser', 'userName'),
);

export const userStatus = object({
  observedGeneration,
  userName: described('The name of the user.', Type.String({ maxLength: 253 })),
  secretName: Type.Optional(
    described(
      'The Secret with the name and the password of the user, the address of the cluster and, with TLS, its authority.',
      Type.String({ maxLength: 253 }),
    ),
  ),
  passwordVersion: Type.Optional(
    described(
      'The version of the Secret of which the user has the password.',
      Type.String({ maxLength: 128 }),
    ),
  ),
  appliedRules: described(
    'The rules that the operator has made. It removes them when they are removed from the spec.',
    // While a change is under way, those before it and those after it.
    listOf(Type.String({ maxLength: 512 }), 2 * RULES_MAX * OPERATIONS.length),
  ),
  appliedLimits: described(
    'The limits that the operator has set. It resets them when they are removed from the spec.',
    listOf(Type.String({ maxLength: 64 }), 16),
  ),
  conditions: readyCondition(),
});
