/** D3 for the Raft log: a file that loses its end never passes for a shorter log. */
import { expect, test } from '@jest/globals';
import { SeededRandom } from '../../base/system/random.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { KIB, term } from '../../base/units.ts';
import { RaftLog } from '../raft/log/raftLog.ts';
import { damageFile, FILE_DAMAGES } from './fileDamage.ts';
import { CRASH_ONLY, SimDisk } from './simDisk.ts';

const OPTIONS = { directory: 'raft', segmentBytes: 8 * KIB };

function appendSynced(log: RaftLog, count: number): void {
  const payload = new Uint8Array(500).fill(1);
  for (let at = 0; at < count; at += 1) {
    log.append(log.lastIndex, [{ term: term(1), type: 'Command', payload, configuration: null }]);
    log.sync();
  }
}

test.each(FILE_DAMAGES)('a last segment that is %s is rejected', (damage) => {
  for (const seed of testSeeds(5)) {
    const random = new SeededRandom(seed);
    const disk = new SimDisk({ random, clock: new ManualClock() });
    const log = new RaftLog({ disk, ...OPTIONS });
    appendSynced(log, 18);
    const image = disk.snapshotState();
    appendSynced(log, 3);
    disk.kill();
    damageFile(disk, { path: 'raft/log-0000000000000002', damage, random, image });
    expect(() => new RaftLog({ disk, ...OPTIONS })).toThrow('raft/log-0000000000000002 is damaged');
  }
});

test.each(FILE_DAMAGES)('a proof that is %s loses nothing', (damage) => {
  const random = new SeededRandom(1);
  const disk = new SimDisk({ random, clock: new ManualClock() });
  const image = disk.snapshotState();
  appendSynced(new RaftLog({ disk, ...OPTIONS }), 20);
  disk.kill();
  damageFile(disk, { path: 'raft/synced', damage, random, image });
  expect(new RaftLog({ disk, ...OPTIONS }).lastIndex).toBe(20);
});

test('a restart keeps its spare file, so the log continues on a full disk', () => {
  const disk = new SimDisk({ random: new SeededRandom(1), clock: new ManualClock() });
  const log = new RaftLog({ disk, ...OPTIONS });
  appendSynced(log, 10);
  log.prepareSpare();
  disk.kill();
  const again = new RaftLog({ disk, ...OPTIONS });
  disk.faults = { ...CRASH_ONLY, capacityBytes: disk.usedBytes() };
  again.prepareSpare();
  expect(again.isOutOfSpace).toBe(false);
  appendSynced(again, 10);
  expect(again.lastIndex).toBe(20);
});
