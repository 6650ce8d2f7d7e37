/**
 * The part of a compaction pass that looks at records: it learns the latest offset of each key,
 * and then filters segments (A1-A3). Pure, so that it runs in a worker thread or in the simulator.
 *
 * What cannot be superseded stays: records without a key, which a topic may have from before it was
 * compacted, and batches that cannot be decoded.
 */
import { assertDefined } from '../../base/assert.ts';
import { concatBytes } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { KIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { batchError, recordsCountOf, walkBatches } from '../../protocol/recordBatch.ts';
import { ABSENT_LENGTH, RecordIterator } from '../../protocol/recordIterator.ts';
import { BatchPacker } from '../../protocol/batchPacker.ts';
import { hashKey } from './keyMap.ts';
import type { KeyHash } from './keyMap.ts';
import { SupersededRecords } from './supersededRecords.ts';
import type { SupersededOptions } from './supersededRecords.ts';

/** A smaller batch is packed with others even if it loses no record. */
const WHOLE_BYTES_MIN = 16 * KIB;

/** What a pass removes, besides the records that its key maps supersede. */
export interface PassRules {
  /** Records below it. */
  readonly keepFrom: number;
  /** Tombstones below it. */
  readonly purgeBelow: number;
  readonly map: SupersededOptions;
}

/** Which records of a batch survive. */
interface Verdicts {
  /** Has the decompressed records. */
  readonly decoded: RecordIterator;
  readonly isKept: Uint8Array;
  readonly keptCount: number;
}

/** Methods that take batches throw CORRUPT_BATCH for a wrong checksum, and then change nothing. */
export class Compactor {
  readonly #hash: KeyHash;
  #pass: { readonly rules: PassRules; readonly superseded: SupersededRecords } | null = null;
  #packer: BatchPacker | null = null;
  #firstTombstone: Offset | null = null;

  constructor(hash: KeyHash = hashKey) {
    this.#hash = hash;
  }

  /** Begins a pass, and forgets the one before. */
  begin(rules: PassRules): void {
    this.end();
    this.#pass = { rules, superseded: new SupersededRecords(rules.map, this.#hash) };
  }

  /**
   * Learns the keys of the records from an offset on.
   * @returns the first offset that the map has no space for; null if it has taken all.
   */
  index(batches: Uint8Array, from: Offset): Offset | null {
    const superseded = this.#superseded;
    for (const batch of checked(batches)) {
      const decoded = decode(batch);
      if (decoded === null) continue;
      for (const record = new RecordIterator(batch, 0, decoded); record.next();) {
        if (record.offset < from || record.keyLength === ABSENT_LENGTH) continue;
        if (!superseded.put(record)) return record.offset;
      }
    }
    return null;
  }

  /** As SupersededRecords. */
  wantsNextMap(): boolean {
    return this.#superseded.wantsNextMap;
  }

  /**
   * Notes the records that the full map supersedes. Batches come in the order of their offsets.
   * @returns false if there is no space for that.
   */
  note(batches: Uint8Array): boolean {
    const superseded = this.#superseded;
    for (const batch of checked(batches)) {
      const decoded = decode(batch);
      if (decoded === null) continue;
      for (const record = new RecordIterator(batch, 0, decoded); record.next();) {
        if (record.keyLength !== ABSENT_LENGTH && !superseded.note(record)) return false;
      }
    }
    return true;
  }

  /** As SupersededRecords. */
  nextMap(): boolean {
    return this.#superseded.nextMap();
  }

  /** Whether `filter` would remove a record. */
  hasGarbage(batches: Uint8Array): boolean {
    return checked(batches).some((batch) => {
      const verdicts = this.#verdictsOf(batch);
      return verdicts !== null && verdicts.keptCount < recordsCountOf(batch);
    });
  }

  /** Begins the output of a rewrite. */
  open(baseOffset: Offset): void {
    this.#packer = new BatchPacker(baseOffset);
  }

  /** Adds the survivors to the output. @returns the batches of the output that are finished. */
  filter(batches: Uint8Array): Uint8Array {
    const packer = assertDefined(this.#packer, 'An output is open');
    for (const batch of checked(batches)) {
      const verdicts = this.#verdictsOf(batch);
      if (verdicts?.keptCount === 0) continue;
      packer.from(batch);
      const isIntact = verdicts?.keptCount === recordsCountOf(batch);
      if (verdicts === null || (isIntact && batch.length >= WHOLE_BYTES_MIN)) {
        packer.addWhole(batch);
        continue;
      }
      const record = new RecordIterator(batch, 0, verdicts.decoded);
      for (let at = 0; record.next(); at += 1) if (verdicts.isKept[at] === 1) packer.add(record);
    }
    return concatBytes(packer.take());
  }

  /** Ends the output. @returns its last batches. */
  close(endOffset: Offset): Uint8Array {
    const packer = assertDefined(this.#packer, 'An output is open');
    this.#packer = null;
    packer.skipTo(endOffset);
    return concatBytes(packer.take());
  }

  /** Ends the pass, and frees its memory. @returns the first tombstone that it has kept. */
  end(): Offset | null {
    const first = this.#firstTombstone;
    this.#pass?.superseded.release();
    this.#pass = this.#packer = this.#firstTombstone = null;
    return first;
  }

  get #superseded(): SupersededRecords {
    return assertDefined(this.#pass, 'A pass has begun').superseded;
  }

  /** @returns null for a batch that cannot be decoded. */
  #verdictsOf(batch: Uint8Array): Verdicts | null {
    const decoded = decode(batch);
    if (decoded === null) return null;
    const isKept = new Uint8Array(decoded.count);
    let keptCount = 0;
    const record = new RecordIterator(batch, 0, decoded);
    for (let at = 0; record.next(); at += 1) {
      if (!this.#keeps(record)) continue;
      isKept[at] = 1;
      keptCount += 1;
    }
    return { decoded, isKept, keptCount };
  }

  #keeps(record: RecordIterator): boolean {
    const { rules, superseded } = assertDefined(this.#pass, 'A pass has begun');
    const { offset } = record;
    if (offset < rules.keepFrom) return false;
    if (record.keyLength === ABSENT_LENGTH) return true;
    if (superseded.has(record)) return false;
    if (record.valueLength !== ABSENT_LENGTH) return true;
    if (offset < rules.purgeBelow) return false;
    if (offset < (this.#firstTombstone ?? Infinity)) this.#firstTombstone = offset;
    return true;
  }
}

/** The output gets new checksums, so damage must not get into it. */
function checked(bytes: Uint8Array): Uint8Array[] {
  const batches: Uint8Array[] = [];
  const problem = walkBatches(bytes, (at, size) => batches.push(bytes.subarray(at, at + size)));
  if (problem !== null) throw batchError(problem);
  return batches;
}

/** Reads all records once. @returns null for a batch that release 0.1.0 stored unchecked. */
function decode(batch: Uint8Array): RecordIterator | null {
  try {
    const records = new RecordIterator(batch);
    while (records.next()) RecordIterator.visitUsual(records, () => undefined);
    return records;
  } catch (error) {
    if (!isWalrusError(error, 'CORRUPT_BATCH', 'TOO_LARGE')) throw error;
    return null;
  }
}

/** A Compactor, wherever it runs. Calls are served in order, and copy the bytes that they get. */
export interface CompactorPort {
  call<Name extends keyof Compactor>(
    name: Name,
    ...args: Parameters<Compactor[Name]>
  ): Promise<ReturnType<Compactor[Name]>>;
}

/** Calls a method by its name. */
export function invoke(compactor: Compactor, name: keyof Compactor, args: unknown[]): unknown {
  return Reflect.apply(compactor[name], compactor, args);
}

/** A compactor on the caller's thread. */
export function inlineCompactor(hash?: KeyHash): CompactorPort {
  const compactor = new Compactor(hash);
  return {
    call: (name, ...args) =>
      new Promise((resolve) => resolve(invoke(compactor, name, args) as never)),
  };
}
