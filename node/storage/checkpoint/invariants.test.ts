/** What decides how much a start may skip: misuse fails an assertion, and a bad file never does. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { AssertionError } from '../../../base/assert.ts';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { atOnce } from '../../../base/scheduling/sliced.ts';
import { PAGE_BYTES } from '../../../base/system/disk.ts';
import { offset } from '../../../base/units.ts';
import type { CatalogState } from '../catalog/catalog.ts';
import { Checkpoint } from './checkpoint.ts';
import { ReplayPoints, decodeReplayPoints, encodeReplayPoint } from './replayPoints.ts';
import type { ReplicaRecord } from '../catalog/replicaRecord.ts';
import { SUMMARY_BYTES, writeSummary, type ReplicaSummary } from './replicaSummary.ts';
import { SummaryTable } from './summaryTable.ts';
import { readSuperblocks } from '../identity/superblock.ts';
import { StorageWorld } from '../testing/storageWorld.ts';

const SEED = 7;
const SUMMARY: ReplicaSummary = {
  state: 'open',
  segmentId: 1,
  blockCount: 1,
  boot: 1,
  count: 1,
  end: 200,
  lastFramePosition: 100,
  digestHigh: 0,
  digestLow: 0,
  tail: 5,
  sizeBytes: 100,
  maxTimestamp: 0,
};
const GROWN = { ...SUMMARY, tail: 6 };
const CATALOG: CatalogState = new Map([
  [1, { blocks: [{ boot: 1, count: 1 }] } as unknown as ReplicaRecord],
]);

function expectBug(action: () => unknown, message: string): void {
  expect(action).toThrow(AssertionError);
  expect(action).toThrow(message);
}

describe('a checkpoint', () => {
  function read() {
    const { disk, clock } = new StorageWorld(1);
    const { newest } = readSuperblocks(disk)!;
    const checkpoint = new Checkpoint({ disk }, newest);
    const host = { clock, addTask: () => undefined, onFailure: () => undefined };
    return { checkpoint, host, writes: newest.writes };
  }

  function begun(): Checkpoint {
    const { checkpoint, host } = read();
    atOnce(checkpoint.load(new Map()));
    checkpoint.begin(host);
    checkpoint.note(SUMMARY, true);
    return checkpoint;
  }

  test('takes the steps of a start and a stop only in their order', () => {
    const { checkpoint, host } = read();
    expectBug(() => checkpoint.note(SUMMARY, true), 'loaded before they change');
    expectBug(() => checkpoint.begin(host), 'after its summaries are loaded');
    atOnce(checkpoint.load(new Map()));
    expectBug(() => checkpoint.verifyCatalog(new Uint8Array(0)), 'verified before');
    expectBug(() => checkpoint.close(true), 'after it has begun');
    checkpoint.begin(host);
    expectBug(() => checkpoint.close(true), 'stopped before');
    checkpoint.stop();
    checkpoint.close(true);
    expectBug(() => checkpoint.note(SUMMARY, true), 'after a clean stop');
  });

  test('lets the write count of the superblocks only rise', () => {
    const { checkpoint, writes } = read();
    expectBug(() => checkpoint.aroundSuperblock(writes, []), 'raises their write count');
    const first = checkpoint.aroundSuperblock(writes + 1, []);
    const second = checkpoint.aroundSuperblock(writes + 2, []);
    expectBug(() => checkpoint.aroundSuperblock(writes + 1, []), 'has a higher count');
    second.onDone?.();
    expectBug(() => first.onDone?.(), 'end in their order');
  });

  test('lets a sealed replica grow only after it is reopened or rebuilt', () => {
    const checkpoint = begun();
    checkpoint.setState(1, 'sealed');
    for (const isSynced of [true, false])
      expectBug(() => checkpoint.note(GROWN, isSynced), 'reopened before it grows');
    checkpoint.reopen(1);
    checkpoint.note(GROWN, true);
    checkpoint.setState(1, 'sealed');
    const rebuilt = { ...GROWN, count: 2, tail: 7 };
    checkpoint.note(rebuilt, true);
    expect(checkpoint.summary(1)).toEqual(rebuilt);
  });

  test('lets a start find more than a sealed summary says', () => {
    const { checkpoint } = read();
    atOnce(checkpoint.load(new Map()));
    checkpoint.note({ ...SUMMARY, state: 'sealed' }, true);
    checkpoint.note(GROWN, true);
    expect(checkpoint.summary(1)).toEqual(GROWN);
  });

  test('seals no summary that lacks written records', () => {
    const checkpoint = begun();
    checkpoint.note(GROWN, false);
    expectBug(() => checkpoint.setState(1, 'sealed'), 'has all records');
    checkpoint.noteSynced(GROWN);
    checkpoint.setState(1, 'sealed');
    expect(checkpoint.summary(1)).toEqual({ ...GROWN, state: 'sealed' });
  });
});

describe('a table of summaries', () => {
  function slotOf(summary: ReplicaSummary): Uint8Array {
    const slot = new Uint8Array(SUMMARY_BYTES);
    writeSummary(slot, summary, SEED);
    return slot;
  }

  function loaded(stored: Uint8Array): SummaryTable {
    const table = new SummaryTable(SEED);
    atOnce(table.load(stored, CATALOG));
    return table;
  }

  test.each([{ tail: -1 }, { tail: NaN }, { sizeBytes: 0.5 }, { lastFramePosition: 201 }])(
    'refuses to store %j, and ignores it in the file even with a valid checksum',
    (fields) => {
      const invalid = { ...SUMMARY, ...fields };
      expectBug(() => new SummaryTable(SEED).set(invalid), 'valid before it is stored');
      expect(loaded(slotOf(invalid)).get(1)).toBeNull();
    },
  );

  test('is loaded only once, and takes back only whole pages', () => {
    const table = loaded(slotOf(SUMMARY));
    expectBug(() => atOnce(table.load(new Uint8Array(0), CATALOG)), 'an empty table');
    expectBug(() => table.putBack({ position: 1, bytes: new Uint8Array(1) }), 'begins at a page');
  });

  test('works after any file: cut, with garbage, or with several slots for a replica', async () => {
    const part = fc.oneof(
      fc.nat(9).map((tail) => slotOf({ ...SUMMARY, tail })),
      fc.uint8Array({ minLength: SUMMARY_BYTES, maxLength: SUMMARY_BYTES }),
      fc.uint8Array({ maxLength: PAGE_BYTES }),
    );
    const changes = fc.array(fc.tuple(fc.nat(200), fc.boolean()), { size: 'large' });
    await fc.assert(
      fc.property(fc.array(part), changes, (parts, steps) => {
        const table = loaded(concatBytes(parts));
        const model = new Map([[1, table.get(1)]]);
        for (const [segmentId, isKept] of steps) {
          const summary = { ...SUMMARY, segmentId };
          if (isKept) table.set(summary);
          else table.delete(segmentId);
          model.set(segmentId, isKept ? summary : null);
        }
        expect([...model.keys()].map((id) => table.get(id))).toEqual([...model.values()]);
        for (const { bytes } of table.takeChanges()) expect(bytes.length % PAGE_BYTES).toBe(0);
      }),
    );
  });
});

describe('replay points', () => {
  const OWNER = { segmentId: 1, token: 'a'.repeat(32) } as ReplicaRecord;
  const POINT = {
    offset: offset(5),
    digest: 'b'.repeat(16),
    sizeBytes: 100,
    snapshot: new Uint8Array(20),
  };
  const create = (): ReplayPoints => new ReplayPoints({ addTask: () => undefined, problem: null });

  test('have fields of the stored lengths', () => {
    expectBug(() => create().save({ ...OWNER, token: 'aa' }, POINT), 'A token has 16 bytes');
    expectBug(() => create().save(OWNER, { ...POINT, digest: '' }), 'A digest has 8 bytes');
  });

  test('from the file never replace newer ones', () => {
    const points = create();
    points.save(OWNER, POINT);
    expectBug(() => points.recover(new StorageWorld(1).disk, new Map()), 'read before newer ones');
  });

  test('can be saved and removed in any order', () => {
    const points = create();
    for (const segmentId of [1, 2, 1, 3]) points.save({ ...OWNER, segmentId }, POINT);
    for (const segmentId of [1, 1, 2, 4, 3]) points.remove(segmentId);
    points.save(OWNER, POINT);
    expect([points.get(1), points.get(2)]).toEqual([POINT, null]);
  });

  test('end before a record in which any byte is changed or missing', () => {
    const record = encodeReplayPoint(OWNER, POINT);
    for (let at = 0; at < record.length; at += 1) {
      const changed = record.with(at, (record[at] ?? 0) ^ 0xff);
      for (const bad of [changed, record.subarray(0, at)])
        expect(decodeReplayPoints(concatBytes([record, bad]))).toMatchObject([{ point: POINT }]);
    }
  });
});
