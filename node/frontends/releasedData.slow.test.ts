/**
 * A bucket and a disk that each release wrote, and the records that it read from them. Nothing
 * rewrites these files. topic-1 has pages and deleted records, topic-2 committed and aborted
 * transactions, topic-3 is compacted, and the objects of a deleted topic have tombstones. The node
 * lost power while the `journaled` records were only on its disk, with 0.4.0 in the journal.
 * 0.5.0 adds cuts with tails, the restored topic-4, the mirror `copy` and a queue's failed record.
 * In 0.6.0, topic-2 is compacted, topic-3 was deleted and restored with its queue, and `standby`
 * has failed over with a chosen gap. It has a host ACL, a quota by client id and no transactions.
 * Later ones have the same first two topics and access settings, a deleted topic-3, and a journal.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { unpackArchive } from '../../base/testing/archive.ts';
import { OPEN_ACCESS } from '../config/accessMode.ts';
import { SIM_TIMING } from '../sim/simCluster.ts';
import type { SimClusterOptions } from '../sim/simCluster.ts';
import type { SimDisk } from '../sim/simDisk.ts';
import { committedOffsetOf } from '../state/queries.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';

const TEST_MS_MAX = 60_000;
/** Several backups are made and expire before the upgrade is final. */
const TIMING = { ...SIM_TIMING, upgradeHoldMs: 30_000 };
const RELEASES = ['0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0'];

type Records = Record<string, string[]>;

interface Released {
  readonly wallMs: number;
  readonly backedUp: Records;
  readonly journaled: Records;
}

const golden = (name: string): Buffer => readFileSync(`node/frontends/testdata/${name}`);

function recordsOf(release: string): Released {
  return JSON.parse(golden(`records-${release}.json`).toString()) as Released;
}

function filesOf(archive: string): [string, Uint8Array][] {
  return unpackArchive(golden(archive));
}

function withBucket(release: string, options: Partial<SimClusterOptions> = {}): TieredCluster {
  const world = new TieredCluster({ seed: 2, nodeCount: 1, ...options });
  for (const [key, bytes] of filesOf(`bucket-${release}.json.br`))
    world.store.objects.set(key, bytes);
  world.machine(0).wall.offsetMs = recordsOf(release).wallMs;
  return world;
}

function fillDisk(disk: SimDisk, release: string): void {
  for (const [name, bytes] of filesOf(`disk-${release}.json.br`)) {
    if (name.includes('/')) disk.makeDirectory(path.dirname(name));
    const file = disk.create(name);
    file.write(bytes, 0);
    file.sync();
    disk.syncDirectory(path.dirname(name));
  }
}

async function expectServed(world: TieredCluster, expected: Records): Promise<void> {
  for (const [topic, records] of Object.entries(expected)) {
    const entries = await world.read(topic);
    expect(entries.map(({ offset, key, value }) => `${offset} ${key}=${value}`)).toEqual(records);
    expect(await world.verify(topic)).toEqual([]);
  }
  expect(committedOffsetOf(world.metadata, 'g', { topic: 'topic-1', partition: 0 })).toBe(7);
  expect([...world.metadata.users.keys()]).toEqual(['ann', 'bob']);
}

test.each(RELEASES)(
  'a backup of release %s is restored',
  async (release) => {
    const world = withBucket(release, {
      restore: { location: 'sim', clusterId: '', untilMs: null },
    });
    // Some have ACLs, and this node enforces none.
    world.machine(0).access = { ...OPEN_ACCESS, mayWeaken: true };
    await world.cluster.startAll();
    await expectServed(world, recordsOf(release).backedUp);
  },
  TEST_MS_MAX,
);

test.each(RELEASES)(
  'a node continues from a disk of release %s, acts on its tombstones, and backs up',
  async (release) => {
    const { backedUp, journaled } = recordsOf(release);
    const world = withBucket(release, { timing: TIMING });
    fillDisk(world.machine(0).disk, release);
    await world.cluster.startAll();
    expect(world.checker.unused(world.metadata)).not.toEqual([]);
    await expectServed(world, { ...backedUp, ...journaled });
    await world.until(() => world.metadata.featureLevel === FEATURE_LEVEL_MAX);
    await world.backUp();
    await world.checkTidy();
    await expectServed(await world.restored({ nodeCount: 1 }), { ...backedUp, ...journaled });
  },
  TEST_MS_MAX,
);
