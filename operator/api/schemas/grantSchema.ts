/** What a WalrusCluster lets other namespaces declare (docs/kubernetes-topics-users.md#teams). */
import { Type } from '@sinclair/typebox';
import type { Static } from '@sinclair/typebox';
import { STORAGE_QUOTA_BYTES } from '../../../base/cluster/storageQuotas.ts';
import { NUMERIC_CONFIGS } from '../../../base/configs/storedConfigs.ts';
import { bytes, duration } from '../../../node/config/kinds.ts';
import { described, formed, listOf, namespaceName, object, oneOf } from './fields.ts';
import type { Rule } from './fields.ts';
import { optionalAmount } from './nodeSettings.ts';
import { userQuotas } from './userSchema.ts';

/** The API server compares all pairs of prefixes, and limits what a rule may cost. */
const GRANTS_MAX = 64;
const PREFIXES_MAX = 4;
const READ_TOPICS_MAX = 64;
const SUBJECT_PREFIXES_MAX = 16;

/** Without a separator, `shop` would cover `shopping`, and `anon` the user `anonymous`. */
const prefix = formed({
  maxLength: 64,
  pattern: '^[A-Za-z0-9][A-Za-z0-9._-]*[._-]$',
  words: 'a prefix that ends with . _ or -, such as shop- (without a *)',
});

const subjectPrefix = formed({
  maxLength: 128,
  pattern: '^[A-Za-z0-9_][A-Za-z0-9._/-]*[._/-]$',
  words: 'a prefix that ends with . _ - or /, such as com.shop. or shop/ (without a *)',
});

const topicPattern = formed({
  maxLength: 249,
  pattern: String.raw`^([A-Za-z0-9._-]+\*?|\*)$`,
  words: 'a topic name such as orders, orders-* or *',
});

const grant = object({
  namespace: described('The namespace that may declare topics and users.', namespaceName()),
  prefixes: described(
    'Its topics, groups, transactional ids, subjects and users with a password begin with one of these.',
    listOf(prefix, PREFIXES_MAX),
  ),
  readTopics: Type.Optional(
    described(
      'Further topics that its users may read: literals (orders) or prefixes (orders-*).',
      listOf(topicPattern, READ_TOPICS_MAX),
    ),
  ),
  subjectPrefixes: Type.Optional(
    described(
      'Further prefixes for its ACLs on subjects, such as record names (com.shop.) or Protobuf imports (shop/). Namespaces with the same prefix share those subjects.',
      listOf(subjectPrefix, SUBJECT_PREFIXES_MAX),
    ),
  ),
  adoptExisting: described(
    'Whether its objects may take over topics and users within its prefixes that others have made.',
    Type.Boolean({ default: false }),
  ),
  maxTopics: described(
    'The most topics that its WalrusTopics may have made or adopted, retained ones included.',
    Type.Integer({ minimum: 0, maximum: 1000, default: 100 }),
  ),
  maxPartitions: described(
    'The most partitions of those topics together.',
    Type.Integer({ minimum: 0, default: 1000 }),
  ),
  storageQuota: Type.Optional(
    optionalAmount(
      bytes({
        ...STORAGE_QUOTA_BYTES,
        default: STORAGE_QUOTA_BYTES.min,
        description:
          'The disk space for the topics of each of its prefixes, counting all replicas. At the quota, their writes are rejected, and nothing is deleted. Default: no limit.',
      }),
    ),
  ),
  minReplicas: Type.Optional(
    described(
      'The lowest replication factor of its topics, and that of a new one which names none. Default: 1.',
      oneOf([1, 3, 5]),
    ),
  ),
  maxRetention: Type.Optional(
    optionalAmount(
      duration({
        min: NUMERIC_CONFIGS.retentionMs.min,
        max: NUMERIC_CONFIGS.retentionMs.max,
        default: NUMERIC_CONFIGS.retentionMs.min,
        description:
          'Its WalrusTopics must have a settings.retention of at most this, unless they are only compacted. Existing topics are reported, never shortened. Default: no limit.',
      }),
    ),
  ),
  clientsManageTopics: described(
    'Whether its ACLs may allow Create, Alter, AlterConfigs and All on its topics, as Kafka Streams needs. Such clients are bound by storageQuota, but not by the other limits on topics.',
    Type.Boolean({ default: false }),
  ),
  maxUsers: described(
    'The most users that it may have.',
    Type.Integer({ minimum: 0, maximum: 100, default: 20 }),
  ),
  userLimits: Type.Optional(
    described(
      "The quotas of each of its users, which a WalrusUser may only lower. Default: the cluster's default quotas, which it cannot change.",
      userQuotas,
    ),
  ),
});

const NO_OVERLAP: Rule = {
  rule: 'self.all(a, self.all(b, a.__namespace__ == b.__namespace__ || a.prefixes.all(p, b.prefixes.all(q, !p.startsWith(q)))))',
  message:
    "the prefixes of two namespaces must not overlap: use readTopics to share a team's topics",
};

export const grants = Type.Unsafe<readonly Static<typeof grant>[]>({
  type: 'array',
  maxItems: GRANTS_MAX,
  items: grant,
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['namespace'],
  'x-kubernetes-validations': [NO_OVERLAP],
});

export const GRANTS_NEED_ACLS: Rule = {
  rule: "!has(self.grants) || size(self.grants) == 0 || !has(self.security) || !has(self.security.accessControl) || self.security.accessControl == 'Enforced'",
  message: 'grants need security.accessControl: Enforced, which keeps the namespaces apart',
};
