import { expect, test } from '@jest/globals';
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
