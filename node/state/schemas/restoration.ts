/** Brings the schemas of a backup into a registry that may have changed since. */
import { assertDefined } from '../../../base/assert.ts';
import { ANY_TOPIC, topicUsing } from '../../../base/schemas/subjects.ts';
import type { CommandOf } from '../commands.ts';
import type { Metadata } from '../types.ts';
import type { StoredVersion } from './fields.ts';
import type { Schemas } from './schemaTable.ts';

/** A subject of the backup, the name that it gets, and whether only its ids must return. */
type Renaming = readonly [from: string, to: string, isShared?: boolean];

/**
 * The subjects of a restored topic. Nothing tells which record names it has used, so all return,
 * but they bring back no visible version that was deleted.
 */
export function renameTopicSubjects(backup: Schemas, source: string, name: string): Renaming[] {
  return [...backup.subjects.keys()].sort().flatMap((subject): Renaming[] => {
    const topic = topicUsing(subject);
    if (topic === source) return [[subject, name + subject.slice(source.length)]];
    return topic === ANY_TOPIC ? [[subject, subject, true]] : [];
  });
}

/**
 * Yields the imports that make every id of these subjects resolve again, references first. The
 * caller applies each before it takes the next. A repeated run yields only what is left.
 *
 * A subject that has been used for other schemas meanwhile keeps those as its visible versions, and
 * gets the restored ones as soft-deleted. A version whose number is taken gets the next free one.
 */
export function* planRestoration(
  backup: Schemas,
  current: Metadata,
  subjects: Iterable<Renaming>,
): Generator<CommandOf<'AlterSubject'>> {
  // A shared subject that a topic's schema references returns first, and so stays visible.
  const ordered = [...subjects].sort(([, , a = false], [, , b = false]) => Number(a) - Number(b));
  for (const [from, to, isShared = false] of ordered) {
    const isHidden = isShared || isReused(backup, current, [from, to]);
    for (const version of backup.versionsOf(from)) {
      const isDeleted = version.isDeleted || isHidden;
      yield* restoreVersion(backup, current, to, { ...version, isDeleted });
    }
  }
}

/** It recurses at most REFERENCE_COUNT_MAX deep, since no schema has more references. */
function* restoreVersion(
  backup: Schemas,
  current: Metadata,
  subject: string,
  { version, id, isDeleted }: StoredVersion,
): Generator<CommandOf<'AlterSubject'>> {
  const known = findId(current.schemas, subject, id);
  if (known !== undefined && (isDeleted || !known.isDeleted)) return;
  const { format, fingerprint, guid, packed, owner, references: named } = backup.schema(id);
  const references = [];
  for (const reference of named) {
    const used = assertDefined(backup.findVersion(reference), 'A referenced version stays');
    if (findId(current.schemas, reference.subject, used.id) === undefined) {
      const isHidden =
        used.isDeleted || isReused(backup, current, [reference.subject, reference.subject]);
      yield* restoreVersion(backup, current, reference.subject, { ...used, isDeleted: isHidden });
    }
    const found = findId(current.schemas, reference.subject, used.id);
    if (found === undefined) return; // its import was rejected
    references.push({ ...reference, version: found.version });
  }
  const content = { format, fingerprint, guid, references, packed };
  const number = known?.version ?? findFreeVersion(current.schemas, subject, version);
  yield {
    type: 'AlterSubject',
    subject,
    owner,
    readAt: current.lastApplied,
    change: { type: 'Import', version: number, id, isDeleted, content },
  };
}

/** Whether a subject has a visible version that the backup does not know. */
function isReused(backup: Schemas, current: Metadata, [from, to]: Renaming): boolean {
  const ids = new Set(backup.versionsOf(from).map(({ id }) => id));
  return current.schemas.versionsOf(to).some(({ id, isDeleted }) => !isDeleted && !ids.has(id));
}

/** Prefers a visible version. */
function findId(schemas: Schemas, subject: string, id: number): StoredVersion | undefined {
  const found = schemas.versionsOf(subject).filter((each) => each.id === id);
  return found.find(({ isDeleted }) => !isDeleted) ?? found.at(-1);
}

function findFreeVersion(schemas: Schemas, subject: string, wanted: number): number {
  if (schemas.findVersion({ subject, version: wanted }) === undefined) return wanted;
  return (schemas.versionsOf(subject).at(-1)?.version ?? 0) + 1;
}
