/** The thread of a `DiskThread`: it writes, syncs and renames, and decides nothing. */
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import type { WalrusError } from '../../../base/errors.ts';
import type { DiskOperation } from '../../../base/system/diskQueue.ts';
import { OperationRunner } from '../../../base/system/operationRunner.ts';
import { IS_DIRECT, IS_LIST, LACKED_SPACE, MAY_LACK_SPACE, NO_WRITE, ROW } from './diskMessages.ts';
import type {
  ClonedError,
  DiskWorkerData,
  OtherOperation,
  Round,
  RoundReply,
} from './diskMessages.ts';
import { installSharedCopy } from '../threads/sharedCopy.ts';
import { ParallelSyncs } from './parallelSyncs.ts';
import { RealDisk, RealFile } from './realDisk.ts';

const WITH_RESULTS: readonly OtherOperation['kind'][] = ['read', 'open', 'measure'];

installSharedCopy();
const port = assertDefined(parentPort, 'The disk worker runs in a thread');
const data = workerData as DiskWorkerData;
const table = new Float64Array(data.table);
const signal = new Int32Array(data.signal);
const clock = { monotonicMs: () => performance.now() };
const runner = new OperationRunner(new RealDisk(data.root, { isPrepared: true }), clock);
const syncs = new ParallelSyncs((path) => runner.fileToSync(path), clock);

function cell(row: number, column: number): number {
  return table[row * ROW.SIZE + column] ?? 0;
}

function partsOf(row: number): Uint8Array[] {
  const start = cell(row, ROW.START);
  const count = cell(row, ROW.LENGTH);
  if ((cell(row, ROW.FLAGS) & IS_LIST) === 0) return [new Uint8Array(data.window, start, count)];
  const region = assertDefined(data.region, 'Only a region has lent parts');
  const list = new Float64Array(data.window, start, 2 * count);
  return Array.from({ length: count }, (_, index) => {
    const length = list[2 * index + 1] ?? 0;
    return new Uint8Array(length < 0 ? data.window : region, list[2 * index], Math.abs(length));
  });
}

function operationsOf([rowCount, paths, others]: Round): DiskOperation[] {
  const operations: DiskOperation[] = [];
  for (let row = 0, other = 0; row < rowCount; row += 1) {
    if (cell(row, ROW.PATH) === NO_WRITE) {
      operations.push(assertDefined(others[other], 'A row without a write has an operation'));
      other += 1;
      continue;
    }
    operations.push({
      kind: 'write',
      path: assertDefined(paths[cell(row, ROW.PATH)], 'A write has a path'),
      position: cell(row, ROW.POSITION),
      parts: partsOf(row),
      isDirect: (cell(row, ROW.FLAGS) & IS_DIRECT) !== 0,
      mayLackSpace: (cell(row, ROW.FLAGS) & MAY_LACK_SPACE) !== 0,
    });
  }
  return operations;
}

/** Puts the results of the writes into the table. Returns the error of one that found no space. */
function noteWrites(operations: readonly DiskOperation[]): WalrusError | null {
  let noSpace: WalrusError | null = null;
  for (const [row, write] of operations.entries()) {
    if (write.kind !== 'write') continue;
    noSpace = write.noSpace ?? noSpace;
    table[row * ROW.SIZE + ROW.FLAGS] =
      (write.isDirect === true ? IS_DIRECT : 0) | (write.noSpace ? LACKED_SPACE : 0);
    table[row * ROW.SIZE + ROW.ELAPSED_MS] = write.elapsedMs ?? 0;
  }
  return noSpace;
}

function cloned(error: WalrusError | null): ClonedError | null {
  return error && { code: error.code, message: error.message, details: error.details };
}

async function run(round: Round): Promise<RoundReply> {
  const [, , others, syncPaths] = round;
  const operations = operationsOf(round);
  const written = runner.runAll(operations);
  const noSpace = noteWrites(operations);
  const startMs = performance.now();
  const error = written.error ?? (await syncs.syncAll(syncPaths));
  const syncMs = performance.now() - startMs;
  if (!error && !noSpace && !others.some(({ kind }) => WITH_RESULTS.includes(kind))) return syncMs;
  return {
    doneCount: written.doneCount,
    syncMs,
    error: cloned(error),
    noSpace: cloned(noSpace),
    others: others.map((other) =>
      other.kind === 'open' && other.file instanceof RealFile ? other.file.descriptor : other,
    ),
  };
}

/** Blocks until the next round, which costs much less than a turn of an event loop. */
function awaitRound(last: Round | null): Round | null {
  while (Atomics.exchange(signal, 0, 0) === 0) Atomics.wait(signal, 0, 0);
  const received = receiveMessageOnPort(port);
  return received === undefined ? last : (received.message as Round | null);
}

port.ref(); // nothing else keeps the thread alive while it waits for a SyncThread
for (let round = awaitRound(null); round !== null; round = awaitRound(round))
  port.postMessage(await run(round));
runner.close();
port.close();
