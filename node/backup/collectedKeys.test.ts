/** Exactly which keys the garbage collection deletes from a store. */
import { expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import { logIndex, offset } from '../../base/units.ts';
import { TestCluster } from '../state/testing/fixture.ts';
import type { Backup, Garbage } from '../state/tiering/fields.ts';
import { backupKeys, encodeTombstones } from '../tiering/layout.ts';
import { cutsFolder, tailsFolder } from './cutLayout.ts';
import { type CollectorOptions, collectGarbage } from './garbageCollection.ts';

const DAY_MS = 86_400_000;
const OWN_LINEAGE = 1;

/** Each has a folder of tails of its own, and shares the next one's. */
function backup(index: number, atMs: number, isFinished = true): Backup {
  const folders = [`f${index}`, `f${index + 1}`];
  return { index: logIndex(index), atMs, isFinished, isRequested: false, folders };
}

function tombstone({ index }: Backup, lineage: number): Garbage {
  const object = { lineage, from: offset(index), objectId: 'a'.repeat(16), partCount: 1 };
  return {
    ...object,
    topicId: 1,
    partition: 0,
    droppedAt: logIndex(0),
    page: null,
    isExpired: true,
  };
}

/** A store in which each backup has a tombstone for an own object, and one for an ancestor's. */
function open(backups: readonly Backup[]) {
  const { state } = new TestCluster(1);
  const { clusterId } = state;
  state.tiering = { ...state.tiering, backups };
  const keyOf = ({ lineage, from }: Garbage): string => `object/${lineage}/${from}`;
  const objects = new Map<string, readonly Uint8Array[]>();
  const labels = new Map<string, string>();
  const add = (label: string, key: string, pieces: Uint8Array[] = []): void => {
    labels.set(key, label);
    objects.set(key, pieces);
  };
  for (const each of backups) {
    const keys = backupKeys(clusterId, each);
    const own = tombstone(each, OWN_LINEAGE);
    const inherited = tombstone(each, 0);
    add(`snapshot ${each.index}`, keys.snapshot);
    add(`cuts ${each.index}`, `${cutsFolder(clusterId, each)}1`);
    add(`tombstones ${each.index}`, keys.tombstones, encodeTombstones([own, inherited]));
    add(`object ${each.index}`, keyOf(own));
    add(`inherited ${each.index}`, keyOf(inherited));
    for (const folder of each.folders) add(`tails ${folder}`, `${tailsFolder(clusterId, folder)}1`);
  }
  const stores = {
    own: OWN_LINEAGE,
    isWritable: true,
    keyOf,
    get: (_: number, key: string) => Promise.resolve(objects.get(key) ?? null),
    put: (key: string, pieces: Uint8Array[]) => Promise.resolve(objects.set(key, pieces)),
    list: (_: number, folder: string) =>
      Promise.resolve([...objects.keys()].filter((key) => key.startsWith(folder))),
    delete: (_: number, keys: string[]) => Promise.resolve(keys.map((key) => objects.delete(key))),
  };
  const forget = ({ index }: Backup): Promise<void> => {
    const left = state.tiering.backups.filter((each) => each.index !== index);
    state.tiering = { ...state.tiering, backups: left };
    return Promise.resolve();
  };
  const ownership = { mayDelete: () => Promise.resolve(true) };
  /** @returns all that has been deleted so far. */
  async function collect(nowMs: number): Promise<string[]> {
    const metadata = { state, asLeader: () => forget };
    const settings = { backupRetentionMs: 30 * DAY_MS };
    const options = { metadata, settings, stores, ownership, logger: SILENT };
    await collectGarbage(options as unknown as CollectorOptions, nowMs);
    return [...labels].flatMap(([key, label]) => (objects.has(key) ? [] : label)).sort();
  }
  return { state, stores, ownership, collect };
}

const TWO = [backup(1, 0), backup(2, DAY_MS)];

test("an expired backup takes its own objects, but no ancestor's, and no shared tails", async () => {
  expect(await open(TWO).collect(40 * DAY_MS)).toEqual([
    'cuts 1',
    'object 1',
    'snapshot 1',
    'tails f1',
    'tombstones 1',
  ]);
});

test("an unfinished backup's tombstones are not carried out", async () => {
  const deleted = await open(TWO.with(0, backup(1, 0, false))).collect(40 * DAY_MS);
  expect(deleted).toEqual(['cuts 1', 'snapshot 1', 'tails f1', 'tombstones 1']);
});

test("a thinned backup's objects stay until its successor expires", async () => {
  const { stores, collect } = open([
    backup(1, 0),
    backup(2, 1),
    backup(3, 2),
    backup(4, 19 * DAY_MS),
  ]);
  stores.isWritable = false;
  expect(await collect(20 * DAY_MS)).toEqual([]);
  stores.isWritable = true;
  expect(await collect(20 * DAY_MS)).toEqual(['cuts 2', 'snapshot 2', 'tombstones 2']);
  const objects = (await collect(60 * DAY_MS)).filter((label) => label.startsWith('object'));
  expect(objects).toEqual(['object 1', 'object 2', 'object 3']);
});

test.each([
  ['Copying', 0],
  ['Done', 5],
])('beside a topic restore that is %s, %i keys go', async (stage, count) => {
  const { state, collect } = open(TWO);
  Object.assign(state.tiering, { restores: [{ stage: 'Done' }, { stage }] });
  expect(await collect(40 * DAY_MS)).toHaveLength(count);
});

test('nothing goes from a store that another cluster may own', async () => {
  const { ownership, collect } = open(TWO);
  ownership.mayDelete = () => Promise.resolve(false);
  expect(await collect(40 * DAY_MS)).toEqual([]);
});
