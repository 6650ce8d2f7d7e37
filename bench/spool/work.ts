/** The work of the `spool` items, for any log in this process. `rocksDb.cc` does the same. */
import assert from 'node:assert/strict';
import { MIB } from '../../base/units.ts';
import { GROUP_BYTES, valuesOf } from '../items/embedded.ts';
import type { Sample } from '../types.ts';

export const TOPIC_COUNT = 10;
export const COMMIT_RECORDS = 1000;
/** This much is written and deleted before the clock starts, and no leg writes more. */
export const SPACE_BYTES = 256 * MIB;
const VALUES = valuesOf(500, 1024);
export const MEAN_BYTES = VALUES.reduce((sum, { length }) => sum + length, 0) / VALUES.length;
const SPACE_RECORDS = Math.floor(SPACE_BYTES / MEAN_BYTES);
const GROUP_RECORDS = Math.floor(GROUP_BYTES / MEAN_BYTES);

export interface Spool {
  /** The appends of one turn of the event loop share a commit. */
  append(topic: number, value: Uint8Array): Promise<void>;
  /** The next records of the topic's cursor, at most COMMIT_RECORDS. */
  read(topic: number): readonly { readonly value: Uint8Array | null }[];
  commit(topic: number): Promise<void>;
  /** Deletes all records, before the first read. */
  clear(): Promise<void>;
  close(): Promise<void>;
}

function valueAt(index: number): Uint8Array {
  return VALUES[index % VALUES.length] as Uint8Array;
}

/** Each writer awaits one group after the other. @returns how many records they have appended. */
async function write(
  spool: Spool,
  writers: number,
  groupRecords: number,
  endMs = Infinity,
): Promise<number> {
  let count = 0;
  const writer = async (): Promise<void> => {
    while (count < SPACE_RECORDS && performance.now() < endMs) {
      let last: Promise<void> | undefined;
      for (const end = count + groupRecords; count < end; count += 1)
        last = spool.append(count % TOPIC_COUNT, valueAt(count));
      await last;
    }
  };
  await Promise.all(Array.from({ length: writers }, writer));
  return count;
}

async function readAll(spool: Spool, count: number): Promise<void> {
  for (let topic = 0; topic < TOPIC_COUNT; topic += 1) {
    for (let index = topic; index < count;) {
      const records = spool.read(topic);
      assert.ok(records.length > 0, 'A record is missing');
      for (const { value } of records) {
        const wanted = valueAt(index);
        assert.ok(value?.length === wanted.length && value[0] === wanted[0], 'A record differs');
        index += TOPIC_COUNT;
      }
      await spool.commit(topic);
    }
  }
}

/** A number stands for that many writers, which await each record. */
export type Work = 'unsynced' | 'cursor' | number;

export async function measureWork(spool: Spool, work: Work, seconds: number): Promise<Sample> {
  await write(spool, 1, GROUP_RECORDS);
  await spool.clear();
  const startMs = performance.now();
  const count = await (typeof work === 'number'
    ? write(spool, work, 1, startMs + 1000 * seconds)
    : write(spool, 1, GROUP_RECORDS));
  const writtenMs = performance.now();
  await readAll(spool, count);
  const ms = work === 'cursor' ? performance.now() - writtenMs : writtenMs - startMs;
  return { rate: (1000 * count) / ms };
}
