/**
 * `npm run kafka-messages`: writes protocol/kafka/messages/ from Kafka's own definitions, and the
 * bytes for its test with Kafka's own code. Both are in the Java client (Apache-2.0), which Maven
 * fetches. To add a request, add its name to APIS and run this.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const VERSION = '4.4.0';
const FOLDER = 'protocol/kafka/messages';
const BYTES_FILE = 'protocol/testdata/kafkaMessages.txt';

/** What nodes serve, or will. */
const APIS = [
  'Produce',
  'Fetch',
  'ListOffsets',
  'Metadata',
  'OffsetCommit',
  'OffsetFetch',
  'FindCoordinator',
  'JoinGroup',
  'Heartbeat',
  'LeaveGroup',
  'SyncGroup',
  'DescribeGroups',
  'ListGroups',
  'SaslHandshake',
  'ApiVersions',
  'CreateTopics',
  'DeleteTopics',
  'DeleteRecords',
  'InitProducerId',
  'DescribeAcls',
  'CreateAcls',
  'DeleteAcls',
  'DescribeConfigs',
  'SaslAuthenticate',
  'CreatePartitions',
  'DeleteGroups',
  'IncrementalAlterConfigs',
  'OffsetDelete',
  'DescribeCluster',
  'AlterConfigs',
  'DescribeLogDirs',
  'DescribeQuorum',
  'UpdateFeatures',
  'DescribeUserScramCredentials',
  'AlterUserScramCredentials',
  'DescribeClientQuotas',
  'AlterClientQuotas',
  'DescribeProducers',
  'ListPartitionReassignments',
  'AlterPartitionReassignments',
  'ElectLeaders',
  'OffsetForLeaderEpoch',
  'ListConfigResources',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'EndTxn',
  'TxnOffsetCommit',
  'DescribeTransactions',
  'ListTransactions',
  'WriteTxnMarkers',
  'ConsumerGroupHeartbeat',
  'ConsumerGroupDescribe',
  'ShareGroupHeartbeat',
  'ShareGroupDescribe',
  'ShareFetch',
  'ShareAcknowledge',
  'DescribeShareGroupOffsets',
  'AlterShareGroupOffsets',
  'DeleteShareGroupOffsets',
];

/** A field as Kafka defines it. */
interface Definition {
  readonly name: string;
  readonly type: string;
  readonly versions: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly tag?: number;
  readonly default?: string | number | boolean;
  readonly fields?: readonly Definition[] | undefined;
}

interface Message {
  readonly apiKey: number;
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly fields: readonly Definition[];
  readonly commonStructs?: readonly Definition[];
}

const TYPES: Readonly<Record<string, string>> = {
  bool: 'bool',
  int8: 'int8',
  int16: 'int16',
  int32: 'int32',
  int64: 'int64',
  uint16: 'uint16',
  float64: 'float64',
  uuid: 'uuid',
  string: 'text',
  bytes: 'bytes',
  records: 'bytes',
};

/** `3+`, `0-12`, `5`, or `none`. */
function range(text = 'none'): readonly [number, number] {
  if (text === 'none') return [Infinity, -Infinity];
  const [first = '', last] = text.split(/[-+]/);
  if (text.endsWith('+')) return [Number(first), Infinity];
  return [Number(first), Number(last ?? first)];
}

/** Turns definitions into declarations, and collects which functions of fields.ts they need. */
class Declarations {
  readonly used = new Set<string>();
  readonly #structs: readonly Definition[];
  readonly #versions: readonly [number, number];

  constructor({ validVersions, commonStructs = [] }: Message) {
    this.#structs = commonStructs;
    this.#versions = range(validVersions);
  }

  #use(name: string, ...args: readonly (string | number)[]): string {
    this.used.add(name);
    return args.length === 0 ? name : `${name}(${args.join(', ')})`;
  }

  /** @param first - The first version in which these fields are reached. */
  members(fields: readonly Definition[], first = this.#versions[0]): string {
    const members = fields.map((field) => `${nameOf(field)}: ${this.#field(field, first)},`);
    return `{ ${members.join('\n')} }`;
  }

  #field(field: Definition, first: number): string {
    const [, last] = this.#versions;
    const [from, to] = range(field.versions);
    const [nullableFrom] = range(field.nullableVersions);
    let text = this.#type(field, Math.max(from, first));
    if (nullableFrom <= last && text.startsWith('struct('))
      text = this.#use('nullableStruct', text);
    else if (nullableFrom <= last) text = this.#use('nullable', Math.max(0, nullableFrom), text);
    const value = defaultOf(field);
    if (value !== undefined) text = this.#use('or', value, text);
    if (field.tag !== undefined) text = this.#use('tagged', field.tag, text);
    if (from > first) text = this.#use('since', from, text);
    return to < last ? this.#use('until', to, text) : text;
  }

  #type({ type, fields }: Pick<Definition, 'type' | 'fields'>, first: number): string {
    if (type.startsWith('[]')) {
      return this.#use('list', this.#type({ type: type.slice(2), fields }, first));
    }
    const plain = TYPES[type];
    if (plain !== undefined) return this.#use(plain);
    const members = fields ?? this.#structs.find(({ name }) => name === type)?.fields;
    if (members === undefined) throw new Error(`There is no type ${type}`);
    return this.#use('struct', this.members(members, first));
  }
}

function nameOf({ name }: Definition): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}

/** undefined: the usual one for its type. */
function defaultOf({
  name,
  type,
  nullableVersions,
  default: value,
}: Definition): string | undefined {
  // Clients print an empty message in place of their own text for the error code.
  if (name === 'ErrorMessage' && nullableVersions !== undefined) return 'null';
  const text = String(value ?? '');
  if (text === '' || text === '0' || text === 'false') return undefined;
  if (text === 'null' || text === 'true') return text;
  return type === 'string' ? `'${text}'` : String(Number(text));
}

function readMessage(folder: string, name: string): Message {
  const text = readFileSync(join(folder, `common/message/${name}.json`), 'utf8');
  return JSON.parse(text.replace(/^\s*\/\/.*$/gm, '')) as Message;
}

function declare(folder: string, name: string): string {
  const request = readMessage(folder, `${name}Request`);
  const response = readMessage(folder, `${name}Response`);
  const declarations = [new Declarations(request), new Declarations(response)] as const;
  const members = [
    declarations[0].members(request.fields),
    declarations[1].members(response.fields),
  ];
  const used = new Set(declarations.flatMap((each) => [...each.used]));
  const [flexibleFrom] = range(request.flexibleVersions);
  return `/**
 * ${name}. Made by scripts/kafkaMessages.ts from Apache Kafka ${VERSION}
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { ${[...used].sort().join(', ')} } from '../fields.ts';

export const ${variableOf(name)} = kafkaApi({
  key: ${request.apiKey},
  versions: [${range(request.validVersions).join(', ')}],
  flexibleFrom: ${flexibleFrom},
  request: ${members[0]},
  response: ${members[1]},
});
`;
}

function variableOf(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}

function list(): string {
  const imports = APIS.map(
    (name) => `import { ${variableOf(name)} } from './${variableOf(name)}.ts';`,
  );
  const entries = APIS.map((name) => `${name}: ${variableOf(name)},`);
  return `/** All messages of Kafka's protocol that are declared here. Made by scripts/kafkaMessages.ts. */
${imports.join('\n')}

export const KAFKA_APIS = { ${entries.join('\n')} } as const;

export type KafkaApiName = keyof typeof KAFKA_APIS;
`;
}

function run(command: string, args: readonly string[]): string {
  const stdio = ['ignore', 'pipe', 'inherit'] as const;
  const { status, stdout } = spawnSync(command, args, { stdio: [...stdio], encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} failed`);
  return stdout;
}

const folder = mkdtempSync(join(tmpdir(), 'walrus-kafka-'));
try {
  const artifact = `org.apache.kafka:kafka-clients:${VERSION}`;
  run('mvn', ['-q', 'dependency:copy', `-Dartifact=${artifact}`, `-DoutputDirectory=${folder}`]);
  const jar = join(folder, `kafka-clients-${VERSION}.jar`);
  run('unzip', ['-q', jar, 'common/message/*', '-d', folder]);
  for (const name of APIS) writeFileSync(`${FOLDER}/${variableOf(name)}.ts`, declare(folder, name));
  writeFileSync(`${FOLDER}/index.ts`, list());
  writeFileSync(BYTES_FILE, run('java', ['-cp', jar, 'scripts/KafkaBytes.java', ...APIS]));
  run('oxfmt', [FOLDER]);
} finally {
  rmSync(folder, { recursive: true });
}
