/**
 * Reads the schema registry. A known id needs no quorum, since it never changes its meaning. Lists,
 * `latest` and "not found" follow a barrier.
 */
import { WalrusError } from '../../../base/errors.ts';
import { inTurns, sortedInSlices, visitEach } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import { registryError } from '../../../base/schemas/errors.ts';
import type {
  CompatibilityLevel,
  CompatibilityPolicy,
  NamedText,
  RegistryMode,
  SchemaDefinition,
  SchemaVersion,
} from '../../../base/schemas/types.ts';
import { KIB, MIB, sizeText } from '../../../base/units.ts';
import type { Principal } from '../../security/principal.ts';
import { notFound } from '../../state/schemas/checks.ts';
import type { StoredSchema, StoredVersion, Subject } from '../../state/schemas/fields.ts';
import { isOtherClustersId } from '../../state/schemas/idRanges.ts';
import { GLOBAL } from '../../state/schemas/schemaTable.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';
import { Service } from '../service.ts';
import {
  analyze,
  findIncompatibilities,
  findPrinted,
  findSame,
  listVisible,
} from './candidates.ts';
import { SchemaAccess, onSubject } from './schemaAccess.ts';
import { SerializedSchemas } from './serializedSchemas.ts';
import { describeSchema, parseGuid } from './storedSchemas.ts';
import type { IdentifiedSchema } from './storedSchemas.ts';
import { pickVersion, select, takePage } from './versionSelection.ts';
import type { DeletedFilter, Page, VersionSelector } from './versionSelection.ts';

/** After this, a node without a quorum serves the numbered versions that it knows. */
const CATCH_UP_MS_MAX = 250;
/** The texts in one list of schemas, and in each turn of the event loop that unpacks them. */
const LIST_LENGTH_MAX = 8 * MIB;
const SLICE_LENGTH = 256 * KIB;
/** What an entry counts besides its text. */
const ENTRY_LENGTH = 256;

export interface ReadOptions extends DeletedFilter {
  /** Returns a Protobuf schema as a descriptor in base64. */
  readonly isSerialized?: boolean;
}

export interface ListOptions extends DeletedFilter {
  readonly prefix?: string;
}

export interface SubjectSettings {
  /** null: it is inherited. */
  readonly own: Pick<Subject, 'compatibility' | 'mode'> & { policy: CompatibilityPolicy | null };
  readonly policy: CompatibilityPolicy;
  readonly compatibility: CompatibilityLevel;
  readonly mode: RegistryMode;
}

export class SchemaService extends Service {
  readonly #serialized = new SerializedSchemas(this.backend.registry);

  isEnabled(): boolean {
    return this.backend.registry.isEnabled;
  }

  get #table(): Schemas {
    return this.backend.registry.table;
  }

  /** The names of the readable subjects, sorted. */
  async subjects(principal: Principal, options: ListOptions = {}): Promise<string[]> {
    const subjects = await this.#listSubjects(principal, options);
    const isWanted = ({ versions }: Subject): boolean =>
      options.deleted === 'only'
        ? versions.every(({ isDeleted }) => isDeleted)
        : select(versions, options).length > 0;
    return subjects.filter(isWanted).map(({ name }) => name);
  }

  /** The readable versions, by subject and number. @throws {WalrusError} TOO_LARGE */
  async list(principal: Principal, options: ListOptions & Page): Promise<SchemaVersion[]> {
    const subjects = await this.#listSubjects(principal, options);
    const page = this.#describePage(subjects, options);
    return await this.backend.registry.runSliced(principal.caller, page);
  }

  async versions(
    principal: Principal,
    subject: string,
    filter: DeletedFilter = {},
  ): Promise<number[]> {
    await this.#openLatest(principal, subject);
    const versions = select(this.#table.versionsOf(subject), filter);
    if (versions.length === 0) throw notFound(this.#table, subject, null);
    return versions.map(({ version }) => version);
  }

  async version(
    principal: Principal,
    subject: string,
    selector: VersionSelector,
    options: ReadOptions = {},
  ): Promise<SchemaVersion> {
    const found = await this.#findVersion(principal, subject, selector, options);
    return await this.#describeVersion(principal, subject, found, options);
  }

  /**
   * @param name - An id or a GUID. Soft-deleted schemas resolve too.
   * @param options - `topic` is that of the record, if it is known.
   */
  async schema(
    principal: Principal,
    name: number | string,
    options: ReadOptions & { readonly topic?: string | null } = {},
  ): Promise<IdentifiedSchema> {
    const { registry } = this.backend;
    const found = await this.#findSchema(principal, name);
    const isOthers = (): boolean =>
      typeof name === 'number' && isOtherClustersId(registry.metadata, options.topic ?? '', name);
    if (isOthers()) await registry.catchUp();
    if (isOthers())
      throw registryError(
        'SchemaNotFound',
        `Schema ${name} not found: topic ${options.topic} comes from another cluster, and here this id belongs to other topics`,
      );
    return await this.#describe(principal, found, options);
  }

  /**
   * Returns the check of a schema in an outside registry, given its subjects there; null while ACLs
   * are not enforced, which saves asking for them.
   */
  outsideCheck(principal: Principal, id: number): ((subjects: readonly string[]) => void) | null {
    if (!this.guard.isEnforced) return null;
    const access = new SchemaAccess(this.guard, principal, 'ReadSchemas');
    return (subjects) => {
      if (!subjects.some((subject) => access.shows(subject))) access.denyId(id, subjects);
    };
  }

  /** The readable versions that have an id. */
  async usages(
    principal: Principal,
    id: number,
    filter: DeletedFilter = {},
  ): Promise<{ subject: string; version: number }[]> {
    const access = this.#open(principal);
    await this.backend.registry.tryCatchUp(CATCH_UP_MS_MAX);
    await this.#findSchema(principal, id);
    const subjects = [...this.#table.subjectsWith(id)].filter((each) => access.shows(each));
    return subjects.sort().flatMap((subject) =>
      select(this.#table.versionsOf(subject), filter)
        .filter((each) => each.id === id)
        .map(({ version }) => ({ subject, version })),
    );
  }

  /** The ids of the visible schemas that reference a version. */
  async referrers(
    principal: Principal,
    subject: string,
    selector: VersionSelector,
  ): Promise<number[]> {
    await this.#openLatest(principal, subject);
    const table = this.#table;
    const { version } = pickVersion(table, subject, selector, { deleted: 'include' });
    const isVisible = (id: number): boolean =>
      [...table.subjectsWith(id)].some((name) =>
        listVisible(table, name).some((each) => each.id === id),
      );
    return [...table.referrersOf({ subject, version })].filter(isVisible).sort((a, b) => a - b);
  }

  /** Finds the version of a subject that has a schema, however that is spelled. */
  async lookup(
    principal: Principal,
    subject: string,
    definition: SchemaDefinition,
    options: ReadOptions = {},
  ): Promise<SchemaVersion> {
    const { registry } = this.backend;
    const access = await this.#openLatest(principal, subject);
    const versions = (): StoredVersion[] => select(this.#table.versionsOf(subject), options);
    if (versions().length === 0) throw notFound(this.#table, subject, null);
    const { caller } = principal;
    const candidate = await analyze(registry, definition, { caller, access, isLenient: true });
    const found = findPrinted(this.#table, versions(), candidate);
    if (found === undefined) throw registryError('SchemaNotFound', 'Schema not found');
    return await this.#describeVersion(principal, subject, found, options);
  }

  /**
   * Returns why a schema is incompatible: nothing if it is compatible.
   * @param selector - null: with the versions that a registration would compare it with.
   */
  async check(
    principal: Principal,
    subject: string,
    { unregistered, ...definition }: SchemaDefinition & { readonly unregistered: NamedText[] },
    selector: VersionSelector | null,
  ): Promise<string[]> {
    const { registry } = this.backend;
    const { caller } = principal;
    const access = await this.#openLatest(principal, subject);
    const candidate = await analyze(registry, definition, {
      caller,
      access,
      isLenient: false,
      unregistered,
    });
    const table = this.#table;
    const visible = listVisible(table, subject);
    const isKnown = unregistered.length === 0 && findSame(table, visible, candidate) !== undefined;
    if (selector === null && isKnown) return [];
    // Like Confluent's registry, it takes a first version for compatible with `latest`.
    const isFirst = selector === 'latest' && visible.length === 0;
    const only =
      selector === null || isFirst ? undefined : pickVersion(table, subject, selector, {}).version;
    return await findIncompatibilities(registry, caller, candidate, { subject, only });
  }

  /** @param subject - '' for the global settings, which everybody may read. */
  async settings(principal: Principal, subject: string): Promise<SubjectSettings> {
    const isOpen =
      subject === GLOBAL || this.guard.wouldAllow(principal, onSubject('Describe', subject));
    await this.#openLatest(principal, isOpen ? undefined : subject);
    const table = this.#table;
    const { compatibility = null, mode = null, policy = null } = table.subjects.get(subject) ?? {};
    return {
      own: { compatibility, mode, policy },
      policy: table.policyOf(subject),
      compatibility: table.compatibilityOf(subject),
      mode: table.modeOf(subject),
    };
  }

  /** @param subject - One that the principal must be allowed to read. */
  #open(principal: Principal, subject?: string): SchemaAccess {
    const access = new SchemaAccess(this.guard, principal, 'ReadSchemas');
    if (subject !== undefined) access.requireSubject(subject);
    this.backend.registry.requireEngine();
    return access;
  }

  async #openLatest(principal: Principal, subject?: string): Promise<SchemaAccess> {
    const access = this.#open(principal, subject);
    await this.backend.registry.catchUp();
    return access;
  }

  async #findSchema(principal: Principal, name: number | string): Promise<StoredSchema> {
    const access = this.#open(principal);
    const find = (): StoredSchema | undefined =>
      typeof name === 'number'
        ? this.#table.schemas.get(name)
        : this.#table.findByGuid(parseGuid(name) ?? '');
    const known = find();
    if (known !== undefined && access.allowsId(this.#table, known.id)) return known;
    await this.backend.registry.catchUp();
    const found = find();
    if (found === undefined) throw registryError('SchemaNotFound', `Schema ${name} not found`);
    access.requireId(this.#table, found.id);
    return found;
  }

  /** A consumer needs numbered versions for the references of an id. */
  async #findVersion(
    principal: Principal,
    subject: string,
    selector: VersionSelector,
    filter: DeletedFilter,
  ): Promise<StoredVersion> {
    const { registry } = this.backend;
    const access = this.#open(principal);
    const isKnown = select(this.#table.versionsOf(subject), filter).some(
      ({ version }) => version === selector,
    );
    if (isKnown) await registry.tryCatchUp(CATCH_UP_MS_MAX);
    else await registry.catchUp();
    if (selector === 'latest') access.requireSubject(subject);
    else access.requireVersion(this.#table, { subject, version: selector });
    return pickVersion(this.#table, subject, selector, filter);
  }

  async #listSubjects(
    principal: Principal,
    { prefix = '' }: ListOptions,
  ): Promise<readonly Subject[]> {
    const access = await this.#openLatest(principal);
    const { clock } = this.backend.context;
    const found: Subject[] = [];
    const collect = visitEach([...this.#table.subjects.values()], (subject) => {
      const { name, versions } = subject;
      if (versions.length > 0 && name.startsWith(prefix) && access.shows(name)) found.push(subject);
    });
    await inTurns(clock, collect);
    return await inTurns(
      clock,
      sortedInSlices(found, ({ name }) => name),
    );
  }

  *#describePage(subjects: readonly Subject[], options: Page): Sliced<SchemaVersion[]> {
    const engine = this.backend.registry.requireEngine();
    const page: SchemaVersion[] = [];
    let length = 0;
    let pauseAt = SLICE_LENGTH;
    for (const [subject, version] of takePage(subjects, options)) {
      const stored = this.#table.schemas.get(version.id);
      if (stored === undefined) continue; // it was deleted during a pause
      const schema = describeSchema(stored, engine.unpack(stored.packed));
      page.push(asVersion(subject, version, schema));
      length += schema.schema.length + ENTRY_LENGTH;
      if (length > LIST_LENGTH_MAX)
        throw new WalrusError(
          'TOO_LARGE',
          `The schemas exceed ${sizeText(LIST_LENGTH_MAX)}: set a lower limit, and use offset`,
        );
      if (length < pauseAt) continue;
      pauseAt = length + SLICE_LENGTH;
      yield;
    }
    return page;
  }

  async #describeVersion(
    principal: Principal,
    subject: string,
    version: StoredVersion,
    options: ReadOptions,
  ): Promise<SchemaVersion> {
    const stored = this.#table.schemas.get(version.id);
    if (stored === undefined) throw notFound(this.#table, subject, version.version);
    return asVersion(subject, version, await this.#describe(principal, stored, options));
  }

  async #describe(
    { caller }: Principal,
    stored: StoredSchema,
    { isSerialized = false }: ReadOptions,
  ): Promise<IdentifiedSchema> {
    const schema = describeSchema(
      stored,
      this.backend.registry.requireEngine().unpack(stored.packed),
    );
    if (!isSerialized || stored.format !== 'PROTOBUF') return schema;
    return { ...schema, schema: await this.#serialized.get(caller, stored) };
  }
}

function asVersion(
  subject: string,
  { version, isDeleted }: StoredVersion,
  schema: IdentifiedSchema,
): SchemaVersion {
  return { subject, version, ...schema, ...(isDeleted && { deleted: true }) };
}
