/**
 * `walrus schema import`. Exit code 1 unless everything was copied and read back. With `--json`:
 * `{subjects, versions, imported, verified, levels, nextId, problems}`.
 */
import { counted } from '../../base/text/counted.ts';
import { importRegistry } from '../../client/registry/importRegistry.ts';
import type { ImportResult } from '../../client/registry/importRegistry.ts';
import { isGiven } from '../command.ts';
import type { CommandBody } from '../command.ts';
import { EXIT } from '../output/output.ts';
import { ProgressLine } from '../output/progress.ts';
import { UsageError } from '../parsing/usageError.ts';
import {
  REGISTRY_ACCESS_FLAGS,
  REGISTRY_HINTS,
  openBuiltInRegistry,
  openOutsideRegistry,
} from '../schemas/registryFlags.ts';

export const schemaImport: CommandBody = {
  args: [],
  flags: {
    from: { kind: 'text', value: 'URL', description: 'The Confluent-compatible registry to copy.' },
    ...REGISTRY_ACCESS_FLAGS,
  },
  hints: {
    ...REGISTRY_HINTS,
    INVALID_SCHEMA:
      'if no record uses the schema that is here, remove it with `walrus schema delete SUBJECT --version N --permanent`, and import again',
  },
  notes: [
    "Copies the versions that the source shows, with their ids and soft deletions, and the compatibility levels, including the registry's default. New ids here then begin far from the source's. It needs Alter on the cluster, and Read and Alter on the subjects.",
    'You can interrupt and repeat it. Run it once more after the last schema was registered at the source. It stops at an id or version that names another schema here. Schemas with rule sets, or in contexts, are not copied.',
    'Example: walrus schema import --from https://registry:8081 --registry-auth-file auth.txt',
  ],
  async run(context) {
    if (!isGiven(context, 'from')) throw new UsageError('Name the source with --from URL');
    const source = await openOutsideRegistry(context, 'from');
    const destination = await openBuiltInRegistry(context);
    // Fails early if the registry is off.
    await destination.readConfig(null);
    let state = 'reading the source';
    const progress = new ProgressLine(context.output.isJson, () => state);
    const result = await importRegistry({ source, destination }, (doneCount, allCount) => {
      state = `${doneCount} of ${allCount} versions`;
    }).finally(() => progress.end());
    if (result.versions === 0)
      context.output.warn('the source shows no schema: check the URL, and its ACLs');
    context.output.result(result, linesOf(result));
    return result.problems.length === 0 ? EXIT.ok : EXIT.failure;
  },
};

function linesOf(result: ImportResult): string[] {
  const { subjects, versions, imported, verified, levels, nextId, problems } = result;
  return [
    ...problems,
    `Imported ${counted(imported, 'version')} and ${counted(levels, 'compatibility level')}. New ids begin at ${nextId}.`,
    `${problems.length === 0 ? 'Complete' : 'Incomplete'}: ${verified} of ${counted(versions, 'version')} in ${counted(subjects, 'subject')} match the source.`,
  ];
}
