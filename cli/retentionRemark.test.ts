import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../base/units.ts';
import { World } from '../node/controller/testing/spaceTrials.ts';
import { partitionRemark, retentionRemarks } from './retentionRemark.ts';

test.each([
  [[50], undefined],
  [[100], undefined],
  [[100, 100, 50], undefined],
  [[150], 'latest'],
  [[150, 0], '1'],
  [[100, 900, 50], '2'],
])('segments of %j bytes with a limit of 100 get the advice --before %s', (sizes, before) => {
  const segments = sizes.map((sizeBytes, at) => ({
    sizeBytes,
    endOffset: at === sizes.length - 1 ? undefined : at + 1,
  }));
  expect(partitionRemark('t', { partition: 0, segments }, 100)?.split(' ').at(-1)).toBe(before);
});

test('the advice frees a disk that one large segment has filled', async () => {
  const world = await new World(1, 56 * MIB).start();
  const { admin } = world.library({});
  await world.alter({ segmentBytes: 1024 * MIB });
  const count = await world.fill();
  const changes = { retentionBytes: 2 * MIB, segmentBytes: null };
  await world.alter(changes);
  expect(await world.append(900 * KIB)).toBe('DISK_FULL');

  const remarks = await world.wait(retentionRemarks(admin, 'orders', changes));
  expect(
    await world.wait(retentionRemarks(admin, 'orders', { 'retention.bytes': `${2 * MIB}` })),
  ).toEqual(remarks);
  const [, topic, partition] = /delete-records (\S+) --partition (\d+) --before latest$/.exec(
    remarks.join(),
  )!;
  const end = await world.wait(admin.offsetAt(topic!, Number(partition), { type: 'latest' }));
  await world.wait(admin.deleteRecords(topic!, Number(partition), end));
  await world.cluster.run(10_000);
  expect(await world.append(900 * KIB)).toBe(count);
  expect(await world.wait(retentionRemarks(admin, 'orders', changes))).toEqual([]);
}, 120_000);
