/** Copies a whole registry into Walrus, and reads the copy back. It can be repeated at any time. */
import { isWalrusError } from '../../base/errors.ts';
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import type { CompatibilityLevel } from '../../base/schemas/types.ts';
import { quoted } from '../../base/text/quoting.ts';
import { REQUESTS_AT_ONCE, highestId, readEverything } from './inventory.ts';
import { versionKey } from '../../base/schemas/references.ts';
import type { RegistryClient } from './registryClient.ts';
import type { ListedVersion } from './responses.ts';
import { HAS_RULES, VersionCopy } from './versionCopy.ts';
import type { CopyOptions } from './versionCopy.ts';

export interface Registries {
  readonly source: RegistryClient;
  readonly destination: RegistryClient;
}

export interface ImportResult {
  /** Of those that the source shows. */
  readonly subjects: number;
  readonly versions: number;
  /** Versions that this run has added or soft-deleted. */
  readonly imported: number;
  /** Versions that the destination shows as the source does. */
  readonly verified: number;
  /** Compatibility levels that this run has changed. */
  readonly levels: number;
  readonly nextId: number;
  /** Empty if the copy is complete. */
  readonly problems: readonly string[];
}

/** @throws {WalrusError} INVALID_SCHEMA at a conflicting id or version; why a side has failed. */
export async function importRegistry(
  registries: Registries,
  onProgress?: CopyOptions['onProgress'],
): Promise<ImportResult> {
  const { source, destination } = registries;
  const versions = await readEverything(source);
  const nextId = await destination.reserveIds(highestId(versions));
  const copy = new VersionCopy(destination, { stopsAtConflict: true, onProgress });
  await copy.run(versions);

  const copies = new Map((await readEverything(destination)).map((it) => [versionKey(it), it]));
  const differences = versions.flatMap((each) => {
    const difference = differenceOf(each, copies.get(versionKey(each)));
    return difference === null ? [] : [[each.subject, difference] as const];
  });
  const problems = new Map([...differences, ...copy.problems]);

  const subjects = [...new Set(versions.map(({ subject }) => subject))];
  const configured = [null, ...subjects.filter((subject) => !problems.has(subject))];
  const outcomes = await mapAtOnce(configured, REQUESTS_AT_ONCE, (subject) =>
    copyLevel(registries, subject),
  );
  return {
    subjects: subjects.length,
    versions: versions.length,
    imported: copy.importedCount,
    verified: versions.length - differences.length,
    levels: outcomes.filter(({ isChanged }) => isChanged).length,
    nextId,
    problems: [...problems.values(), ...outcomes.flatMap(({ problem }) => problem ?? [])],
  };
}

/** The destination has compared the texts, which it may spell differently. */
function differenceOf(original: ListedVersion, copy: ListedVersion | undefined): string | null {
  const name = `Version ${original.version} of ${quoted(original.subject)}`;
  if (copy === undefined) return `${name} cannot be read back: that needs Read on its subject`;
  if (copy.id !== original.id) return `${name} has id ${copy.id} here, and not ${original.id}`;
  if (copy.deleted === original.deleted) return null;
  return `${name} is soft-deleted only ${copy.deleted === true ? 'here' : 'at the source'}`;
}

async function copyLevel(
  { source, destination }: Registries,
  subject: string | null,
): Promise<{ isChanged: boolean; problem?: string }> {
  const failure = `Cannot copy the config of ${subject === null ? 'the registry' : quoted(subject)}`;
  try {
    const config = await source.readConfig(subject);
    const { level = null, policy = null, hasRules = false } = config ?? {};
    if (hasRules) return { isChanged: false, problem: `${failure}: ${HAS_RULES}` };
    const isChanged = await changeLevel(destination, subject, level);
    if (policy !== null && policy !== (await destination.readConfig(subject))?.policy)
      await destination.setPolicy(subject, policy);
    return { isChanged };
  } catch (error) {
    if (!isWalrusError(error, 'NOT_AUTHORIZED', 'INVALID_CONFIG')) throw error;
    return { isChanged: false, problem: `${failure}: ${error.message}` };
  }
}

/** @returns whether the level was another one. */
async function changeLevel(
  registry: RegistryClient,
  subject: string | null,
  level: CompatibilityLevel | null,
): Promise<boolean> {
  const present = (await registry.readConfig(subject))?.level ?? null;
  // The registry itself always has a level.
  if (level === present || (level === null && subject === null)) return false;
  await registry.setLevel(subject, level);
  return true;
}
