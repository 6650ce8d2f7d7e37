/**
 * The consumer lag of all groups, for metrics. The metadata leader refreshes it periodically, and
 * recomputes only groups with new commits and topics with new records.
 */
import { ownStallMs, withStalls } from '../../../base/cluster/groupStalls.ts';
import type { GroupProgress } from '../../../base/cluster/groupStalls.ts';
import type { Offset } from '../../../base/units.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { Router } from '../../log/router.ts';
import type { GroupLagReport, GroupTopicLag } from '../../metrics/metrics.ts';
import { nextReadable } from '../../state/queries.ts';
import type { GroupOffset, OffsetsByTopic } from '../../state/types.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { QueueReport } from '../shares/queueReport.ts';
import type { Unread } from '../../../protocol/peer/lag.ts';
import type { DescribedMembers } from '../groups/describedMembers.ts';
import { droppedBy, isGroupAbandoned, isLongUnmoved } from './abandonment.ts';
import { estimateUnmovedMs } from './unmovedEstimate.ts';
import { lagStartOf } from './unreadRecords.ts';
import { PartitionEnds } from './partitionEnds.ts';
import type { OffsetMoves } from './offsetMoves.ts';
import type { PartitionOffset, UnreadRecords } from './unreadRecords.ts';
import { countWithoutHoles } from '../../state/gaps.ts';

/** Between two reports. */
export const REPORT_INTERVAL_MS = 15_000;
/** How many offsets are processed before yielding to the event loop. */
const SLICE_COUNT = 10_000;
/** How many unread records one report looks up. */
const LOOKUP_COUNT_MAX = 5000;

/** A committed offset before the high watermark. */
interface Lagging extends PartitionOffset {
  /** The oldest unread offset, which need not hold a record. */
  readonly next: Offset;
  readonly end: Offset;
  /** What the leader has found from there on; undefined until it is looked up. */
  unread: Unread | undefined;
}

interface TopicLag {
  readonly records: number;
  readonly lagging: readonly Lagging[];
}

interface GroupTotal {
  readonly group: string;
  /** By topic. */
  readonly lags: ReadonlyMap<string, TopicLag>;
  readonly records: number;
}

const NO_LAG: TopicLag = { records: 0, lagging: [] };

export interface LagReportOptions {
  readonly context: ServerContext<'metadata' | 'rpc'>;
  readonly router: Router;
  readonly offsets: OffsetLookup;
  readonly unread: UnreadRecords;
  readonly moves: OffsetMoves;
  readonly members: DescribedMembers;
  /** The maximum number of groups in the report; 0 disables it. */
  readonly groupsMax: number;
}

export class LagReport {
  readonly #options: LagReportOptions;
  readonly #ends: PartitionEnds;
  readonly #queues: QueueReport;
  #lags = new Map<string, GroupTotal>();
  readonly #changedGroups = new Set<string>();
  readonly #changedTopics = new Set<string>();
  #latest: GroupLagReport | null = null;
  #isStopped = false;

  constructor(options: LagReportOptions) {
    this.#options = options;
    this.#ends = new PartitionEnds(options.context);
    this.#queues = new QueueReport(options);
  }

  /** null on every node but the metadata leader, and before its first report. */
  get latest(): GroupLagReport | null {
    const { state: metadata, isLeader } = this.#options.context.metadata;
    if (!isLeader || this.#latest === null) return null;
    const groups = this.#latest.groups.filter(({ group }) => metadata.groups.has(group));
    return { ...this.#latest, groups };
  }

  start(): void {
    if (this.#options.groupsMax === 0) return;
    this.#options.context.metadata.onApplied(({ groups, topics, isRestored }) => {
      if (isRestored) this.#forget();
      // Also on a follower: it may lead again before it has forgotten its last report.
      for (const group of groups) this.#changedGroups.add(group);
      for (const topic of topics) this.#changedTopics.add(topic);
    });
    void this.#repeat();
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #repeat(): Promise<void> {
    while (!this.#isStopped) {
      await this.#pause(REPORT_INTERVAL_MS);
      if (this.#options.context.metadata.isLeader) await this.#refresh();
      else this.#forget();
    }
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#options.context.clock.setTimer(delayMs, resolve));
  }

  /** Drops the cache, which only the metadata leader keeps current. */
  #forget(): void {
    this.#ends.forget();
    this.#queues.forget();
    this.#lags = new Map();
    this.#changedGroups.clear();
    this.#changedTopics.clear();
    this.#latest = null;
  }

  async #refresh(): Promise<void> {
    const topics = await this.#ends.refresh();
    for (const topic of this.#changedTopics) topics.add(topic);
    const groups = new Set(this.#changedGroups);
    this.#changedTopics.clear();
    this.#changedGroups.clear();
    const ranked = await this.#update(groups, topics);
    const { context, router, groupsMax } = this.#options;
    const nowMs = context.clock.wallMs();
    // Abandoned groups have the most lag, and must not displace those that need an alert.
    const { used = [], abandoned = [] } = Object.groupBy(
      ranked.sort((a, b) => b.records - a.records),
      ({ group }) => (isGroupAbandoned(router.metadata, group, nowMs) ? 'abandoned' : 'used'),
    );
    const shown = [...used, ...abandoned].slice(0, groupsMax);
    await this.#findUnread(shown.flatMap(({ lags }) => [...lags.values()]));
    const rows = await Promise.all(shown.map((each) => this.#rowsOf(each)));
    const queueCount = router.metadata.shares.groups().length;
    const queues = await this.#queues.refresh(groupsMax, topics);
    this.#latest = {
      ...(queueCount > 0 && { queues }),
      groups: rows.flat(),
      leftOut: ranked.length - shown.length + Math.max(0, queueCount - groupsMax),
    };
  }

  /** Updates the groups that these changes affect, and returns all groups. */
  async #update(groups: ReadonlySet<string>, topics: ReadonlySet<string>): Promise<GroupTotal[]> {
    const metadata = this.#options.context.metadata.state;
    const totals = this.#lags;
    for (const group of groups) if (!metadata.groups.has(group)) totals.delete(group);
    let count = 0;
    for (const [group, offsets] of metadata.groups) {
      const before = totals.get(group)?.lags;
      const isStale = (topic: string): boolean => groups.has(group) || topics.has(topic);
      count += 1;
      if (before === undefined || [...offsets.keys()].some(isStale)) {
        const lags = this.#lagsOf(offsets, before, isStale);
        for (const { size } of offsets.values()) count += size;
        totals.set(group, { group, lags, records: totalOf(lags) });
      }
      if (count < SLICE_COUNT) continue;
      await this.#pause(0);
      count = 0;
    }
    return [...totals.values()];
  }

  #lagsOf(
    offsets: OffsetsByTopic,
    before: GroupTotal['lags'] | undefined,
    isStale: (topic: string) => boolean,
  ): GroupTotal['lags'] {
    const lags = new Map<string, TopicLag>();
    for (const [topic, ofTopic] of offsets) {
      const known = before?.get(topic);
      const isSame = known !== undefined && !isStale(topic);
      lags.set(topic, isSame ? known : this.#lagOf(topic, ofTopic, known));
    }
    return lags;
  }

  #lagOf(
    topic: string,
    offsets: ReadonlyMap<number, GroupOffset>,
    before: TopicLag = NO_LAG,
  ): TopicLag {
    const metadata = this.#options.context.metadata.state;
    const known = new Map(before.lagging.map((each) => [each.partition, each]));
    const lagging: Lagging[] = [];
    let records = 0;
    for (const [partition, { offset }] of offsets) {
      if (offset === undefined) continue;
      const next = nextReadable(metadata, { topic, partition }, offset);
      const end = this.#ends.endOf(topic, partition) ?? next;
      if (end <= next) continue;
      records += countWithoutHoles(metadata, { topic, partition }, { from: next, to: end });
      const earlier = known.get(partition);
      const unread = earlier?.next === next ? earlier.unread : undefined;
      lagging.push({ topic, partition, offset, next, end, unread });
    }
    return records === 0 ? NO_LAG : { records, lagging: lagging.slice() }; // without spare capacity
  }

  /** Looks up each record once, however long a group stalls on it. */
  async #findUnread(lags: readonly TopicLag[]): Promise<void> {
    const wanted = lags
      .flatMap(({ lagging }) => lagging)
      .filter(({ next, end, unread }) => unread?.isFinal !== true && lagStartOf(next, unread) < end)
      .sort((a, b) => Number(a.unread !== undefined) - Number(b.unread !== undefined))
      .slice(0, LOOKUP_COUNT_MAX);
    if (wanted.length === 0) return;
    const found = await this.#options.unread.after(wanted);
    for (const [index, committed] of wanted.entries())
      committed.unread = found[index] ?? committed.unread;
  }

  async #rowsOf({ group, lags }: GroupTotal): Promise<GroupTopicLag[]> {
    const { context, router, moves, members } = this.#options;
    const rows = await this.#shown(group, lags);
    if (isGroupAbandoned(router.metadata, group, context.clock.wallMs()))
      return rows.map((row) => ({ ...row, isAbandoned: true }));
    const isOld = ({ topic, behindMs }: GroupTopicLag): boolean =>
      (lags.get(topic) ?? NO_LAG).lagging.some((each) =>
        isLongUnmoved(moves.unmoved(group, each), behindMs ?? 0),
      );
    if (!rows.some(isOld)) return rows;
    const isDropped = droppedBy(await members.of(group));
    return rows.map((row) => ({ ...row, isAbandoned: isDropped(row.topic) && isOld(row) }));
  }

  async #shown(group: string, lags: GroupTotal['lags']): Promise<GroupTopicLag[]> {
    const progress = [...lags.values()].flatMap(({ lagging }) =>
      lagging.flatMap((each) => this.#progressOf(group, each) ?? []),
    );
    // Only then can the assignment matter.
    const isExcused = withStalls(progress, []).some((each) => each.stalledMs < ownStallMs(each));
    const members = isExcused ? await this.#options.members.of(group) : undefined;
    const stalls = withStalls(progress, members?.map(({ reads }) => reads) ?? []);
    const byTopic = Map.groupBy(stalls, ({ topic }) => topic);
    return [...lags.keys()].map((topic) => {
      const partitions = byTopic.get(topic) ?? [];
      const records = partitions.reduce((sum, each) => sum + each.records, 0);
      const agesMs = partitions.flatMap(({ behindMs }) => behindMs ?? []);
      const behindMs = agesMs.length === 0 ? null : Math.max(...agesMs);
      const stalledMs = Math.max(0, ...partitions.map((each) => each.stalledMs));
      return { group, topic, records, behindMs: records === 0 ? 0 : behindMs, stalledMs };
    });
  }

  /** @returns null if nothing is unread. */
  #progressOf(group: string, committed: Lagging): (GroupProgress & { records: number }) | null {
    const { context, moves } = this.#options;
    const { topic, partition, next, unread, end: to } = committed;
    const from = lagStartOf(next, unread);
    if (from >= to) return null;
    const metadata = this.#options.context.metadata.state;
    const nowMs = context.clock.wallMs();
    const behindMs = unread?.oldestMs === undefined ? null : Math.max(0, nowMs - unread.oldestMs);
    const evidence = { metadata, group, behindMs: behindMs ?? 0, nowMs };
    return {
      topic,
      partition,
      records: countWithoutHoles(metadata, committed, { from, to }),
      behindMs,
      unmovedMs: estimateUnmovedMs(moves.unmoved(group, committed), evidence),
    };
  }
}

function totalOf(lags: ReadonlyMap<string, TopicLag>): number {
  let total = 0;
  for (const { records } of lags.values()) total += records;
  return total;
}
