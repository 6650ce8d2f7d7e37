/** What becomes of unused queues at the cluster's limits. */
import { expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { groupRecordOf } from '../../state/groupQueries.ts';
import { maxGroupsAt } from '../../state/limits.ts';

const WEEK_MS = 7 * 24 * 3_600_000;

test.each(['shares', 'groupConfigs'] as const)(
  'with too many %s, queues that nobody has polled for a week are evicted, unless they have failed jobs',
  async (table) => {
    const node = await new SecuredNode('off', { limits: { groupRetentionMs: 1 } }).start();
    const { metadata } = node;
    const poll = (group: string) =>
      node.wait(
        node.binary().call(APIS.Receive, {
          group,
          topic: 'orders',
          maxRecords: 1,
          maxWaitMs: 0,
          mayCreate: true,
        }),
      );
    const changes = [{ name: 'share.retry.backoff.ms', value: '1' }];
    await node.wait(node.binary().call(APIS.AlterGroupConfigs, { group: 'configs', changes }));
    for (const group of ['failed', 'polled', 'recent', 'unused']) await poll(group);
    const [failed] = metadata.shares.ofGroup('failed');
    metadata.shares.set(failed!, { ...failed!, failedRanges: [{ from: 0, count: 1 }] });
    await node.run(125_000);
    // The table only claims to be nearly full, which keeps the simulator's checks quick.
    const count = () =>
      table === 'shares' ? metadata.shares.all().length : [...metadata.groupConfigs].length;
    const others = maxGroupsAt(metadata) - count();
    Object.defineProperty(metadata[table], table === 'shares' ? 'count' : 'size', {
      get: () => others + count(),
    });
    await expect(poll('new')).rejects.toMatchObject({ code: 'LIMIT_REACHED' });
    for (const group of ['configs', 'failed', 'polled', 'unused']) {
      const { idleSinceMs } = groupRecordOf(metadata, group);
      expect(idleSinceMs).not.toBeNull();
      metadata.updateGroup(group, { idleSinceMs: idleSinceMs! - WEEK_MS });
    }
    await poll('polled');
    await node.run(1100);
    await poll('new');
    const { groups } = await node.wait(node.binary().call(APIS.ListQueues, {}));
    expect(groups).toEqual([
      ...(table === 'shares' ? ['configs'] : []),
      'failed',
      'new',
      'polled',
      'recent',
    ]);
  },
  60_000,
);
