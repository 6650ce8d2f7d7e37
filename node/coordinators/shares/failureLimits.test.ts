/** A queue stops delivering before it would forget a failed job. */
import { expect, test } from '@jest/globals';
import { queuesBlocked } from '../../../doctor/findings/queues.ts';
import { withFailedRanges } from '../../state/handlers/shareFailures.ts';
import { MAX_FAILED_RANGES_PER_SHARE } from '../../state/limits.ts';
import { type ShareProgress, countRedrivable } from '../../state/shares.ts';
import { TieredCluster } from '../../testing/tiering/tieredCluster.ts';
import { blockedQueuesOf } from './blockedQueues.ts';

/** Far above the topic's records, so that no test needs to fail that many jobs. */
const FIRST_FAILED = 1000;

async function setUp(jobCount: number, change: (share: ShareProgress) => ShareProgress) {
  const world = await new TieredCluster({ nodeCount: 1 }).start();
  const topic = await world.topic({});
  await world.fill(topic, jobCount);
  const name = { group: 'q', topic, partition: 0 };
  const start = { topic: world.metadata.topics.get(topic)!, starts: [{ partition: 0, offset: 0 }] };
  await world.propose({ type: 'StartShares', ...name, ...start, resetsSince: null, defaults: [] });
  const share = (): ShareProgress => world.metadata.shares.get(name)!;
  world.metadata.shares.set(name, change(share()));
  const client = world.library({});
  const findings = (): string[] =>
    queuesBlocked({ blockedQueues: blockedQueuesOf(world.metadata) }).map(({ what }) => what);
  return { world, client, topic, share, findings };
}

test('at the limit of ranges, no new job is delivered until they are discarded', async () => {
  const ranges = Array.from({ length: MAX_FAILED_RANGES_PER_SHARE }, (_, at) => ({
    from: FIRST_FAILED + 2 * at,
    count: 1,
  }));
  const { world, client, topic, share, findings } = await setUp(3, (each) =>
    withFailedRanges(each, ranges),
  );
  const done: number[] = [];
  const queue = await world.wait(client.queue({ topic, group: 'q' }));
  void queue.run((job) => done.push(job.offset));
  await world.run(2000);
  expect([done, findings()]).toEqual([[], [`Queue q delivers no new jobs of ${topic}/0`]]);
  expect(await world.wait(client.admin.discardFailed('q'))).toMatchObject({
    discarded: ranges.length,
  });
  await world.run(2000);
  expect([done, findings(), countRedrivable(share())]).toEqual([[0, 1, 2], [], 0]);
  client.abort();
});
