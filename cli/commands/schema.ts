/**
 * `walrus schema list|show|register|config`. Exit codes: 2 for an invalid schema, 3 for an
 * unknown subject, version or id, 5 for an incompatible schema. With `--json`, `list` prints
 * `[{subject, version, id, schemaType, deleted}]`, `show` the registry's response, `register`
 * `{subject, version, id, isNew}`, and `config` `{subject, level, isDefault, policy}`.
 */
import {
  COMPATIBILITY_LEVELS,
  COMPATIBILITY_POLICIES,
  DEFAULT_COMPATIBILITY,
} from '../../base/schemas/types.ts';
import type { SchemaDefinition } from '../../base/schemas/types.ts';
import { quoted } from '../../base/text/quoting.ts';
import { readEverything, readLatest, readSubjects } from '../../client/registry/inventory.ts';
import { nullIfNotFound } from '../../client/registry/registryClient.ts';
import type { RegistryClient } from '../../client/registry/registryClient.ts';
import type { ListedVersion, RegistryConfig } from '../../client/registry/responses.ts';
import { argumentOf, integerOf, isGiven, textOf } from '../command.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { REGISTRY_FLAGS, REGISTRY_HINTS, openRegistry } from '../schemas/registryFlags.ts';
import { SCHEMA_FILE_FLAGS, readSchemaFile } from '../schemas/schemaFile.ts';

const SUBJECT = { name: 'SUBJECT', description: 'such as orders-value, for the values of orders' };
const FILE = { name: 'FILE', description: 'the schema; - is standard input' };

export const schemaList: CommandBody = {
  args: [{ ...SUBJECT, description: 'lists the versions of this subject', isOptional: true }],
  flags: {
    deleted: { kind: 'switch', description: 'Lists all versions, including soft-deleted ones.' },
    ...REGISTRY_FLAGS,
  },
  hints: REGISTRY_HINTS,
  async run(context) {
    const found = await readListed(context, await openRegistry(context));
    const listed = found
      .map(({ subject, version, id, schemaType = 'AVRO', deleted = false }) => {
        return { subject, version, id, schemaType, deleted };
      })
      .sort((a, b) => a.subject.localeCompare(b.subject, 'en') || a.version - b.version);
    const rows = listed.map(({ subject, version, id, schemaType, deleted }) => [
      quoted(subject),
      deleted ? `${version} (deleted)` : String(version),
      String(id),
      schemaType,
    ]);
    context.output.table(listed, [['SUBJECT', 'VERSION', 'ID', 'TYPE'], ...rows]);
    return undefined;
  },
};

async function readListed(
  context: CommandContext,
  registry: RegistryClient,
): Promise<ListedVersion[]> {
  const [subject] = context.args;
  const deleted = isGiven(context, 'deleted');
  if (subject === undefined) return await (deleted ? readEverything : readLatest)(registry);
  const wanted = new Set(await registry.listVersions(subject, { deleted }));
  const all = await readSubjects(registry, [subject], { followsReferences: false });
  return all.filter(({ version }) => wanted.has(version));
}

export const schemaShow: CommandBody = {
  args: [{ ...SUBJECT, isOptional: true }],
  flags: {
    version: {
      kind: 'integer',
      value: 'N',
      min: 1,
      description: 'The version to show, even if it is soft-deleted.',
      default: 'the latest',
    },
    id: { kind: 'integer', value: 'N', description: 'Shows the schema with this id instead.' },
    ...REGISTRY_FLAGS,
  },
  hints: REGISTRY_HINTS,
  notes: ['Standard output gets only the schema, so you can redirect it into a file.'],
  async run(context) {
    const [subject] = context.args;
    const id = integerOf(context, 'id');
    const version = integerOf(context, 'version');
    if ((subject === undefined) === (id === undefined) || (id ?? version) !== (version ?? id))
      throw new UsageError('Give either a subject, with --version if needed, or --id');
    const registry = await openRegistry(context);
    if (id !== undefined) show(context, 'Schema', { id, ...(await registry.readSchema(id)) });
    else if (subject !== undefined) {
      const deleted = version !== undefined;
      const found = await registry.readVersion(subject, version ?? 'latest', { deleted });
      show(context, `Version ${found.version} of ${quoted(subject)}`, found);
    }
    return undefined;
  },
};

function show(
  { output }: CommandContext,
  name: string,
  found: SchemaDefinition & { readonly id: number },
): void {
  output.note(`${name}: id ${found.id}, ${found.schemaType ?? 'AVRO'}`);
  for (const { name: as, subject, version } of found.references ?? [])
    output.note(`  references ${quoted(as)}=${quoted(subject)}@${version}`);
  output.result(found, found.schema.replace(/\n$/, ''));
}

export const schemaRegister: CommandBody = {
  args: [SUBJECT, FILE],
  flags: { ...SCHEMA_FILE_FLAGS, ...REGISTRY_FLAGS },
  hints: REGISTRY_HINTS,
  notes: [
    'A schema that the subject already has changes nothing. Each file that a Protobuf schema imports is registered first, with its import path as the subject. Exits with 5 if the schema is incompatible.',
    'Example: walrus schema register orders-value order.avsc',
  ],
  async run(context) {
    const subject = argumentOf(context, 0);
    const registry = await openRegistry(context);
    const file = argumentOf(context, 1);
    const schema = await readSchemaFile(context, registry, { file, action: 'register' });
    const before = await registry.listVersions(subject).catch(nullIfNotFound);
    const id = await registry.register(subject, schema);
    const { version } = await registry.lookUp(subject, schema);
    const isNew = before?.includes(version) !== true;
    context.output.result(
      { subject, version, id, isNew },
      `${isNew ? 'Registered' : 'Already registered as'} version ${version} of ${quoted(subject)}, with id ${id}`,
    );
    return undefined;
  },
};

export const schemaConfig: CommandBody = {
  args: [{ ...SUBJECT, description: "default: the registry's own level", isOptional: true }],
  flags: {
    compatibility: {
      kind: 'text',
      value: 'LEVEL',
      description: "Sets the level. With default, a subject follows the registry's.",
      choices: [...COMPATIBILITY_LEVELS.map((level) => level.toLowerCase()), 'default'],
    },
    policy: {
      kind: 'text',
      value: 'POLICY',
      description: 'With lenient, an open JSON object may gain and lose optional properties.',
      choices: COMPATIBILITY_POLICIES.map((policy) => policy.toLowerCase()),
    },
    ...REGISTRY_FLAGS,
  },
  hints: REGISTRY_HINTS,
  async run(context) {
    const [subject = null] = context.args;
    const registry = await openRegistry(context);
    await configure(context, registry, subject);
    const own = subject === null ? null : await registry.readConfig(subject);
    const { level, policy } = inherited(own, await registry.readConfig(null));
    const isDefault = (own?.level ?? null) === null;
    const text = isDefault ? `${level} (the registry's default)` : level;
    const line = policy === 'STRICT' ? text : `${text}, ${policy}`;
    context.output.result({ subject, level, isDefault, policy }, line);
    return undefined;
  },
};

async function configure(
  context: CommandContext,
  registry: RegistryClient,
  subject: string | null,
): Promise<void> {
  const wanted = textOf(context, 'compatibility')?.toUpperCase();
  if (wanted !== undefined) {
    const unset = subject === null ? DEFAULT_COMPATIBILITY : null;
    await registry.setLevel(subject, COMPATIBILITY_LEVELS.find((each) => each === wanted) ?? unset);
  }
  const given = textOf(context, 'policy')?.toUpperCase();
  const policy = COMPATIBILITY_POLICIES.find((each) => each === given);
  if (policy !== undefined) await registry.setPolicy(subject, policy);
}

function inherited(
  own: RegistryConfig | null,
  global: RegistryConfig | null,
): { readonly level: string; readonly policy: string } {
  return {
    level: own?.level ?? global?.level ?? DEFAULT_COMPATIBILITY,
    policy: own?.policy ?? global?.policy ?? 'STRICT',
  };
}
