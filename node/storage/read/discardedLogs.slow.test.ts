/** Every kind of read, with its replica deleted or rebuilt during each of its reads in a thread. */
import { describe, expect, jest, test } from '@jest/globals';
import { BufferPool } from '../../../base/binary/bufferPool.ts';
import { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { KIB, MIB, offset, segmentId } from '../../../base/units.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import { NO_FAULTS } from '../../sim/simDisk.ts';
import { makeBatch } from '../testing/batches.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';
import type { ReadResult, Replica, ReplicaTail } from '../types.ts';

// A seek that fails in the background leaves its reader waiting.
jest.setTimeout(30_000);

const ID = segmentId(1);
/** They fill several blocks, of which the later ones are large enough for an index. */
const COUNT = 40;
const END = offset(COUNT);
const MIDDLE = offset(COUNT / 2);

/** Batch N has offset N and time N. */
function batchesOf(text: string): Uint8Array[] {
  return Array.from({ length: COUNT }, (_, at) =>
    makeBatch(at, { text, bytes: 60 * KIB, timestampMs: at }),
  );
}
const OWN = batchesOf('own');
const FOREIGN = batchesOf('foreign');

/** A replica after a restart, on a disk that has cached nothing. */
class ColdReplica {
  readonly world = new StorageWorld(1, NO_FAULTS);
  readonly replica: Replica;
  readonly sealed: ReplicaTail;
  /** Runs before each read in the thread pool gets its bytes. */
  beforeRead: (index: number) => void = () => undefined;
  readCount = 0;

  constructor() {
    const { disk } = this.world;
    this.write(ID, OWN);
    this.sealed = this.world.replica(ID).soundTail();
    const open = disk.open.bind(disk);
    disk.open = (path) => {
      const file = open(path);
      file.readAsync = async (into, position) => {
        await Promise.resolve();
        this.readCount += 1;
        this.beforeRead(this.readCount - 1);
        return file.read(into, position);
      };
      return file;
    };
    Object.assign(disk, { isCached: false });
    this.world.crash();
    this.replica = this.world.replica(ID);
  }

  write(id: number, batches: readonly Uint8Array[]): void {
    const replica = this.world.create(id);
    for (const batch of batches) replica.append(batch, LEADER);
    this.world.clock.run();
  }

  /** Deletes the replica, and fills its blocks with other records at the same offsets. */
  delete(): void {
    this.world.engine.deleteReplica(ID);
    this.world.clock.run();
    this.write(2, FOREIGN);
  }

  /** The same, but the replica continues in new blocks. */
  rebuild(): void {
    this.replica.condemn('a test says so');
    const rebuild = this.world.engine.beginRebuild(ID);
    for (const batch of OWN) rebuild.append(batch);
    rebuild.finish(this.sealed, (error) => expect(error).toBeNull());
    this.world.clock.run();
    this.write(2, FOREIGN);
  }

  /** Packs the log, so that a read continues in one that the replica no longer has. */
  pack(): this {
    for (const replica of this.world.engine.replicas()) replica.pack();
    return this;
  }

  /** @returns the result, or the code of its error. */
  async run(read: (replica: Replica) => unknown): Promise<unknown> {
    try {
      return await this.replica.deviceReads.run(() => read(this.replica));
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      return error.code;
    }
  }
}

/** How much a read returns may vary, but not what. */
function hasOwnBatches({ bytes }: ReadResult, from: number): boolean {
  const batches = [...splitBatches(bytes)];
  const isOwn = (batch: Uint8Array, at: number) => Buffer.compare(batch, OWN[from + at]!) === 0;
  return batches.length > 0 && batches.every(isOwn);
}

function responseBuffers(): ResponseBuffers {
  return new ResponseBuffers(new BufferPool({ maxFreeBytes: MIB }));
}

const READS: Record<string, (replica: Replica) => unknown> = {
  'a read from the middle': (replica) => hasOwnBatches(replica.read(MIDDLE, END, MIB), MIDDLE),
  'a read for a response': (replica) =>
    hasOwnBatches(replica.read(offset(0), END, MIB, responseBuffers()), 0),
  'a scrub': (replica) => hasOwnBatches(replica.scrub(MIDDLE, MIB), MIDDLE),
  'a lookup by time': (replica) => replica.findByTime(MIDDLE),
  'a lookup of a digest': (replica) => replica.digestAt(MIDDLE),
  'a lookup of a size': (replica) => replica.sizeAt(MIDDLE),
};

const CHANGES = [
  { name: 'deleted', isGone: true, change: (cold: ColdReplica) => cold.delete() },
  { name: 'packed and deleted', isGone: true, change: (cold: ColdReplica) => cold.pack().delete() },
  { name: 'rebuilt', isGone: false, change: (cold: ColdReplica) => cold.rebuild() },
];

describe.each(Object.entries(READS))('%s', (_, read) => {
  test.each(CHANGES)('notices that its replica was $name', async ({ isGone, change }) => {
    const undisturbed = new ColdReplica();
    let readCount = 0;
    const right = await undisturbed.run((replica) => {
      ({ readCount } = undisturbed); // without what the last attempt reads ahead
      return read(replica);
    });
    expect([false, null]).not.toContain(right);
    expect(readCount).toBeGreaterThan(1);

    for (let changeAt = 0; changeAt < readCount; changeAt += 1) {
      const cold = new ColdReplica();
      cold.beforeRead = (index) => {
        if (index === changeAt) change(cold);
      };
      const result = await cold.run(read);
      expect({ changeAt, result, damaged: cold.world.engine.damaged() }).toEqual({
        changeAt,
        result: isGone ? 'SEGMENT_NOT_FOUND' : right,
        damaged: [],
      });
    }
  });
});
