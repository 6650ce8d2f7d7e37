/**
 * What makes a change of a subject invalid. The proposing node checks it too, since the result of a
 * command has no room for Confluent's error number.
 */
import { WalrusError } from '../../../base/errors.ts';
import { registryError } from '../../../base/schemas/errors.ts';
import { SCHEMA_ID_MAX } from '../../../base/schemas/limits.ts';
import { subjectProblem } from '../../../base/schemas/subjects.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { sizeText } from '../../../base/units.ts';
import { hadFeature, neededLevelOf } from '../earlierLevels.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_VERSIONS_PER_SUBJECT, maxSchemaBytesAt, maxUserSchemaBytesAt } from '../limits.ts';
import type { Metadata } from '../types.ts';
import type { StoredVersion, SubjectChange } from './fields.ts';
import { GLOBAL, VERSION_BYTES, schemaBytes, subjectBytes } from './schemaTable.ts';
import type { Schemas } from './schemaTable.ts';

type Alteration = CommandOf<'AlterSubject'>;
type ChangeOf<Type> = Extract<SubjectChange, { readonly type: Type }>;

/** The changes that feature level 9 lacks, as errors name them. */
const LATER_CHANGES: Partial<Record<SubjectChange['type'], string>> = {
  SetPolicy: 'A policy',
  RegisterText: 'An id for a spelling',
};

/** Returns why a command must be rejected, or null. CONFLICT means: read again, and repeat it. */
export function findProblem(metadata: Metadata, command: Alteration): WalrusError | null {
  const { schemas } = metadata;
  const { subject, change } = command;
  const later = LATER_CHANGES[change.type];
  if (later !== undefined && !hadFeature(metadata, 'preciseSchemas'))
    return new WalrusError('FEATURE_UNAVAILABLE', `${later} ${neededLevelOf('preciseSchemas')}`);
  const isSetting = !('content' in change) && change.type !== 'Delete';
  const invalid = isSetting && subject === GLOBAL ? null : subjectProblem(subject);
  if (invalid !== null) return registryError('InvalidSubject', `Invalid subject: ${invalid}`);
  return (
    findConflict(schemas, command) ??
    (change.type === 'Delete'
      ? checkDeletion(schemas, subject, change)
      : (checkVersion(schemas, subject, change) ?? checkSpace(metadata, command)))
  );
}

/** The proposer has decided by the subject, the global settings and the references. */
function findConflict(
  schemas: Schemas,
  { subject, readAt, change }: Alteration,
): WalrusError | null {
  const references = 'content' in change ? change.content.references : [];
  const read = [subject, GLOBAL, ...references.map((each) => each.subject)];
  if (read.every((name) => schemas.changedAt(name) <= readAt)) return null;
  return new WalrusError('CONFLICT', `Subject ${quoted(subject)} was changed concurrently`);
}

function checkVersion(
  schemas: Schemas,
  subject: string,
  change: SubjectChange,
): WalrusError | null {
  if (!('content' in change)) return null;
  const missing = change.content.references.find((each) => !schemas.findVersion(each));
  if (missing !== undefined)
    return registryError(
      'InvalidSchema',
      `The reference to ${showVersion(missing)} does not exist`,
    );
  if (change.type === 'Import') return checkImport(schemas, subject, change);
  const lastVersion = schemas.versionsOf(subject).at(-1)?.version ?? 0;
  if (Math.max(schemas.findFreeId(), lastVersion + 1) <= SCHEMA_ID_MAX) return null;
  return new WalrusError('LIMIT_REACHED', `Ids and versions end at ${SCHEMA_ID_MAX}`);
}

function checkImport(
  schemas: Schemas,
  subject: string,
  { id, version, content }: ChangeOf<'Import'>,
): WalrusError | null {
  const conflict = (why: string): WalrusError =>
    registryError('ImportConflict', `Cannot import ${showVersion({ subject, version })}: ${why}`);
  if (![id, version].every((each) => each >= 1 && each <= SCHEMA_ID_MAX))
    return registryError('InvalidVersion', `An id or a version must be 1 to ${SCHEMA_ID_MAX}`);
  const isOther = (known = content): boolean => known.fingerprint !== content.fingerprint;
  if (isOther(schemas.schemas.get(id))) {
    const [user = ''] = [...schemas.subjectsWith(id)].sort();
    return conflict(`id ${id} names another schema here, in subject ${quoted(user)}`);
  }
  if (isOther(schemas.findByGuid(content.guid))) return conflict('its GUID names another schema');
  const knownId = schemas.findVersion({ subject, version })?.id ?? id;
  if (knownId === id) return null;
  return conflict(
    `that version has id ${knownId} here, not ${id}; if no record uses schema ${knownId}, delete that version here permanently`,
  );
}

/** A change that adds nothing passes also beyond the limits. */
function checkSpace(metadata: Metadata, command: Alteration): WalrusError | null {
  const { schemas } = metadata;
  const { subject, owner } = command;
  const { addsVersion, addedBytes } = measureGrowth(schemas, command);
  if (addedBytes === 0) return null;
  const full = (why: string): WalrusError =>
    new WalrusError(
      'LIMIT_REACHED',
      `Cannot change subject ${quoted(subject)}: ${why}; permanently delete versions that no record uses`,
    );
  if (addsVersion && schemas.versionsOf(subject).length >= MAX_VERSIONS_PER_SUBJECT)
    return full(`it has ${MAX_VERSIONS_PER_SUBJECT} versions, which is the limit`);
  const limitBytes = maxSchemaBytesAt(metadata);
  if (schemas.sizeBytes + addedBytes > limitBytes)
    return full(`the registry has reached its limit of ${sizeText(limitBytes)}`);
  const shareBytes = maxUserSchemaBytesAt(metadata);
  if (owner === '' || (schemas.bytesByOwner.get(owner) ?? 0) + addedBytes <= shareBytes)
    return null;
  const kind = owner.endsWith('*') ? 'team' : 'user';
  return full(`${kind} ${owner} has reached its share of the registry, ${sizeText(shareBytes)}`);
}

function measureGrowth(
  schemas: Schemas,
  { subject, change }: Alteration,
): { readonly addsVersion: boolean; readonly addedBytes: number } {
  const isNew = subject !== GLOBAL && !schemas.subjects.has(subject);
  const ownBytes = isNew ? subjectBytes({ name: subject, versions: [] }) : 0;
  if (!('content' in change)) return { addsVersion: false, addedBytes: ownBytes };
  const isImport = change.type === 'Import';
  if (isImport && schemas.findVersion({ subject, version: change.version }) !== undefined)
    return { addsVersion: false, addedBytes: 0 };
  const known = isImport ? schemas.schemas.get(change.id) : schemas.findShared(change);
  const contentBytes = known === undefined ? schemaBytes(change.content) : 0;
  return { addsVersion: true, addedBytes: ownBytes + VERSION_BYTES + contentBytes };
}

/** The versions that a deletion applies to. */
export function selectDeleted(
  versions: readonly StoredVersion[],
  { version }: ChangeOf<'Delete'>,
): StoredVersion[] {
  return versions.filter((each) => version === null || each.version === version);
}

function checkDeletion(
  schemas: Schemas,
  subject: string,
  change: ChangeOf<'Delete'>,
): WalrusError | null {
  const { version, isPermanent } = change;
  const selected = selectDeleted(schemas.versionsOf(subject), change);
  if (selected.length === 0) return notFound(schemas, subject, version);
  const what = version === null ? `subject ${quoted(subject)}` : showVersion({ subject, version });
  const kind = version === null ? 'Subject' : 'Version';
  const isSoftDeleted = selected.every(({ isDeleted }) => isDeleted);
  if (isPermanent && !isSoftDeleted)
    return registryError(
      `${kind}NotSoftDeleted`,
      `Soft-delete ${what} before you delete it permanently`,
    );
  if (!isPermanent && isSoftDeleted)
    return registryError(
      `${kind}SoftDeleted`,
      `Cannot delete ${what}: it is soft-deleted already; set permanent=true to remove it`,
    );
  const referrer = findReferrer(schemas, subject, change);
  if (referrer === undefined) return null;
  return registryError('Referenced', `Cannot delete ${what}: schema ${referrer} references it`);
}

/** The lowest id that would be left with a deleted reference. */
function findReferrer(
  schemas: Schemas,
  subject: string,
  change: ChangeOf<'Delete'>,
): number | undefined {
  const selected = new Set(selectDeleted(schemas.versionsOf(subject), change));
  const stays = (each: StoredVersion): boolean =>
    !selected.has(each) && (change.isPermanent || !each.isDeleted);
  const isNeeded = (id: number): boolean =>
    [...schemas.subjectsWith(id)].some((name) =>
      schemas.versionsOf(name).some((each) => each.id === id && stays(each)),
    );
  const referrers = [...selected].flatMap(({ version }) => [
    ...schemas.referrersOf({ subject, version }),
  ]);
  return referrers.sort((a, b) => a - b).find(isNeeded);
}

/** The error for a missing subject, or for a missing version of one. */
export function notFound(schemas: Schemas, subject: string, version: number | null): WalrusError {
  if (version === null || schemas.versionsOf(subject).length === 0)
    return registryError('SubjectNotFound', `Subject '${subject}' not found.`);
  return registryError('VersionNotFound', `Version ${version} not found.`);
}

export function showVersion(name: { readonly subject: string; readonly version: number }): string {
  return `version ${name.version} of subject ${quoted(name.subject)}`;
}
