/** Checks a submitted schema against the registry. It authorizes nothing but the references. */
import { assertDefined } from '../../../base/assert.ts';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { registryError } from '../../../base/schemas/errors.ts';
import { CONTENT_DIGIT_COUNT } from '../../../base/schemas/engine.ts';
import type {
  Analysis,
  Comparison,
  PackedReference,
  Submission,
} from '../../../base/schemas/engine.ts';
import type { NamedText, SchemaDefinition, SchemaReference } from '../../../base/schemas/types.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { LogIndex } from '../../../base/units.ts';
import type { Caller } from '../../security/authorizer.ts';
import { showVersion } from '../../state/schemas/checks.ts';
import type { Registration, SchemaContent, StoredVersion } from '../../state/schemas/fields.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';
import type { RegistryBackend } from './registryBackend.ts';
import type { SchemaAccess } from './schemaAccess.ts';
import { listClosure, withClosure } from './storedSchemas.ts';

/** A reference with this version means the latest one. */
const LATEST = -1;

/** A parsed schema, which need not be stored. */
export interface Candidate {
  readonly content: SchemaContent;
  readonly textHash: string;
  readonly unregistered: readonly NamedText[];
  /** Whether it is the text of a Protobuf schema, and not a descriptor. */
  readonly isProtobufText: boolean;
  /** When its references were read. */
  readonly readAt: LogIndex;
}

export interface CandidateOptions {
  readonly caller: Caller;
  /** null if the caller may read every schema. */
  readonly access: SchemaAccess | null;
  /** For imports and lookups: also accepts soft-deleted references, and harmless faults. */
  readonly isLenient: boolean;
  /** For checks: schemas that it uses besides its references, each after those that it uses. */
  readonly unregistered?: readonly NamedText[];
}

/** @throws {WalrusError} INVALID_SCHEMA, NOT_AUTHORIZED, OVERLOADED */
export async function analyze(
  backend: RegistryBackend,
  definition: SchemaDefinition,
  options: CandidateOptions,
): Promise<Candidate> {
  const { caller, isLenient, unregistered = [] } = options;
  const { schema, metadata, schemaType: format = 'AVRO' } = definition;
  const readAt = backend.metadata.lastApplied;
  const given = definition.references ?? [];
  const resolved = given.map((each) => resolve(backend.table, each, options));
  const references = resolved.map(({ name, subject, version }) => ({ name, subject, version }));
  const other = resolved.find((each) => each.format !== format);
  if (other !== undefined)
    throw invalid(`the reference ${quoted(other.name)} is ${other.format}, not ${format}`);
  if (new Set(references.map(({ name }) => name)).size < references.length)
    throw invalid('two references have the same name');
  const run = (text: () => string, isLenient: boolean): Promise<Analysis> =>
    backend.run(caller, 'analyze', () => ({
      format,
      schema: text(),
      ...(metadata && { metadata }),
      references: resolved,
      closure: closureOf(backend.table, references, unregistered),
      isLenient,
    }));
  const analysis = await run(() => schema, isLenient);
  const analyzeStored = (packed: Uint8Array): Promise<Analysis> =>
    run(() => backend.requireEngine().unpack(packed).schema, true);
  const isProtobuf = format === 'PROTOBUF';
  const fingerprint = isProtobuf
    ? await chooseFingerprint(backend, analysis, analyzeStored)
    : analysis.fingerprint;
  return {
    content: { format, fingerprint, guid: fingerprint, references, packed: analysis.packed },
    textHash: analysis.textHash,
    unregistered,
    isProtobufText: isProtobuf && !analysis.isPrinted,
    readAt,
  };
}

/**
 * A schema that is stored with a fingerprint of version 1 keeps it, and shares it with no other.
 */
async function chooseFingerprint(
  { table }: RegistryBackend,
  { fingerprint, firstFingerprint, packed }: Analysis,
  analyzeStored: (packed: Uint8Array) => Promise<Analysis>,
): Promise<string> {
  const stored = table.findByFingerprint(firstFingerprint);
  if (stored === undefined) return fingerprint;
  const isSame =
    bytesEqual(stored.packed, packed) ||
    (await analyzeStored(stored.packed)).fingerprint === fingerprint;
  if (isSame) return firstFingerprint;
  // Only the stored one has undeclared options, so both versions give this one the same digits.
  return fingerprint === firstFingerprint ? fingerprint.split('').reverse().join('') : fingerprint;
}

/**
 * Whoever gets an id can read its text and comments. So a caller shares the id of an equal schema
 * only if it may read that one, or has sent the same text.
 * @param access - null while ACLs are not enforced.
 */
export function planRegistration(
  { table }: RegistryBackend,
  { content, textHash }: Candidate,
  access: SchemaAccess | null,
): Registration {
  if (access === null) return { type: 'Register', content };
  const equal = table.listByFingerprint(content.fingerprint);
  const readable = equal.find(({ id }) => access.allowsId(table, id));
  const { guid = textHash, packed = content.packed } = readable ?? {};
  return { type: 'RegisterText', content: { ...content, guid, packed } };
}

/** A reference can be deleted while a job waits for its turn. */
function closureOf(
  table: Schemas,
  references: readonly SchemaReference[],
  unregistered: readonly NamedText[],
): PackedReference[] {
  const gone = references.find((each) => table.findVersion(each) === undefined);
  if (gone !== undefined) throw invalid(`the reference ${quoted(gone.name)} has been deleted`);
  const replaced = new Set(unregistered.map(({ name }) => name));
  return [
    ...listClosure(table, references).filter(({ name }) => !replaced.has(name)),
    ...unregistered,
  ];
}

function resolve(
  table: Schemas,
  { name, subject, version }: SchemaReference,
  { access, isLenient }: CandidateOptions,
): Submission['references'][number] & Pick<SchemaContent, 'format'> {
  access?.requireVersion(table, { subject, version });
  const found =
    version === LATEST
      ? listVisible(table, subject).at(-1)
      : table.findVersion({ subject, version });
  if (found === undefined || (found.isDeleted && !isLenient))
    throw invalid(
      `the reference ${quoted(name)} names ${showVersion({ subject, version })}, which does not exist; register it first`,
    );
  const { fingerprint, format } = table.schema(found.id);
  return { name, subject, version: found.version, fingerprint, format };
}

function invalid(why: string): Error {
  return registryError('InvalidSchema', `Invalid schema: ${why}`);
}

export function listVisible(table: Schemas, subject: string): StoredVersion[] {
  return table.versionsOf(subject).filter(({ isDeleted }) => !isDeleted);
}

/** Returns the latest of these versions that has the candidate's schema. */
export function findSame(
  table: Schemas,
  versions: readonly StoredVersion[],
  { content }: Candidate,
): StoredVersion | undefined {
  return versions.findLast(({ id }) => table.schema(id).fingerprint === content.fingerprint);
}

/**
 * As `findSame`, but the text of a Protobuf schema may have its maps elsewhere. Clients that print
 * it from generated code move them, although their records keep the indexes of the original file.
 */
export function findPrinted(
  table: Schemas,
  versions: readonly StoredVersion[],
  candidate: Candidate,
): StoredVersion | undefined {
  const same = findSame(table, versions, candidate);
  if (same !== undefined || !candidate.isProtobufText) return same;
  const digits = candidate.content.fingerprint.slice(0, CONTENT_DIGIT_COUNT);
  return versions.findLast(({ id }) => table.schema(id).fingerprint.startsWith(digits));
}

/**
 * Returns a sentence for each way in which a candidate breaks a subject's level.
 * @param only - The version to compare with, instead of those that the level covers.
 */
export async function findIncompatibilities(
  backend: RegistryBackend,
  caller: Caller,
  { content, unregistered }: Candidate,
  { subject, only }: { readonly subject: string; readonly only?: number | undefined },
): Promise<string[]> {
  const level = backend.table.compatibilityOf(subject);
  if (level === 'NONE' || backend.table.versionsOf(subject).length === 0) return [];
  const [kind, transitive] = level.split('_');
  const directions = assertDefined(DIRECTIONS[kind ?? ''], 'Each level has its directions');
  return await backend.run(caller, 'compare', () => {
    const { table } = backend;
    const earlier = listVisible(table, subject)
      .filter(({ version }) => version === (only ?? version))
      .slice(transitive === undefined ? -1 : 0)
      .reverse()
      .map(({ id, version }) => ({ version, ...withClosure(table, table.schema(id)) }));
    const closure = closureOf(table, content.references, unregistered);
    const candidate = { format: content.format, packed: content.packed, closure };
    return { candidate, earlier, directions, policy: table.policyOf(subject) };
  });
}

const DIRECTIONS: Readonly<Record<string, Comparison['directions']>> = {
  BACKWARD: ['backward'],
  FORWARD: ['forward'],
  FULL: ['backward', 'forward'],
};
