/** AlterSubject, MoveSchemaIds and ReserveSchemaIds. */
import { assertNever } from '../../../base/assert.ts';
import { SCHEMA_ID_MAX } from '../../../base/schemas/limits.ts';
import type { CompatibilityPolicy } from '../../../base/schemas/types.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { accept, done, refuse } from '../result.ts';
import { findProblem, selectDeleted } from './checks.ts';
import type { StoredVersion, Subject, SubjectChange } from './fields.ts';

/** For a change that stores a version, the result has its number and id. */
export function alterSubject(
  state: MutableMetadata,
  command: CommandOf<'AlterSubject'>,
): ApplyResult {
  const problem = findProblem(state, command);
  if (problem !== null) return refuse(problem.code, problem.message);
  const { schemas, lastApplied: changedAt } = state;
  const { subject: name, owner, change } = command;
  const empty = { name, owner, compatibility: null, mode: null, versions: [] };
  const subject: Subject = { ...(schemas.subjects.get(name) ?? empty), changedAt };
  switch (change.type) {
    case 'Register':
    case 'RegisterText':
    case 'Import':
      return storeVersion(state, subject, change, owner);
    case 'Delete':
      schemas.putSubject(afterDeletion(subject, change));
      return done();
    case 'SetCompatibility':
      schemas.putSubject({ ...subject, compatibility: change.compatibility });
      return done();
    case 'SetMode':
      schemas.putSubject({ ...subject, mode: change.mode });
      return done();
    case 'SetPolicy':
      schemas.putSubject(withPolicy(subject, change.policy));
      return done();
    default:
      return assertNever(change, 'a change of a subject');
  }
}

function storeVersion(
  state: MutableMetadata,
  subject: Subject,
  change: Extract<SubjectChange, { readonly content: unknown }>,
  owner: string,
): ApplyResult {
  const { schemas } = state;
  const { content } = change;
  const stored: StoredVersion =
    change.type === 'Import'
      ? { version: change.version, id: change.id, isDeleted: change.isDeleted }
      : {
          version: (subject.versions.at(-1)?.version ?? 0) + 1,
          id: schemas.findShared(change)?.id ?? schemas.findFreeId(),
          isDeleted: false,
        };
  const { id, version } = stored;
  if (!schemas.schemas.has(id)) {
    schemas.addSchema({ id, owner, ...content });
    const staysInRange = change.type === 'Import' && hadFeature(state, 'schemaIdRanges');
    if (!staysInRange) schemas.nextId = Math.max(schemas.nextId, id + 1);
  }
  const others = subject.versions.filter((each) => each.version !== version);
  schemas.putSubject({
    ...subject,
    versions: [...others, stored].sort((a, b) => a.version - b.version),
  });
  return accept({ type: 'SchemaVersion', id, version });
}

/** A subject's settings go with its last version, as in Confluent's registry. */
function afterDeletion(
  subject: Subject,
  change: Extract<SubjectChange, { readonly type: 'Delete' }>,
): Subject {
  const selected = new Set(selectDeleted(subject.versions, change));
  const versions = change.isPermanent
    ? subject.versions.filter((each) => !selected.has(each))
    : subject.versions.map((each) => (selected.has(each) ? { ...each, isDeleted: true } : each));
  const hasLostLast =
    subject.versions.some(({ isDeleted }) => !isDeleted) &&
    versions.every(({ isDeleted }) => isDeleted);
  if (!hasLostLast) return { ...subject, versions };
  return withPolicy({ ...subject, versions, compatibility: null, mode: null }, null);
}

function withPolicy(
  { name, owner, changedAt, compatibility, mode, versions }: Subject,
  policy: CompatibilityPolicy | null,
): Subject {
  return { name, owner, changedAt, compatibility, mode, versions, ...(policy && { policy }) };
}

export function moveSchemaIds(
  { schemas }: MutableMetadata,
  { fromId, nextId }: CommandOf<'MoveSchemaIds'>,
): ApplyResult {
  if (nextId < 1 || nextId > SCHEMA_ID_MAX)
    return refuse('LIMIT_REACHED', `Schema ids are 1 to ${SCHEMA_ID_MAX}`);
  // A repeated command would assign the ids of deleted schemas again.
  if (fromId !== schemas.nextId) return refuse('CONFLICT', 'The next schema id has changed');
  schemas.nextId = nextId;
  return done();
}

/** Below feature level 10, every id is below the next one, which never falls. */
export function reserveSchemaIds(
  { schemas }: MutableMetadata,
  { nextId }: CommandOf<'ReserveSchemaIds'>,
): ApplyResult {
  if (nextId > SCHEMA_ID_MAX) return refuse('LIMIT_REACHED', `Schema ids end at ${SCHEMA_ID_MAX}`);
  schemas.nextId = Math.max(schemas.nextId, nextId);
  return done();
}
