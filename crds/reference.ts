/**
 * docs/reference/kubernetes-reference.md: every field of the kinds of Walrus, and every
 * condition with its reasons. Pure.
 */
import { isConfigName } from '../base/configs/topicConfigs.ts';
import { CONDITION_REASONS, CONDITION_TYPES } from '../operator/api/conditions.ts';
import { TOPIC_REASONS } from '../operator/api/topicReasons.ts';
import { USER_REASONS } from '../operator/api/userReasons.ts';
import { spec } from '../operator/api/schemas/schema.ts';
import { status } from '../operator/api/schemas/statusSchema.ts';
import { topicSpec, topicStatus } from '../operator/api/schemas/topicSchema.ts';
import { userSpec, userStatus } from '../operator/api/schemas/userSchema.ts';
import { MIRROR_REASONS } from '../operator/api/mirrorReasons.ts';
import { mirrorSpec, mirrorStatus } from '../operator/api/schemas/mirrorSchema.ts';

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly 'x-kubernetes-validations'?: readonly { readonly message: string }[];
}

/** The syntax of Kubernetes' own names and labels, and the units that the page states once. */
const KNOWN_SYNTAX =
  /: lower-case letters, digits.*|:? (with )?keys such as name .*| \(units .*?\)/;
/** A description's sentence with the range, which the column of values has too. */
const RANGE = / From \d\w* to \d\w*(, or unlimited)?\./;

function isGroup({ properties }: Schema): boolean {
  return properties !== undefined;
}

function rulesOf(schema: Schema): readonly { readonly message: string }[] {
  return schema['x-kubernetes-validations'] ?? [];
}

function valuesOf(schema: Schema): string {
  const { enum: values, minimum, maximum, type = 'amount' } = schema;
  const [rule] = isGroup(schema) ? [] : rulesOf(schema);
  if (rule !== undefined) return rule.message.replace(/^must be /, '').replace(KNOWN_SYNTAX, '');
  if (values !== undefined) return values.map((value) => `\`${String(value)}\``).join(', ');
  if (minimum !== undefined && maximum !== undefined) return `${minimum} to ${maximum}`;
  return schema.items?.enum === undefined ? type : `array of ${valuesOf(schema.items)}`;
}

/** Whether a field is a Kafka topic config, or part of a standard Kubernetes condition. */
function isStandard(at: string, name: string): boolean {
  return at === 'conditions[].' || (at === 'settings.' && isConfigName(name));
}

/** Returns what to add to the description of a field whose parts have no rows of their own. */
function referenceFor(path: string, { properties = {} }: Schema): string {
  if (path === 'settings') return " It also has [Kafka's topic configs](kafka-topic-configs.md).";
  if (path !== 'config') return '';
  const links = Object.keys(properties).map(
    (name) => `[\`${name}\`](configuration.md#${name.toLowerCase()})`,
  );
  return ` It takes ${links.join(', ')}.`;
}

function row(path: string, schema: Schema): string {
  const hasDefault = !isGroup(schema) && schema.default !== undefined;
  const fallback = hasDefault ? ` Default: \`${JSON.stringify(schema.default)}\`.` : '';
  const meaning = (schema.description ?? '').replace(RANGE, '') + referenceFor(path, schema);
  return `| \`${path}\` | ${isGroup(schema) ? '' : valuesOf(schema)} | ${meaning}${fallback} |`;
}

function* rows(properties: Readonly<Record<string, Schema>>, at: string): Generator<string> {
  for (const [name, schema] of Object.entries(properties)) {
    if (isStandard(at, name)) continue;
    const path = `${at}${name}`;
    yield row(path, schema);
    if (schema.properties !== undefined && path !== 'config')
      yield* rows(schema.properties, `${path}.`);
    const items = schema.items?.properties;
    if (items !== undefined) yield* rows(items, `${path}[].`);
  }
}

function* rules(schema: Schema, at: string): Generator<string> {
  if (schema.items !== undefined) yield* rules(schema.items, `${at}[]`);
  if (!isGroup(schema)) return; // told beside the field
  for (const { message } of rulesOf(schema)) yield `- \`${at}\`: ${message}`;
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    yield* rules(property, `${at}.${name}`);
  }
}

const FIELDS_HEAD = ['| field | values | meaning |', '|---|---|---|'];

// Literal types, known in every field; here any schema is walked.
function fieldTable(schema: object): readonly string[] {
  return [...FIELDS_HEAD, ...rows((schema as Schema).properties ?? {}, '')];
}

function ruleList(schema: object): readonly string[] {
  const broken = 'The API server enforces these rules:';
  return [broken, '', ...rules(schema, 'spec')];
}

function reasonTable(reasons: Readonly<Record<string, string>>): readonly string[] {
  return [
    '| reason | meaning and what to do |',
    '|---|---|',
    ...Object.entries(reasons).map(([reason, text]) => `| \`${reason}\` | ${text} |`),
  ];
}

interface Declared {
  readonly kind: string;
  readonly manual: string;
  readonly spec: object;
  readonly status: object;
  readonly reasons: Readonly<Record<string, string>>;
}

/** What people declare in a cluster. */
function declared({ kind, manual, spec: ofSpec, ...rest }: Declared): readonly string[] {
  return [
    `## ${kind}`,
    '',
    `For usage, see ${manual}.`,
    '',
    `### spec of a ${kind}`,
    '',
    ...fieldTable(ofSpec),
    '',
    ...ruleList(ofSpec),
    '',
    `### status of a ${kind}`,
    '',
    ...fieldTable(rest.status),
    '',
    `### Ready of a ${kind}`,
    '',
    ...reasonTable(rest.reasons),
    '',
  ];
}

export function referenceDocument(): string {
  return [
    '# WalrusCluster, WalrusTopic, WalrusUser and WalrusMirror: fields and conditions',
    '',
    'Generated by `npm run crds`. For task guides, see [Kubernetes](../kubernetes.md). [WalrusTopic](#walrustopic), [WalrusUser](#walrususer) and [WalrusMirror](#walrusmirror) follow WalrusCluster.',
    '',
    'A time has the unit ms, s, m, h or d, and a size KiB, MiB or GiB. `kubectl explain` also describes every field.',
    '',
    '## spec',
    '',
    ...fieldTable(spec),
    '',
    ...ruleList(spec),
    '',
    '## status',
    '',
    'Shown by `kubectl get wc NAME -o yaml`.',
    '',
    ...fieldTable(status),
    '',
    '## Conditions',
    ...CONDITION_TYPES.flatMap((type) => [
      '',
      `### ${type}`,
      '',
      ...reasonTable(CONDITION_REASONS[type]),
    ]),
    '',
    ...declared({
      kind: 'WalrusTopic',
      spec: topicSpec,
      status: topicStatus,
      reasons: TOPIC_REASONS,
      manual: '[Topics](../kubernetes-topics-users.md#topics)',
    }),
    ...declared({
      kind: 'WalrusUser',
      spec: userSpec,
      status: userStatus,
      reasons: USER_REASONS,
      manual: '[Users](../kubernetes-topics-users.md#users)',
    }),
    ...declared({
      kind: 'WalrusMirror',
      spec: mirrorSpec,
      status: mirrorStatus,
      reasons: MIRROR_REASONS,
      manual: '[Mirroring](../mirroring.md#on-kubernetes)',
    }),
  ].join('\n');
}
