/**
 * The bytes of one replica that are accepted but not durable in their blocks, as runs in the order
 * of the log. They are readable from here until then, since the disk thread may not have written
 * them yet.
 *
 * Invariant: a buffer returns to the pool only when no write in flight refers to it.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import type { CommitPlan } from './commitPlan.ts';
import type { BlockRef } from '../catalog/replicaRecord.ts';
import type { StorageContext } from '../storageContext.ts';
import type { BlockWrite } from './streamWriter.ts';
import { RUN_BYTES_MAX, WriteRun } from './writeRun.ts';

/** With more new bytes in a group, or more staged in all, a write to the block pays. */
const JOURNAL_BYTES_MAX = 12 * KIB;
const HELD_BYTES_MAX = 64 * KIB - JOURNAL_BYTES_MAX;
/** A run grows by copying only while the journal might take it, which needs one piece. */
const GROWN_BYTES_MAX = 64 * KIB;

type Context = Pick<StorageContext, 'runs' | 'writer' | 'tails' | 'deviceReads'>;

export class Staging {
  readonly runs: WriteRun[] = [];
  /** The written runs just before those, for readers (tailCache.ts). */
  readonly kept: WriteRun[] = [];
  readonly #context: Context;
  /** The writes in flight, and how many of the first runs they cover. */
  #writes: BlockWrite[] = [];
  #writingCount = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Whether the journal has some of the bytes. */
  get isHolder(): boolean {
    return (this.runs[0]?.journaledBytes ?? 0) > 0;
  }

  /** As `CommitMember.journalBytes`. */
  get journalBytes(): number {
    const run = this.runs[0];
    if (!run || this.runs.length > 1 || run.isClosed || run.length > HELD_BYTES_MAX) return 0;
    const newBytes = run.length - run.journaledBytes;
    return newBytes <= JOURNAL_BYTES_MAX ? newBytes : 0;
  }

  /** Returns the run that takes the next `size` bytes, which belong at `address`. */
  runFor(blockIndex: number, address: number, size: number): WriteRun {
    const last = this.runs.at(-1);
    let capacity = size;
    if (last?.blockIndex === blockIndex && !last.isClosed) {
      const needed = last.length + size;
      if (needed <= last.buffer.length) return last;
      if (needed <= GROWN_BYTES_MAX && size <= JOURNAL_BYTES_MAX) return last;
      capacity = Math.max(size, Math.min(2 * last.buffer.length, RUN_BYTES_MAX));
    }
    const run = new WriteRun(this.#context.runs, blockIndex, address, capacity);
    this.runs.push(run);
    return run;
  }

  /** Plans one write for each block. */
  plan(plan: CommitPlan, blocks: readonly BlockRef[]): void {
    assert(this.#writes.length === 0, 'A replica has one group in flight');
    const { runs } = this;
    const { writer } = this.#context;
    let index = 0;
    for (let first = runs[0]; first; first = runs[index]) {
      const { blockIndex, address } = first;
      const parts: Uint8Array[] = [];
      for (let run = runs[index]; run?.blockIndex === blockIndex; run = runs[index]) {
        run.isClosed = true;
        parts.push(run.buffer.subarray(0, run.length));
        index += 1;
      }
      const block = assertDefined(blocks[blockIndex], 'Staged bytes have a block');
      if (address === block.address) writer.begin(block, blocks[blockIndex - 1]);
      const write = writer.plan(block, parts, address);
      this.#writes.push(write);
      plan.write(write.operation);
    }
    this.#writingCount = runs.length;
  }

  /** As `CommitMember.endWrites`. @param keeps - Whether readers will want the written runs. */
  end(abort: WalrusError | null, keeps: boolean): WalrusError | null {
    let problem = abort;
    for (const { operation } of this.#writes) problem ??= operation.noSpace ?? null;
    for (const write of this.#writes) {
      this.#context.writer.end(write, problem === null);
      const { address, end } = write.block;
      if (write.operation.isDirect === true)
        this.#context.deviceReads.forget({ address, end: address + end });
    }
    if (!keeps) this.dropKept();
    for (const run of problem === null ? this.runs.splice(0, this.#writingCount) : []) {
      if (keeps) this.#context.tails.keep(this.kept, run);
      else run.release();
    }
    this.#writes = [];
    this.#writingCount = 0;
    return problem;
  }

  dropKept(): void {
    if (this.kept.length > 0) this.#context.tails.drop(this.kept);
  }

  /** Drops everything. Buffers that are in flight are left to the garbage collector. */
  discard(): void {
    this.dropKept();
    for (const run of this.runs.splice(0).slice(this.#writingCount)) run.release();
  }
}
