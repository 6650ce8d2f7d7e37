import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { FakeCluster } from '../testing/fakeCluster.ts';

test.each(['InitProducer', 'Produce'])(
  'a timeout in %s names a lost quorum, but only while it is lost',
  async (name) => {
    const cluster = new FakeCluster(3);
    cluster.addTopic('t');
    const producer = await cluster.until(
      cluster.client().producer({ topic: 't', deliveryTimeoutMs: 3000 }),
    );
    cluster.onRequest = ({ call }) => (call.name === name ? 'Silence' : undefined);
    const failed = () => cluster.until(producer.deliver({ value: 'a' }));
    cluster.hasQuorum = false;
    await expect(failed()).rejects.toMatchObject({
      code: 'TIMED_OUT',
      message: expect.stringContaining('quorum'),
    });
    cluster.hasQuorum = true;
    await expect(failed()).rejects.toMatchObject({
      code: 'TIMED_OUT',
      message: expect.not.stringContaining('quorum'),
    });
  },
);

test.each([
  { code: 'DISK_FULL', hasQuorum: true, fate: new WalrusError('DISK_FULL', 'The disk is full') },
  { code: 'METADATA_UNAVAILABLE', hasQuorum: false, fate: 'Silence' as const },
])('retryCause is $code until the record is stored', async ({ code, hasQuorum, fate }) => {
  const cluster = new FakeCluster(3);
  cluster.addTopic('t', 2);
  const producer = await cluster.until(cluster.client().producer({ topic: 't' }));
  expect(producer.retryCause).toBeNull();
  cluster.hasQuorum = hasQuorum;
  cluster.onRequest = ({ call }) => (call.name === 'Produce' ? fate : undefined);
  const stored = producer.deliver({ value: 'a' });
  await cluster.run(5000);
  expect(producer.retryCause).toMatchObject({ code });
  cluster.hasQuorum = true;
  cluster.onRequest = () => undefined;
  await cluster.until(stored, 100_000);
  expect(producer.retryCause).toBeNull();
});
