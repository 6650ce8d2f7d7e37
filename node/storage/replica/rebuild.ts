/**
 * A new copy of a damaged replica, in its own blocks beside the damaged ones (D1, S2). Only this
 * process knows about these blocks until the copy is complete, durable and has the sealed digest.
 * Then one record in the catalog replaces the old blocks with them, and the old ones are free only
 * once that record is durable. So a crash leaves either the damaged copy or the complete one. After
 * a start, blocks that are not in the catalog are free, and no two blocks ever have the same epoch.
 */
import { assert } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import { offset, type Offset } from '../../../base/units.ts';
import { baseOffsetOf } from '../../../protocol/recordBatch.ts';
import type { CatalogRecord } from '../catalog/catalogRecord.ts';
import { formatDigest } from '../blocks/digest.ts';
import { frameBytes } from '../blocks/frame.ts';
import { batchProblem } from './damage.ts';
import type { StoredReplica } from './replica.ts';
import { ReplicaLog } from './replicaLog.ts';
import type { CatalogLog, StorageContext } from '../storageContext.ts';
import type { Rebuild, ReplicaTail } from '../types.ts';

/** Records nothing until the copy is in place. */
class LateCatalog implements CatalogLog {
  target: CatalogLog | null = null;

  append(record: CatalogRecord): void {
    this.target?.append(record);
  }
}

export class ReplicaRebuild implements Rebuild {
  readonly #context: StorageContext;
  readonly #replica: StoredReplica;
  readonly #catalog = new LateCatalog();
  readonly #log: ReplicaLog;
  readonly #onPlaced: () => void;
  #isOver = false;

  constructor(context: StorageContext, replica: StoredReplica, onPlaced: () => void) {
    this.#context = context;
    this.#onPlaced = onPlaced;
    this.#replica = replica;
    const record = { ...replica.log.record, blocks: [] };
    // Until it is in place, the checkpoint keeps the proof of the damaged copy.
    const onWritten: StorageContext['onWritten'] = (summary, isSynced) => {
      if (this.#catalog.target) context.onWritten(summary, isSynced);
    };
    this.#log = new ReplicaLog({ ...context, catalog: this.#catalog, onWritten }, record);
  }

  get tail(): Offset {
    return offset(this.#log.tail);
  }

  append(batch: Uint8Array): Offset {
    this.#checkActive();
    const { segmentId } = this.#replica;
    const problem = batchProblem(batch);
    if (problem !== null) {
      throw new WalrusError(
        'CORRUPT_BATCH',
        `Cannot copy segment ${segmentId}: a batch ${problem}`,
      );
    }
    const base = baseOffsetOf(batch);
    if (base !== this.#log.tail) {
      const message = `Cannot copy offset ${base} of segment ${segmentId}: ${this.#log.tail} is next`;
      throw new WalrusError('OUT_OF_ORDER_APPEND', message, { details: { tail: this.#log.tail } });
    }
    this.#context.commit.assertWritable(frameBytes(batch.length));
    this.#log.push(batch);
    return this.tail;
  }

  finish(sealed: ReplicaTail, done: (error: WalrusError | null) => void): void {
    this.#checkActive();
    const digest = formatDigest(this.#log.digest);
    if (this.#log.tail !== sealed.tail || digest !== sealed.digest) {
      const found = `the new replica has digest ${digest} at ${this.#log.tail}`;
      throw new WalrusError(
        'CORRUPT_SEGMENT',
        `Cannot repair segment ${this.#replica.segmentId}: ${found}, but it was sealed with ${sealed.digest} at ${sealed.tail}`,
      );
    }
    this.#context.commit.whenDurable((error) => {
      if (error === null && !this.#isOver) this.#putInPlace(done);
      else done(error ?? this.#overError());
    }, this.#log);
  }

  /** The copy is complete and durable. From now on, it is the replica's data. */
  #putInPlace(done: (error: WalrusError | null) => void): void {
    const { catalog, commit, allocator } = this.#context;
    this.#isOver = true;
    const { record } = this.#log;
    const { segmentId, fenceEpoch } = this.#replica.log.record;
    record.fenceEpoch = fenceEpoch;
    const old = this.#replica.adopt(this.#log);
    this.#onPlaced();
    const oldBlocks = old.discard();
    this.#catalog.target = catalog;
    catalog.append({ kind: 'REPLACE', segmentId, blocks: record.blocks });
    commit.enlist(this.#log, 0); // for its summary
    commit.afterCommit(() => {
      for (const { address, blockClass } of oldBlocks) allocator.free(address, blockClass);
    });
    commit.whenDurable(done, this.#log);
  }

  abandon(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const { commit, allocator } = this.#context;
    const blocks = this.#log.discard();
    if (commit.health.state === 'READ_ONLY') return;
    // A group in flight may still write to them.
    commit.afterCommit(() => {
      for (const { address, blockClass } of blocks) allocator.free(address, blockClass);
    });
  }

  #checkActive(): void {
    if (this.#isOver) throw this.#overError();
    assert(this.#replica.damage !== null, 'Only a damaged replica is copied anew');
  }

  #overError(): WalrusError {
    const { segmentId } = this.#replica;
    return new WalrusError('SEGMENT_NOT_FOUND', `The repair of segment ${segmentId} was stopped`);
  }
}
