/**
 * The kinds of fields of a structural schema of OpenAPI v3 as Kubernetes wants it: every list, map
 * and string is bounded.
 */
import { Type } from '@sinclair/typebox';
import type { Static, TObject, TOptional, TProperties, TSchema, TUnsafe } from '@sinclair/typebox';
import { NAME_LENGTH_MAX as TOPIC_NAME_LENGTH_MAX } from '../../../base/cluster/limits.ts';

/** A rule in CEL, and what the user is told when it does not hold. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
}

export function described<S extends TSchema>(description: string, schema: S): S {
  return { ...schema, description };
}

export function oneOf<const T extends string | number>(
  values: readonly T[],
  fallback?: T,
): TUnsafe<T> {
  return Type.Unsafe<T>({
    type: typeof values[0] === 'number' ? 'integer' : 'string',
    enum: [...values],
    ...(fallback === undefined ? {} : { default: fallback }),
  });
}

/**
 * @param words - What it must be, for who reads the refusal: of a `pattern` Kubernetes would show
 *   the expression itself.
 */
interface Form {
  readonly pattern: string;
  readonly words: string;
  readonly maxLength: number;
  readonly default?: string;
}

/** A text of a form. */
export function formed({ pattern, words, ...rest }: Form): TUnsafe<string> {
  const rules: readonly Rule[] = [{ rule: matching('self', pattern), message: `must be ${words}` }];
  return Type.Unsafe({ type: 'string', ...rest, 'x-kubernetes-validations': rules });
}

function matching(text: string, pattern: string): string {
  return `${text}.matches(r'${pattern}')`;
}

/** The names of its Services begin with it, or are it. */
export const CLUSTER_NAME = '^[a-z]([-a-z0-9]*[a-z0-9])?$';
/** The name of every pod and Service begins with it, and they are DNS labels. */
export const CLUSTER_NAME_LENGTH_MAX = 40;

const DNS_LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const DNS_NAME = String.raw`${DNS_LABEL}(\.${DNS_LABEL})*`;
const QUALIFIED_NAME = `^(${DNS_NAME}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$`;
const LABEL_VALUE = '^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$';
/** Of the domain, the slash and the name. */
const DOMAIN_LENGTH_MAX = 253;
const KEY_LENGTH_MAX = DOMAIN_LENGTH_MAX + 1 + 63;
const KEYS = 'such as name or example.com/name';
const VALUES = 'up to 63 letters, digits and - _ . that begin and end with a letter or a digit';

/** The key of a label. */
export function labelKey(fallback: string): TUnsafe<string> {
  const words = `a label key, ${KEYS}`;
  const form = { maxLength: KEY_LENGTH_MAX, pattern: QUALIFIED_NAME, words };
  return formed({ ...form, default: fallback });
}

type Strings = Readonly<Record<string, string>>;

/** A map of short strings, by keys as labels and annotations have them. */
function strings(maxLength: number, { rule, message }: Rule): TUnsafe<Strings> {
  const isShort = `key.indexOf('/') <= ${DOMAIN_LENGTH_MAX}`;
  return Type.Unsafe({
    type: 'object',
    maxProperties: 32,
    additionalProperties: { type: 'string', maxLength },
    'x-kubernetes-validations': [{ rule: `self.all(key, ${isShort} && ${rule})`, message }],
  });
}

/** Labels, and what selects by them: as Kubernetes checks them. */
export function labels(): TUnsafe<Strings> {
  return strings(63, {
    rule: `${matching('key', QUALIFIED_NAME)} && ${matching('self[key]', LABEL_VALUE)}`,
    message: `must be labels: keys ${KEYS}, and values of ${VALUES}`,
  });
}

/** Annotations: their values are anything, and the domain of a key may have capital letters. */
export function annotations(): TUnsafe<Strings> {
  return strings(1024, {
    rule: matching('key.lowerAscii()', QUALIFIED_NAME),
    message: `must be annotations with keys ${KEYS}`,
  });
}

export function listOf<S extends TSchema>(
  item: S,
  maxItems: number,
): TUnsafe<readonly Static<S>[]> {
  return Type.Unsafe({ type: 'array', maxItems, items: item, 'x-kubernetes-list-type': 'atomic' });
}

export function object<P extends TProperties>(
  properties: P,
  rules: readonly Rule[] = [],
): TObject<P> {
  const validations = rules.length === 0 ? {} : { 'x-kubernetes-validations': rules };
  return Type.Object(properties, validations);
}

/** An object that may be left out: the defaults of its fields then. */
export function defaulted<P extends TProperties>(schema: TObject<P>): TUnsafe<Static<TObject<P>>> {
  const defaults = Object.entries(schema.properties)
    .map(([name, property]) => [name, (property as { default?: unknown }).default])
    .filter(([, value]) => value !== undefined);
  return Type.Unsafe({ ...schema, default: Object.fromEntries(defaults) as unknown });
}

/** As Kubernetes takes it; it is checked there. */
export function asKubernetesHasIt(): TUnsafe<Readonly<Record<string, unknown>>> {
  return Type.Unsafe({ type: 'object', 'x-kubernetes-preserve-unknown-fields': true });
}

/** The name of an object of Kubernetes. */
export function objectName(): TUnsafe<string> {
  const words = 'an object name: lower-case letters, digits, hyphens and dots';
  return formed({ maxLength: 253, pattern: `^${DNS_NAME}$`, words });
}

/** The name of a namespace: it is part of names in DNS. */
export function namespaceName(): TUnsafe<string> {
  const words = 'a namespace name: lower-case letters, digits and hyphens';
  return formed({ maxLength: 63, pattern: `^${DNS_LABEL}$`, words });
}

/** For a kind whose objects stay in their cluster, and about what they name there. */
export function declaredOnce(kind: string, ...names: string[]): readonly Rule[] {
  const isSame = (name: string): string =>
    `has(self.${name}) == has(oldSelf.${name}) && (!has(self.${name}) || self.${name} == oldSelf.${name})`;
  const words = `cannot be changed: create another ${kind}`;
  return [
    { rule: 'self.cluster == oldSelf.cluster', message: `cluster ${words}` },
    ...names.map((name) => ({ rule: isSame(name), message: `${name} ${words}` })),
  ];
}

/** A name in a certificate. */
export function hostName(): TUnsafe<string> {
  const words = 'a host name, such as walrus.example.com or *.example.com';
  return formed({ maxLength: 253, pattern: String.raw`^(\*\.)?${DNS_NAME}$`, words });
}

/** A range of IP addresses. Kubernetes checks the numbers when it gets the Service. */
export function cidr(): TUnsafe<string> {
  const pattern = String.raw`^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)/[0-9]{1,3}$`;
  return formed({ maxLength: 43, pattern, words: 'a CIDR range, such as 192.0.2.0/24' });
}

/** The name of a further listener. The names of its Services end with it. */
export function listenerName(): TUnsafe<string> {
  const words = 'lower-case letters and digits';
  return formed({ maxLength: 15, pattern: '^[a-z0-9]+$', words });
}

/** The host names of all nodes in one text, which a wildcard certificate covers. */
export function hostTemplate(): TUnsafe<string> {
  const words =
    'a host name, such as node-{nodeId}.example.com, with {nodeId} before the first dot';
  const first = String.raw`([a-z0-9][-a-z0-9]*)?(\{nodeId\})?([-a-z0-9]*[a-z0-9])?`;
  return formed({ maxLength: 200, pattern: String.raw`^${first}(\.${DNS_LABEL})+$`, words });
}

/**
 * The name of a user, as base/access/access.ts has it, but without commas: nodes take a list of
 * them.
 */
export function userName(): TUnsafe<string> {
  const control = String.raw`\x00-\x1f\x7f`;
  const pattern = String.raw`^[^,*\s${control}]([^,${control}]*[^,\s${control}])?$|^[A-Z0-9.]+=[^${control}]*[^\s${control}]$`;
  const words =
    'a user name without commas, control characters, leading or trailing spaces, or a leading *, or a certificate subject';
  return formed({ maxLength: TOPIC_NAME_LENGTH_MAX, pattern, words });
}

/** The names of topics or groups that an ACL is about. A group id can be any text. */
export function ruleName(): TUnsafe<string> {
  return Type.Unsafe({ type: 'string', minLength: 1, maxLength: TOPIC_NAME_LENGTH_MAX });
}

/** What the name in an ACL about topics looks like. */
export function topicRuleName(): Rule {
  const isValid = matching('self.name', String.raw`^([A-Za-z0-9._-]+\*?|\*)$`);
  return {
    rule: `self.resource != 'Topic' || !has(self.name) || ${isValid}`,
    message:
      'the topic must be a name such as orders, orders-* or *: letters, digits and . _ -, and a * at most at the end',
  };
}

/** The key of a value in a Secret. */
export function secretKey(fallback: string): TUnsafe<string> {
  const words = 'a key of a Secret: letters, digits and - _ .';
  return formed({ maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', words, default: fallback });
}

/** The name of a WalrusCluster. */
export function clusterName(): TUnsafe<string> {
  const words = 'the name of a WalrusCluster: lower-case letters, digits and hyphens';
  return formed({ maxLength: CLUSTER_NAME_LENGTH_MAX, pattern: CLUSTER_NAME, words });
}

/** The WalrusCluster in which a topic or a user is declared. */
export function clusterReference(what: string): {
  cluster: TUnsafe<string>;
  clusterNamespace: TOptional<TUnsafe<string>>;
} {
  const where =
    "The namespace of the WalrusCluster, whose spec.grants must name this one: see docs/kubernetes-topics-users.md#teams. Default: the object's own.";
  return {
    cluster: described(`The WalrusCluster of the ${what}.`, clusterName()),
    clusterNamespace: Type.Optional(described(where, namespaceName())),
  };
}

/** The name of a topic, as protocol/topicName.ts has it: neither `.` nor `..`. */
export function topicName(): TUnsafe<string> {
  const pattern = String.raw`^(\.?[A-Za-z0-9_-]|\.\.[A-Za-z0-9._-])[A-Za-z0-9._-]*$`;
  const words = "a topic name: letters, digits and . _ -, and neither '.' nor '..'";
  return formed({ maxLength: TOPIC_NAME_LENGTH_MAX, pattern, words });
}

/** An image as container runtimes take it. */
export function imageName(): TUnsafe<string> {
  const host = String.raw`([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:]+\])(:[0-9]+)?`;
  const part = String.raw`[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*`;
  const tag = '[A-Za-z0-9_][-A-Za-z0-9_.]{0,127}';
  const digest = '[a-z0-9]+([-+._][a-z0-9]+)*:[0-9a-fA-F]{32,}';
  const pattern = `^(${host}/)?${part}(/${part})*(:${tag})?(@${digest})?$`;
  const words = 'an image name, [HOST[:PORT]/]PATH[:TAG][@DIGEST], with a lower-case path';
  return formed({ maxLength: 512, pattern, words });
}

/** The tag of an image. */
export function tagName(): TUnsafe<string> {
  const words = 'an image tag: letters, digits and _ . -';
  return formed({ maxLength: 128, pattern: '^[A-Za-z0-9_][A-Za-z0-9_.-]*$', words });
}

const QUANTITY = String.raw`^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$`;
const AMOUNT = 'a Kubernetes quantity, such as 10Gi, 500m or 2';

/** A quantity of Kubernetes: `10Gi`, `500m`. */
export function quantity(fallback: string): TUnsafe<string> {
  return formed({ maxLength: 32, pattern: QUANTITY, words: AMOUNT, default: fallback });
}

/**
 * Before Kubernetes 1.34 no `maxLength` bounds what a rule on it is estimated to cost: matching the
 * whole pattern would be too much for the API server. So the schema has the pattern, and the rule
 * has the words for what it mostly refuses.
 */
const intOrQuantity = Type.Unsafe<string | number>({
  anyOf: [{ type: 'integer' }, { type: 'string' }],
  'x-kubernetes-int-or-string': true,
  minimum: 0,
  maxLength: 32,
  pattern: QUANTITY,
  'x-kubernetes-validations': [
    { rule: "isQuantity(string(self)) && string(self) >= '0'", message: `must be ${AMOUNT}` },
  ],
});
export const amounts = Type.Unsafe<Readonly<Record<string, string | number>>>({
  type: 'object',
  maxProperties: 8,
  additionalProperties: intOrQuantity,
});
