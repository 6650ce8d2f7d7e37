/**
 * `walrus schema check`. With `--json`: `{subject, isCompatible, isFirst, messages}`, or a list of
 * those for a directory.
 */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { quoted } from '../../base/text/quoting.ts';
import type {
  CheckedSchema,
  RegistryClient,
  Verdict,
} from '../../client/registry/registryClient.ts';
import { argumentOf, isGiven } from '../command.ts';
import type { CommandBody, CommandContext } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { UsageError } from '../parsing/usageError.ts';
import { REGISTRY_FLAGS, REGISTRY_HINTS, openRegistry } from '../schemas/registryFlags.ts';
import { SCHEMA_FILE_FLAGS, readSchemaFile } from '../schemas/schemaFile.ts';
import { listSchemaFolder, readFolderSchema } from '../schemas/schemaFolder.ts';

type Result = Verdict & { readonly subject: string };

export const schemaCheck: CommandBody = {
  args: [
    { name: 'SUBJECT', description: 'such as orders-value; without FILE, a directory of schemas' },
    { name: 'FILE', description: 'the schema; - is standard input', isOptional: true },
  ],
  flags: { ...SCHEMA_FILE_FLAGS, ...REGISTRY_FLAGS },
  hints: REGISTRY_HINTS,
  notes: [
    "Changes nothing. Exits with 0 if the schema meets the subject's compatibility level or would be its first version, with 5 if it is incompatible, and with 2 if it is invalid. Any other code means that there is no verdict.",
    'Imported Protobuf files are checked too, as they are on disk. In a directory, each file is named after its subject, such as orders-value.avsc, or is a Protobuf file under its import path.',
  ],
  async run(context) {
    const first = argumentOf(context, 0);
    const file = context.args[1];
    const results =
      file === undefined
        ? await checkFolder(context, first)
        : [await checkFile(context, first, file)];
    context.output.result(file === undefined ? results : results[0], results.flatMap(linesOf));
    return results.every(({ isCompatible }) => isCompatible) ? EXIT.ok : EXIT.incompatible;
  },
};

/** A registration would register the changed imports first, so they must pass too. */
async function checkFile(context: CommandContext, subject: string, file: string): Promise<Result> {
  const registry = await openRegistry(context);
  const action = isGiven(context, 'registry') ? 'lookUp' : 'check';
  const schema = await readSchemaFile(context, registry, { file, action });
  const verdict = await registry.check(subject, schema);
  const messages = [...verdict.messages, ...(await checkImports(registry, schema))];
  const isCompatible = verdict.isCompatible && messages.length === verdict.messages.length;
  return { subject, ...verdict, isCompatible, messages };
}

async function checkImports(registry: RegistryClient, schema: CheckedSchema): Promise<string[]> {
  const messages: string[] = [];
  for (const { name, text } of schema.unregistered ?? []) {
    const verdict = await registry.check(name, { ...schema, schema: text });
    if (!verdict.isCompatible)
      messages.push(...verdict.messages.map((each) => `The import ${quoted(name)}: ${each}`));
  }
  return messages;
}

async function checkFolder(context: CommandContext, directory: string): Promise<Result[]> {
  const folder = listSchemaFolder(directory);
  if (isGiven(context, 'registry'))
    throw new UsageError(
      'Only the built-in registry checks a directory: give a subject and a file',
    );
  const registry = await openRegistry(context);
  const results: Result[] = [];
  for (const [subject, file] of folder) {
    try {
      const schema = await readFolderSchema(context, registry, { folder, subject, directory });
      results.push({ subject, ...(await registry.check(subject, schema)) });
    } catch (cause) {
      if (!isWalrusError(cause)) throw cause;
      throw new WalrusError(cause.code, `${file}: ${cause.message}`, { cause });
    }
  }
  return results;
}

function linesOf({ subject, isCompatible, isFirst, messages }: Result): string[] {
  const name = quoted(subject);
  if (!isCompatible) return [`Incompatible with ${name}:`, ...messages.map((each) => `  ${each}`)];
  return [isFirst ? `Compatible: ${name} has no version yet` : `Compatible with ${name}`];
}
