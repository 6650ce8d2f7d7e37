/** The backlog of all queues, for metrics. */
import { assertDefined } from '../../../base/assert.ts';
import { totalBacklogOf } from '../../../protocol/client/queues.ts';
import type { Router } from '../../log/router.ts';
import type { QueueBacklog } from '../../metrics/metrics.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { backlogOf, sharesWithAdded } from './backlog.ts';

/** Sums up by group and topic. Of too many groups, it takes those that were used last. */
export async function queueReportOf(
  context: ServerContext,
  router: Router,
  groupsMax: number,
): Promise<QueueBacklog[]> {
  const { metadata } = router;
  const recent = new Set(
    metadata.shares
      .all()
      .sort((a, b) => b.changedAt - a.changedAt)
      .map(({ group }) => group),
  );
  const shares = [...recent]
    .slice(0, groupsMax)
    .flatMap((group) => sharesWithAdded(metadata, group));
  const rows = (await backlogOf(context, router, shares)).map((each, at) => ({
    ...each,
    group: shares[at]?.group ?? '',
  }));
  return [...Map.groupBy(rows, ({ group, topic }) => `${topic}/${group}`).values()].map((some) => {
    const { group, topic } = assertDefined(some[0], 'A topic has a partition');
    return { group, topic, ...totalBacklogOf(some) };
  });
}
