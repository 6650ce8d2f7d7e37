import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { SILENT } from '../../base/system/log.ts';
import { ClusterEntry } from './clusterEntry.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import type { DiskIdentity } from '../storage/types.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';

const SELF = 'self:6001';
const FOREIGN = new WalrusError(
  'WRONG_CLUSTER',
  'The node at a:6001 belongs to cluster d, not to c',
);

/**
 * Members whose answers are taken one after the other; a failure is what the connection's problem
 * was.
 */
function entryWith(
  join: readonly string[],
  answers: Record<string, (WalrusError | 'OK' | 'LEADER' | 'SILENT')[]>,
) {
  const clock = new ManualClock();
  const asked: string[] = [];
  const rpc = {
    call: (address: string) => {
      asked.push(address);
      const answer = answers[address]?.shift() ?? 'OK';
      if (answer === 'SILENT') return new Promise(() => undefined);
      if (!(answer instanceof WalrusError)) {
        return Promise.resolve({ clusterId: 'c', leaderAddress: answer === 'OK' ? '' : address });
      }
      const message = `The outcome is unknown: ${answer.message}`;
      return Promise.reject(new WalrusError('TIMED_OUT', message, { cause: answer }));
    },
  } as unknown as PeerRpc; // an entry only calls, and what is called answers as the api says
  const addresses = { peer: SELF, client: '', http: '' };
  const options = { clock, logger: SILENT, rpc, addresses, join, zone: '', version: '1' };
  const timing = { sessionTimeoutMs: 1000 };
  return { clock, asked, entry: new ClusterEntry({ ...options, timing, replaceDisk: false }) };
}

/** Lets time pass until it is decided. */
async function outcomeOf(clock: ManualClock, waiting: Promise<void>): Promise<string> {
  let outcome = '';
  waiting.then(
    () => (outcome = 'found'),
    (error: unknown) => (outcome = error instanceof WalrusError ? error.code : 'a bug'),
  );
  for (let i = 0; outcome === '' && i < 100; i += 1) {
    for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
    clock.advance(1000);
  }
  return outcome;
}

test('awaitCluster() gives up at once when all others are of another cluster', async () => {
  const { clock, asked, entry } = entryWith([SELF, 'a:6001', 'b:6001'], {
    'a:6001': [FOREIGN],
    'b:6001': [FOREIGN],
  });
  expect(
    await outcomeOf(
      clock,
      entry.awaitCluster(() => false),
    ),
  ).toBe('WRONG_CLUSTER');
  expect(asked).toEqual(['a:6001', 'b:6001']);
});

test('awaitCluster() continues while another member may still come up', async () => {
  const down = new WalrusError('CONNECTION_FAILED', 'nobody listens on b:6001');
  const { clock, asked, entry } = entryWith(['a:6001', 'b:6001'], {
    'a:6001': [FOREIGN, FOREIGN],
    'b:6001': [down],
  });
  expect(
    await outcomeOf(
      clock,
      entry.awaitCluster(() => false),
    ),
  ).toBe('found');
  expect(asked).toEqual(['a:6001', 'b:6001', 'a:6001', 'b:6001']);
});

test('isClusterThere() returns false instead of failing for a node of another cluster', async () => {
  const { entry } = entryWith(['a:6001'], { 'a:6001': [FOREIGN] });
  expect(await entry.isClusterThere()).toBe(false);
});

const LEADERLESS = {
  metadata: {
    leaderAddress: null,
    state: { nodes: new Map(), disks: new Map() },
  } as unknown as MetadataService, // it is asked nothing else
  identity: { nodeId: 1, diskId: 'd', bootEpoch: 1, bootNonce: '' } as DiskIdentity,
  admission: { isAdmitted: true, over: Promise.resolve() },
};

test('a node registers with the leader, though other members are silent or have just joined, too', async () => {
  const { asked, entry } = entryWith(['s', 'a', 'b'], { s: ['SILENT'], b: ['LEADER'] });
  void entry.register(LEADERLESS);
  await new Promise(setImmediate);
  expect(asked).toEqual(['s', 'a', 'b', 'b']);
});

test('a node without a leader confirms its boot only with a leader that answers it', async () => {
  const { asked, entry } = entryWith(['b'], { b: ['LEADER', 'OK', 'LEADER', 'LEADER'] });
  await expect(entry.confirm(LEADERLESS)).rejects.toMatchObject({ code: 'METADATA_UNAVAILABLE' });
  expect(asked).toHaveLength(2);
  await entry.confirm(LEADERLESS);
  expect(asked).toHaveLength(5);
});

test.each([
  [{}, []],
  [{ version: '0' }, ['leader:6001']],
  [{ clientAddress: 'old:9092' }, ['leader:6001']],
])('a boot that an earlier process has registered with %j asks %j', async (earlier, expected) => {
  const { clock, asked, entry } = entryWith([], {});
  const identity = { nodeId: 1, diskId: 'd', bootEpoch: 2, bootNonce: 'n' } as DiskIdentity;
  const own = { diskId: 'd', peerAddress: SELF, clientAddress: '', httpAddress: '', version: '1' };
  const state = {
    nodes: { get: () => (asked.length > 0 ? own : { ...own, ...earlier }) },
    disks: new Map([['d', { ...identity, state: 'REGISTERED' }]]),
    hosts: new Map(),
  };
  const metadata = { state, leaderAddress: 'leader:6001' } as unknown as MetadataService;
  const admission = { isAdmitted: true, over: Promise.resolve() };
  expect(await outcomeOf(clock, entry.register({ identity, metadata, admission }))).toBe('found');
  expect(asked).toEqual(expected);
});
