/**
 * Changes the schema registry. This node parses and checks a schema, and the state machine accepts
 * the result only if nothing that the check has read was changed meanwhile (ADR 0540).
 */
import type { Access } from '../../../base/access/access.ts';
import { assert } from '../../../base/assert.ts';
import { isMirrored } from '../../../base/cluster/mirrors.ts';
import { registryError } from '../../../base/schemas/errors.ts';
import { topicOfSubject, topicUsing } from '../../../base/schemas/subjects.ts';
import type {
  CompatibilityLevel,
  CompatibilityPolicy,
  RegistryMode,
  SchemaDefinition,
  SchemaVersion,
} from '../../../base/schemas/types.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { onCluster } from '../../security/guard.ts';
import type { Audited } from '../../security/guard.ts';
import type { Principal, RequestName } from '../../security/principal.ts';
import type { ApplyValue } from '../../state/applyResult.ts';
import { selectDeleted } from '../../state/schemas/checks.ts';
import type { SubjectChange } from '../../state/schemas/fields.ts';
import { mustDrawIds, planMove } from '../../state/schemas/idRanges.ts';
import { GLOBAL } from '../../state/schemas/schemaTable.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';
import { Service } from '../service.ts';
import {
  analyze,
  findIncompatibilities,
  findSame,
  listVisible,
  planRegistration,
} from './candidates.ts';
import type { Candidate } from './candidates.ts';
import type { RegistryBackend } from './registryBackend.ts';
import { SchemaAccess, onSubject } from './schemaAccess.ts';
import { chooseOwner } from './shares.ts';
import { parseGuid } from './storedSchemas.ts';
import { pickVersion } from './versionSelection.ts';
import type { VersionSelector } from './versionSelection.ts';

const ADMINISTER = onCluster('Alter');

export interface Registered {
  readonly id: number;
  readonly version: number;
}

/** Without a version, it gets the subject's next one. */
export type ImportedVersion = Omit<SchemaVersion, 'version'> & { readonly version?: number };

export class SchemaChangeService extends Service {
  get #registry(): RegistryBackend {
    return this.backend.registry;
  }

  /**
   * Returns the version that has this schema, and adds one if there is none. Only adding needs
   * Write, and only adding writes anything.
   * @throws {WalrusError} INVALID_SCHEMA, INCOMPATIBLE_SCHEMA, INVALID_CONFIG, LIMIT_REACHED
   */
  async register(
    principal: Principal,
    subject: string,
    definition: SchemaDefinition,
  ): Promise<Registered> {
    const registry = this.#registry;
    const access = new SchemaAccess(this.guard, principal, 'RegisterSchema');
    access.requireSubject(subject, 'Write');
    registry.requireEngine();
    await registry.catchUp();
    const { caller } = principal;
    const findKnown = (candidate: Candidate): Registered | undefined =>
      findSame(registry.table, listVisible(registry.table, subject), candidate);
    const known = findKnown(
      await analyze(registry, definition, { caller, access, isLenient: true }),
    );
    if (known !== undefined) return known;
    const audited = this.#authorize(principal, 'RegisterSchema', onSubject('Write', subject));
    const attempt = async (): Promise<Registered> => {
      const candidate = await analyze(registry, definition, { caller, access, isLenient: false });
      return findKnown(candidate) ?? (await this.#add(principal, subject, candidate, access));
    };
    return await audited(() => registry.change(subject, attempt), showSubject(subject));
  }

  async #add(
    principal: Principal,
    subject: string,
    candidate: Candidate,
    access: SchemaAccess,
  ): Promise<Registered> {
    const registry = this.#registry;
    this.#checkRegistrable(subject);
    const level = registry.table.compatibilityOf(subject);
    const problems = await findIncompatibilities(registry, principal.caller, candidate, {
      subject,
    });
    if (problems.length > 0)
      throw registryError(
        'Incompatible',
        `Schema being registered is incompatible with an earlier schema of ${showSubject(subject)}, whose level is ${level}. ${problems.join('. ')}`,
      );
    if (mustDrawIds(registry.metadata)) await this.#moveIdsAwayFrom(0);
    const change = planRegistration(registry, candidate, this.guard.isEnforced ? access : null);
    const stored = await this.#propose(principal, subject, change, candidate.readAt);
    assert(stored.type === 'SchemaVersion', 'A registration returns its version');
    return stored;
  }

  #checkRegistrable(subject: string): void {
    const { table, metadata } = this.#registry;
    const topic = metadata.topics.get(topicOfSubject(subject) ?? '');
    if (isMirrored(topic?.mirror))
      throw registryError(
        'NotPermitted',
        `Cannot register a schema in ${showSubject(subject)}: its topic is a mirror; register it at the source, or promote the mirror`,
      );
    this.#checkWritable(subject);
    if (table.modeOf(subject) === 'IMPORT')
      throw registryError(
        'NotPermitted',
        `Cannot register a schema without an id: ${showSubject(subject)} is in IMPORT mode; set the mode to READWRITE`,
      );
  }

  /** IMPORT mode is the way out of a conflict with the source's versions. */
  #checkDeletable(subject: string): void {
    const { table, metadata } = this.#registry;
    const topic = metadata.topics.get(topicUsing(subject) ?? '');
    if (isMirrored(topic?.mirror) && table.modeOf(subject) !== 'IMPORT')
      throw registryError(
        'NotPermitted',
        `Cannot delete from ${showSubject(subject)}: its topic is a mirror; delete at the source, promote the mirror, or put the subject into IMPORT mode`,
      );
    this.#checkWritable(subject);
  }

  #checkWritable(subject: string): void {
    const mode = this.#registry.table.modeOf(subject);
    if (mode.startsWith('READONLY'))
      throw registryError(
        'NotPermitted',
        `Cannot change ${showSubject(subject)}: it is in ${mode} mode; set the mode to READWRITE`,
      );
  }

  /**
   * Stores a version of another registry with its id, without a compatibility check.
   * @returns `isChanged`: false if it was there.
   * @throws {WalrusError} INVALID_CONFIG if its id or its number means something else here.
   */
  async import(
    principal: Principal,
    imported: ImportedVersion,
    { needsImportMode }: { readonly needsImportMode: boolean },
  ): Promise<Registered & { readonly isChanged: boolean }> {
    const registry = this.#registry;
    const { subject, id, deleted: isDeleted = false } = imported;
    const audited = this.#authorizeImport(principal);
    const options = { caller: principal.caller, access: null, isLenient: true };
    return await registry.change(subject, async () => {
      if (needsImportMode && registry.table.modeOf(subject) !== 'IMPORT')
        throw registryError(
          'NotPermitted',
          `Cannot choose an id: ${showSubject(subject)} is not in IMPORT mode`,
        );
      const candidate = await analyze(registry, imported, options);
      const { version, isStored } = placeImport(registry.table, imported, candidate);
      if (isStored) return { id, version, isChanged: false };
      const guid = parseGuid(imported.guid ?? '') ?? candidate.content.guid;
      const change = {
        type: 'Import',
        id,
        version,
        isDeleted,
        content: { ...candidate.content, guid },
      } as const;
      const store = async (): Promise<void> => {
        await this.#moveIdsAwayFrom(id);
        await this.#propose(principal, subject, change, candidate.readAt);
      };
      await audited(store, `${showSubject(subject)} version ${version} id ${id}`);
      return { id, version, isChanged: true };
    });
  }

  /**
   * Keeps the ids of new schemas far from those of another registry, which may assign more.
   * @returns the next id.
   */
  async reserveIds(principal: Principal, throughId: number): Promise<number> {
    const registry = this.#registry;
    const audited = this.#authorizeImport(principal);
    const move = (): Promise<void> => this.#moveIdsAwayFrom(throughId);
    if (planMove(registry.metadata, throughId) !== null)
      await audited(() => registry.change(GLOBAL, move), `schema ids near ${throughId}`);
    return registry.table.nextId;
  }

  async #moveIdsAwayFrom(foreignId: number): Promise<void> {
    const command = planMove(this.#registry.metadata, foreignId);
    if (command !== null) await this.#registry.propose(command);
  }

  /**
   * @param selector - null: all versions.
   * @returns the numbers of the deleted versions.
   */
  async delete(
    principal: Principal,
    subject: string,
    selector: VersionSelector | null,
    isPermanent: boolean,
  ): Promise<number[]> {
    const registry = this.#registry;
    const audited = this.#authorize(principal, 'DeleteSchemas', onSubject('Delete', subject));
    const attempt = async (): Promise<number[]> => {
      const { table } = registry;
      this.#checkDeletable(subject);
      const filter = { deleted: isPermanent ? 'include' : 'exclude' } as const;
      const version =
        selector === 'latest' ? pickVersion(table, subject, selector, filter).version : selector;
      const change = { type: 'Delete', version, isPermanent } as const;
      const deleted = selectDeleted(table.versionsOf(subject), change).filter(
        ({ isDeleted }) => isDeleted === isPermanent,
      );
      await this.#propose(principal, subject, change);
      return deleted.map((each) => each.version);
    };
    const what = `${showSubject(subject)} version ${selector ?? 'all'}${isPermanent ? ', permanently' : ''}`;
    return await audited(() => registry.change(subject, attempt), what);
  }

  /**
   * kafkajs's client sets the level whenever it registers in a subject that has none, also
   * for an existing version. So whoever may look schemas up may set the level that applies anyway.
   * @param subject - '' for the global level.
   * @param compatibility - null: inherit it.
   */
  async setCompatibility(
    principal: Principal,
    subject: string,
    compatibility: CompatibilityLevel | null,
  ): Promise<void> {
    const registry = this.#registry;
    const held = (['Alter', 'Write', 'Read'] as const).find((operation) =>
      this.guard.wouldAllow(principal, onSubject(operation, subject)),
    );
    if (held === 'Write' || held === 'Read') {
      this.#authorize(principal, 'ConfigureSchemas', onSubject(held, subject));
      await registry.catchUp();
      if (registry.table.compatibilityOf(subject) === compatibility) return;
    }
    await this.#configure(principal, subject, { type: 'SetCompatibility', compatibility });
  }

  /** @param policy - null: inherit it. */
  async setPolicy(
    principal: Principal,
    subject: string,
    policy: CompatibilityPolicy | null,
  ): Promise<void> {
    await this.#configure(principal, subject, { type: 'SetPolicy', policy });
  }

  /** As `setCompatibility`. */
  async setMode(principal: Principal, subject: string, mode: RegistryMode | null): Promise<void> {
    await this.#configure(principal, subject, { type: 'SetMode', mode });
  }

  async #configure(
    principal: Principal,
    subject: string,
    change: Extract<SubjectChange, { readonly type: `Set${string}` }>,
  ): Promise<void> {
    const audited = this.#authorize(principal, 'ConfigureSchemas', onSubject('Alter', subject));
    const { type, ...value } = change;
    const setting = Object.entries(value).flat().map(String).join(' ');
    const attempt = async (): Promise<void> => {
      if (type !== 'SetMode') this.#checkWritable(subject);
      await this.#propose(principal, subject, change);
    };
    await audited(
      () => this.#registry.change(subject, attempt),
      `${showSubject(subject)} ${setting}`,
    );
  }

  /** A mirror's worker imports, and must not need the right that can grant any other. */
  #authorizeImport(principal: Principal): Audited {
    const need = this.guard.wouldAllow(principal, ADMINISTER)
      ? ADMINISTER
      : onCluster('AlterConfigs');
    return this.#authorize(principal, 'ImportSchemas', need);
  }

  #authorize(principal: Principal, request: RequestName, access: Access): Audited {
    const audited = this.guard.authorizeChange(principal, request, access);
    this.#registry.requireEngine();
    return audited;
  }

  #propose(
    principal: Principal,
    subject: string,
    change: SubjectChange,
    readAt = this.#registry.metadata.lastApplied,
  ): Promise<ApplyValue> {
    const isExempt = change.type === 'Import' || this.guard.permits(principal, ADMINISTER);
    const owner = isExempt
      ? ''
      : chooseOwner(this.#registry.metadata, subject, principal.caller.user);
    return this.#registry.propose({ type: 'AlterSubject', subject, owner, readAt, change });
  }
}

/** Returns the number of an imported version, and whether nothing is left to do for it. */
function placeImport(
  table: Schemas,
  { subject, id, version, deleted = false }: ImportedVersion,
  candidate: Candidate,
): { readonly version: number; readonly isStored: boolean } {
  const versions = table.versionsOf(subject);
  const named = versions.filter(
    (each) => each.id === id && each.version === (version ?? each.version),
  );
  const same = findSame(table, named, candidate);
  if (same !== undefined) return { version: same.version, isStored: same.isDeleted || !deleted };
  return { version: version ?? (versions.at(-1)?.version ?? 0) + 1, isStored: false };
}

function showSubject(subject: string): string {
  return subject === GLOBAL ? 'the registry' : `subject ${quoted(subject)}`;
}
