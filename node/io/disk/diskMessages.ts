/**
 * What the event loop and a disk thread tell each other. The bytes to write are in shared memory.
 */
import type { ErrorCode, WalrusError } from '../../../base/errors.ts';
import type { DiskOperation, WriteOperation } from '../../../base/system/diskQueue.ts';

export interface DiskWorkerData {
  readonly root: string;
  readonly window: SharedArrayBuffer;
  /** The node's shared region, if it has one. */
  readonly region: SharedArrayBuffer | null;
  /** A Float64Array with a row for each operation of a round. */
  readonly table: SharedArrayBuffer;
  /** An Int32Array of one cell, which the event loop sets to 1 to start a round. */
  readonly signal: SharedArrayBuffer;
}

/** The columns of the table, which costs far less than cloning an object for each write. */
export const ROW = {
  PATH: 0,
  POSITION: 1,
  START: 2,
  LENGTH: 3,
  FLAGS: 4,
  ELAPSED_MS: 5,
  SIZE: 6,
} as const;
/** In place of a path: the next one of the round's other operations. */
export const NO_WRITE = -1;
export const IS_DIRECT = 1;
export const MAY_LACK_SPACE = 2;
export const LACKED_SPACE = 4;
/**
 * The window does not have the write's bytes, but a list of its parts: a Float64Array of offsets
 * and lengths. A negative length means that the part is in the window instead of the region.
 */
export const IS_LIST = 8;

export type OtherOperation = Exclude<DiskOperation, WriteOperation>;

/**
 * As much of a commit as fits into the window and the table. Null ends the thread. A round that
 * differs from the last one only in shared memory needs no message.
 */
export type Round = [
  rowCount: number,
  paths: string[],
  others: OtherOperation[],
  syncPaths: readonly string[],
];

/** Whether the thread can use `last` in place of `round`. */
export function isSameRound(round: Round, last: Round): boolean {
  return (
    round[0] === last[0] &&
    isSameList(round[1], last[1], Object.is) &&
    isSameList(
      round[2],
      last[2],
      (a, b) => a.kind === 'sync' && b.kind === 'sync' && a.path === b.path,
    ) &&
    isSameList(round[3], last[3], Object.is)
  );
}

function isSameList<Item>(
  a: readonly Item[],
  b: readonly Item[],
  isSame: (a: Item, b: Item) => boolean,
): boolean {
  return a.length === b.length && a.every((item, at) => isSame(item, b[at] as Item));
}

export interface ClonedError {
  readonly code: ErrorCode;
  readonly message: string;
  readonly details: WalrusError['details'];
}

export interface RoundReport {
  readonly doneCount: number;
  readonly syncMs: number;
  readonly error: ClonedError | null;
  readonly noSpace: ClonedError | null;
  /** The other operations with their results, and a descriptor for each `open`. */
  readonly others: readonly (OtherOperation | number)[];
}

/** Only the time of the syncs, if all went well and nothing has a result. */
export type RoundReply = RoundReport | number;
