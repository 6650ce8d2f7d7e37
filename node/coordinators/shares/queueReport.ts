/** The backlog of all queues, for metrics. An empty queue is not looked at until it changes. */
import { assertDefined } from '../../../base/assert.ts';
import { sleep } from '../../../base/system/clock.ts';
import { totalBacklogOf } from '../../../protocol/client/queues.ts';
import type { QueueBacklog } from '../../metrics/metrics.ts';
import type { ShareProgress } from '../../state/shares.ts';
import { type BacklogServices, backlogOf, sharesWithAdded } from './backlog.ts';

/** Other work gets a turn after about so many partitions. */
const SLICE_COUNT = 2000;

interface Queue {
  readonly group: string;
  readonly own: readonly ShareProgress[];
}

interface Reported {
  /** What its rows were computed from. The metadata replaces these objects when they change. */
  readonly shares: readonly ShareProgress[];
  readonly rows: readonly QueueBacklog[];
}

export class QueueReport {
  readonly #services: BacklogServices;
  /** By group. */
  #reported = new Map<string, Reported>();

  constructor(services: BacklogServices) {
    this.#services = services;
  }

  forget(): void {
    this.#reported = new Map();
  }

  /**
   * Sums up by group and topic. Of too many groups, it takes those that were used last.
   * @param changedTopics - Those with new records or metadata since the last call.
   */
  async refresh(groupsMax: number, changedTopics: ReadonlySet<string>): Promise<QueueBacklog[]> {
    const { shares } = this.#services.router.metadata;
    const recent = shares
      .groups()
      .map((group) => ({ group, own: shares.ofGroup(group) }))
      .map((each) => ({ ...each, changedAt: lastChangeOf(each.own) }))
      .sort((a, b) => b.changedAt - a.changedAt)
      .slice(0, groupsMax);
    const before = this.#reported;
    const reported = new Map<string, Reported>();
    this.#reported = reported;
    const stale: Queue[] = [];
    for (const queue of recent) {
      const last = before.get(queue.group);
      if (last && isStillEmpty(last, queue.own, changedTopics)) reported.set(queue.group, last);
      else stale.push(queue);
    }
    for (const slice of slicesOf(stale)) {
      const rows = Map.groupBy(await this.#describe(slice), ({ group }) => group);
      for (const { group, own } of slice)
        reported.set(group, { shares: own, rows: rows.get(group) ?? [] });
      await sleep(this.#services.context.clock, 0);
    }
    return recent.flatMap(({ group }) => reported.get(group)?.rows ?? []);
  }

  async #describe(queues: readonly Queue[]): Promise<QueueBacklog[]> {
    const { metadata } = this.#services.router;
    const shares = queues.flatMap(({ group }) => sharesWithAdded(metadata, group));
    const rows = (await backlogOf(this.#services, shares)).map((each, at) => ({
      ...each,
      group: shares[at]?.group ?? '',
    }));
    const byQueue = Map.groupBy(rows, ({ group, topic }) => `${topic}/${group}`);
    return [...byQueue.values()].map((some) => {
      const { group, topic } = assertDefined(some[0], 'A topic has a partition');
      return { group, topic, ...totalBacklogOf(some) };
    });
  }
}

function lastChangeOf(shares: readonly ShareProgress[]): number {
  return shares.reduce((last, { changedAt }) => Math.max(last, changedAt), 0);
}

/** Without a backlog, no figure of a queue depends on the time. */
function isStillEmpty(
  { shares, rows }: Reported,
  present: readonly ShareProgress[],
  changedTopics: ReadonlySet<string>,
): boolean {
  return (
    rows.every(({ backlog, topic }) => backlog === 0 && !changedTopics.has(topic)) &&
    shares.length === present.length &&
    shares.every((share, at) => share === present[at])
  );
}

function slicesOf(queues: readonly Queue[]): Queue[][] {
  let count = 0;
  const sliceOf = ({ own }: Queue): number => Math.floor((count += own.length) / SLICE_COUNT);
  return [...Map.groupBy(queues, sliceOf).values()];
}
