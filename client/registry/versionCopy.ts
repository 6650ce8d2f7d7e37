/** Stores another registry's versions in Walrus, with their ids. Every step is safe to repeat. */
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { quoted } from '../../base/text/quoting.ts';
import { KIB } from '../../base/units.ts';
import { dependenciesFirst, versionKey } from '../../base/schemas/references.ts';
import { hasErrorCode } from './registryClient.ts';
import type { RegistryClient } from './registryClient.ts';
import type { ListedVersion } from './responses.ts';

const BATCH_COUNT_MAX = 100;
/** Well within the default frame limit of the client port. A larger version travels alone. */
const BATCH_BYTES_MAX = 512 * KIB;
const IMPORT_CONFLICT = 40901;
export const HAS_RULES = 'it has a rule set, which Walrus does not support';

export interface CopyOptions {
  /** Throws at an id or version that the destination uses for another schema. */
  readonly stopsAtConflict: boolean;
  readonly onProgress?: ((doneCount: number, allCount: number) => void) | undefined;
}

export class VersionCopy {
  /** Versions that were added or soft-deleted. One that a rejected batch has stored is missed. */
  importedCount = 0;
  /** Why a subject is incomplete, for the first of its versions that is missing. */
  readonly problems = new Map<string, string>();
  readonly #destination: RegistryClient;
  readonly #options: CopyOptions;
  /** By `versionKey`. */
  readonly #rejected = new Set<string>();

  constructor(destination: RegistryClient, options: CopyOptions) {
    this.#destination = destination;
    this.#options = options;
  }

  /** Reserve the source's ids first. */
  async run(versions: readonly ListedVersion[]): Promise<void> {
    let doneCount = 0;
    for (const batch of batchesOf(inImportOrder(versions))) {
      const isSound = batch.every((each) => this.#obstacleOf(each) === null);
      const isStored = isSound && (await this.#store(batch)) === null;
      if (!isStored) await this.#storeEach(batch);
      doneCount += batch.length;
      this.#options.onProgress?.(doneCount, versions.length);
    }
  }

  /** A version that is rejected does not keep the others out. */
  async #storeEach(batch: readonly ListedVersion[]): Promise<void> {
    for (const each of batch) {
      const problem = this.#obstacleOf(each) ?? (await this.#store([each]));
      if (problem === null) continue;
      this.#rejected.add(versionKey(each));
      if (this.problems.has(each.subject)) continue;
      const name = `version ${each.version} of ${quoted(each.subject)} (id ${each.id})`;
      const isNamed = problem.startsWith('Cannot import ');
      this.problems.set(each.subject, isNamed ? problem : `Cannot import ${name}: ${problem}`);
    }
  }

  /** The destination may have another schema in the place of a reference that it has rejected. */
  #obstacleOf({ hasRules, references = [] }: ListedVersion): string | null {
    const missing = references.find((each) => this.#rejected.has(versionKey(each)));
    if (missing !== undefined) return `its reference ${quoted(missing.subject)} is not copied`;
    return hasRules ? HAS_RULES : null;
  }

  /** @returns why the destination rejects one of the versions; null if it has them all. */
  async #store(batch: readonly ListedVersion[]): Promise<string | null> {
    try {
      const { imported, unchanged } = await this.#destination.importVersions(batch);
      this.importedCount += imported;
      if (imported + unchanged === batch.length) return null;
      return `the destination has confirmed ${imported + unchanged} of ${batch.length} versions`;
    } catch (error) {
      if (!isRejection(error)) throw error;
      if (!this.#options.stopsAtConflict || !hasErrorCode(error, IMPORT_CONFLICT))
        return error.message.replace(`${this.#destination.name}: `, '');
      throw new WalrusError('INVALID_SCHEMA', error.message, { details: error.details });
    }
  }
}

function isRejection(error: unknown): error is WalrusError {
  const codes = ['INVALID_SCHEMA', 'INVALID_CONFIG', 'SCHEMA_NOT_FOUND', 'TOO_LARGE'] as const;
  return isWalrusError(error, ...codes);
}

/** Each version comes after its references, and after the earlier versions of its subject. */
function inImportOrder(versions: readonly ListedVersion[]): ListedVersion[] {
  const byKey = new Map(versions.map((each) => [versionKey(each), each]));
  const ascending = versions.toSorted((a, b) => a.version - b.version);
  const previous = new Map<ListedVersion, ListedVersion | undefined>();
  for (const own of Map.groupBy(ascending, (each) => each.subject).values())
    for (const [at, each] of own.entries()) previous.set(each, own[at - 1]);
  return dependenciesFirst(ascending, (each) => {
    const references = (each.references ?? []).map((name) => byKey.get(versionKey(name)));
    return [previous.get(each), ...references].filter((need) => need !== undefined);
  });
}

function* batchesOf(versions: readonly ListedVersion[]): Generator<ListedVersion[]> {
  let batch: ListedVersion[] = [];
  let sizeBytes = 0;
  for (const each of versions) {
    const ownBytes = encodeUtf8(JSON.stringify(each)).length;
    const isFull = batch.length === BATCH_COUNT_MAX || sizeBytes + ownBytes > BATCH_BYTES_MAX;
    if (isFull && batch.length > 0) {
      yield batch;
      batch = [];
      sizeBytes = 0;
    }
    batch.push(each);
    sizeBytes += ownBytes;
  }
  if (batch.length > 0) yield batch;
}
