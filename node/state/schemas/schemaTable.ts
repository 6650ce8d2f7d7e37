/**
 * The schemas and subjects, with their indexes. Records are replaced, never changed.
 *
 * - A schema exists exactly as long as a version, which may be soft-deleted, has its id.
 * - Every reference names a version that exists.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { visitEach } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import { DEFAULT_COMPATIBILITY } from '../../../base/schemas/types.ts';
import type {
  CompatibilityLevel,
  CompatibilityPolicy,
  RegistryMode,
} from '../../../base/schemas/types.ts';
import { logIndex } from '../../../base/units.ts';
import type { LogIndex } from '../../../base/units.ts';
import type {
  Registration,
  SchemaContent,
  StoredSchema,
  StoredVersion,
  Subject,
} from './fields.ts';
import { MultiMap } from './multiMap.ts';

/** The name under which the global settings are stored. */
export const GLOBAL = '';

/** What records count besides their texts: about half of the memory that they take. */
const SCHEMA_BYTES = 256;
const SUBJECT_BYTES = 128;
export const VERSION_BYTES = 64;

interface VersionName {
  readonly subject: string;
  readonly version: number;
}

export function schemaBytes({ packed, references }: SchemaContent): number {
  return references.reduce(
    (sum, { name, subject }) => sum + VERSION_BYTES + name.length + subject.length,
    SCHEMA_BYTES + packed.length,
  );
}

export function subjectBytes({ name, versions }: Pick<Subject, 'name' | 'versions'>): number {
  return SUBJECT_BYTES + name.length + VERSION_BYTES * versions.length;
}

export class SchemaTable {
  /** Where new ids continue. Imported ones can be on both sides of it. */
  nextId = 1;
  readonly #schemas = new Map<number, StoredSchema>();
  readonly #subjects = new Map<string, Subject>();
  readonly #idsByFingerprint = new MultiMap<string, number>();
  readonly #idsByGuid = new MultiMap<string, number>();
  readonly #subjectsById = new MultiMap<number, string>();
  readonly #referrers = new MultiMap<string, number>();
  readonly #bytesByOwner = new Map<string, number>();
  #sizeBytes = 0;

  get schemas(): ReadonlyMap<number, StoredSchema> {
    return this.#schemas;
  }

  get subjects(): ReadonlyMap<string, Subject> {
    return this.#subjects;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get bytesByOwner(): ReadonlyMap<string, number> {
    return this.#bytesByOwner;
  }

  /** Returns a schema that a version or an index names. */
  schema(id: number): StoredSchema {
    return assertDefined(this.#schemas.get(id), 'A version has its schema');
  }

  /** Including the soft-deleted ones. */
  versionsOf(subject: string): readonly StoredVersion[] {
    return this.#subjects.get(subject)?.versions ?? [];
  }

  findVersion({ subject, version }: VersionName): StoredVersion | undefined {
    return this.versionsOf(subject).findLast((each) => each.version === version);
  }

  /** The id that a new schema gets. */
  findFreeId(): number {
    let id = this.nextId;
    while (this.#schemas.has(id)) id += 1;
    return id;
  }

  /** An import can bring one schema under several ids. This returns the lowest. */
  findByFingerprint(fingerprint: string): StoredSchema | undefined {
    return this.#lowest(this.#idsByFingerprint.get(fingerprint));
  }

  /** All spellings of a schema, by id. */
  listByFingerprint(fingerprint: string): StoredSchema[] {
    const ids = [...this.#idsByFingerprint.get(fingerprint)].sort((a, b) => a - b);
    return ids.map((id) => this.schema(id));
  }

  /** Returns the schema whose id a registration gets; undefined if it gets a new one. */
  findShared({ type, content }: Registration): StoredSchema | undefined {
    return this.listByFingerprint(content.fingerprint).find(
      ({ packed }) => type === 'Register' || bytesEqual(packed, content.packed),
    );
  }

  findByGuid(guid: string): StoredSchema | undefined {
    return this.#lowest(this.#idsByGuid.get(guid));
  }

  /** The subjects that have a version with this id, in no particular order. */
  subjectsWith(id: number): Iterable<string> {
    return this.#subjectsById.get(id);
  }

  /** The ids of the schemas that reference a version, in no particular order. */
  referrersOf(name: VersionName): Iterable<number> {
    return this.#referrers.get(versionKey(name));
  }

  /** A subject that is gone has no version that a new one could be incompatible with. */
  changedAt(subject: string): LogIndex {
    return this.#subjects.get(subject)?.changedAt ?? logIndex(0);
  }

  compatibilityOf(subject: string): CompatibilityLevel {
    const own = this.#subjects.get(subject)?.compatibility;
    return own ?? this.#subjects.get(GLOBAL)?.compatibility ?? DEFAULT_COMPATIBILITY;
  }

  policyOf(subject: string): CompatibilityPolicy {
    return this.#subjects.get(subject)?.policy ?? this.#subjects.get(GLOBAL)?.policy ?? 'STRICT';
  }

  modeOf(subject: string): RegistryMode {
    const global = this.#subjects.get(GLOBAL)?.mode ?? 'READWRITE';
    if (global === 'READONLY_OVERRIDE') return global;
    return this.#subjects.get(subject)?.mode ?? global;
  }

  /** A subject must get a version with it next. */
  addSchema(schema: StoredSchema): void {
    const { id, fingerprint, guid, references, owner } = schema;
    assert(!this.#schemas.has(id), 'An id never names two schemas');
    this.#schemas.set(id, schema);
    this.#idsByFingerprint.add(fingerprint, id);
    this.#idsByGuid.add(guid, id);
    for (const reference of references) this.#referrers.add(versionKey(reference), id);
    this.#charge(owner, schemaBytes(schema));
  }

  /** Also removes the schemas that have lost their last version, and a subject that is empty. */
  putSubject(subject: Subject): void {
    const { name, versions } = subject;
    const before = this.#subjects.get(name);
    const ids = new Set(versions.map(({ id }) => id));
    for (const id of ids) this.#subjectsById.add(id, name);
    for (const { id } of before?.versions ?? []) {
      if (ids.has(id)) continue;
      this.#subjectsById.delete(id, name);
      if (!this.#subjectsById.has(id)) this.#removeSchema(id);
    }
    if (before !== undefined) this.#charge(before.owner, -subjectBytes(before));
    if (isEmpty(subject) && name !== GLOBAL) {
      this.#subjects.delete(name);
      return;
    }
    this.#subjects.set(name, subject);
    this.#charge(subject.owner, subjectBytes(subject));
  }

  /** Asserts the invariants of the whole table. */
  *check(): Sliced {
    yield* visitEach(this.#schemas.values(), ({ id, references }) => {
      assert(this.#subjectsById.has(id), 'A schema has a version');
      for (const reference of references)
        assert(this.findVersion(reference) !== undefined, 'A referenced version stays');
    });
    yield* visitEach(this.#subjects.values(), ({ versions }) => {
      for (const [at, { version, id }] of versions.entries()) {
        assert(version > (versions[at - 1]?.version ?? 0), 'Versions ascend');
        assert(this.#schemas.has(id), 'A version has its schema');
      }
    });
  }

  #removeSchema(id: number): void {
    const schema = this.#schemas.get(id);
    if (schema === undefined) return; // a subject can have an id twice
    this.#schemas.delete(id);
    this.#idsByFingerprint.delete(schema.fingerprint, id);
    this.#idsByGuid.delete(schema.guid, id);
    for (const reference of schema.references) this.#referrers.delete(versionKey(reference), id);
    this.#charge(schema.owner, -schemaBytes(schema));
  }

  #charge(owner: string, bytes: number): void {
    const owned = (this.#bytesByOwner.get(owner) ?? 0) + bytes;
    if (owned === 0) this.#bytesByOwner.delete(owner);
    else this.#bytesByOwner.set(owner, owned);
    this.#sizeBytes += bytes;
  }

  #lowest(ids: Iterable<number>): StoredSchema | undefined {
    return this.#schemas.get([...ids].reduce((a, b) => Math.min(a, b), Infinity));
  }
}

function isEmpty({ versions, compatibility, mode, policy }: Subject): boolean {
  return versions.length === 0 && (compatibility ?? mode ?? policy) === undefined;
}

export type Schemas = Readonly<Omit<SchemaTable, 'addSchema' | 'putSubject'>>;

export function versionKey({ subject, version }: VersionName): string {
  return `${version} ${subject}`;
}
