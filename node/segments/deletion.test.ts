/** A disk deletes only replicas with a tombstone, and confirms only what is durably deleted. */
import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { SILENT } from '../../base/system/log.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import type { Command } from '../state/commands.ts';
import { place } from '../state/testing/fixture.ts';
import { sealedLog } from '../state/testing/sealedLog.ts';
import { evictOldest } from '../state/tiering/evictions.ts';
import { Deletion, type DeletionOptions } from './deletion.ts';

/** Segment 1 has a tombstone, and 2 to 4 have none. */
function open() {
  const cluster = sealedLog({}, [{ atMs: 2000 }, { atMs: 3000 }, { atMs: 4000 }]);
  const { state } = cluster;
  const record = state.partitionOf(cluster.segment(1));
  evictOldest(state, record, 1);
  const clock = new ManualClock();
  const events: string[] = [];
  const flushes: ((error: WalrusError | null) => void)[] = [];
  const hooks = { onApplied: (): void => undefined, hasLeader: true };
  const metadata = {
    state,
    onApplied: (listener: () => void) => (hooks.onApplied = listener),
    propose(command: Command & { segmentIds: number[] }) {
      if (!hooks.hasLeader) return Promise.reject(new WalrusError('METADATA_UNAVAILABLE', 'None'));
      events.push(`confirm ${command.segmentIds.join()}`);
      return Promise.resolve(cluster.apply(command));
    },
  };
  const host = {
    delete: (id: number) => events.push(`delete ${id}`),
    flushCatalog: (done: (typeof flushes)[number]) => flushes.push(done),
  };
  const storage = { eraseSoon: (id: number) => events.push(`erase ${id}`) };
  const options = { diskId: place(1).diskId, clock, logger: SILENT, metadata, host, storage };
  const deletion = new Deletion(options as unknown as DeletionOptions);
  const flush = async (error: WalrusError | null = null): Promise<void> => {
    flushes.shift()?.(error);
    await new Promise((resolve) => setImmediate(resolve));
  };
  const dropNext = (): void => {
    evictOldest(state, record, 1);
    hooks.onApplied();
  };
  return { deletion, events, hooks, clock, flush, dropNext };
}

test('deletes nothing before the node is registered, or after it has stopped', async () => {
  const { deletion, events, hooks, flush, dropNext } = open();
  hooks.onApplied();
  expect(events).toEqual([]);
  deletion.start();
  await flush();
  deletion.stop();
  dropNext();
  expect(events).toEqual(['delete 1', 'confirm 1']);
});

test('confirms each round once the catalog is durable, and follows new tombstones', async () => {
  const { deletion, events, flush, dropNext } = open();
  deletion.start();
  dropNext();
  expect(events).toEqual(['delete 1']);
  await flush();
  await flush();
  dropNext();
  expect(events).toEqual(['delete 1', 'confirm 1', 'delete 2', 'confirm 2', 'delete 3']);
});

test('confirms nothing if the disk fails', async () => {
  const { deletion, events, flush } = open();
  deletion.start();
  await flush(new WalrusError('DISK_FULL', 'It is full'));
  expect(events).toEqual(['delete 1']);
});

test('retries a confirmation that has failed', async () => {
  const { deletion, events, hooks, clock, flush } = open();
  hooks.hasLeader = false;
  deletion.start();
  await flush();
  hooks.hasLeader = true;
  clock.advance(1000);
  await flush();
  expect(events).toEqual(['delete 1', 'delete 1', 'confirm 1']);
});
