/** Consumer lag, for DescribeGroup, the admin API and metrics. */
import type { DescribeGroupResponse, OffsetLag } from '../../../protocol/client/describeGroup.ts';
import type { Unread } from '../../../protocol/peer/lag.ts';
import type { GroupLagReport } from '../../metrics/metrics.ts';
import { nextReadable, partitionRecord } from '../../state/queries.ts';
import type { DescribedMembers } from '../groups/describedMembers.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { groupNotFound } from '../groups/committedOffsets.ts';
import type { LogReader } from '../../log/read/logReader.ts';
import type { OffsetLookup } from '../../log/read/offsetLookup.ts';
import type { Router } from '../../log/router.ts';
import { droppedBy, isGroupAbandoned, isLongUnmoved } from './abandonment.ts';
import { ChangedEnds } from './changedEnds.ts';
import { LagReport } from './lagReport.ts';
import { OffsetMoves } from './offsetMoves.ts';
import { estimateUnmovedMs } from './unmovedEstimate.ts';
import { UnreadResponder } from './unreadResponder.ts';
import { UnreadRecords, lagStartOf } from './unreadRecords.ts';
import type { PartitionOffset } from './unreadRecords.ts';
import { countWithoutHoles, lowestValidOffset } from '../../state/gaps.ts';

type Context = ServerContext<
  'host' | 'identity' | 'metadata' | 'outcomes' | 'rpc' | 'segments' | 'session'
>;

export interface GroupLagServices {
  readonly context: Context;
  readonly router: Router;
  readonly reader: LogReader;
  readonly offsets: OffsetLookup;
  readonly members: DescribedMembers;
}

export class GroupLag {
  readonly #context: Context;
  readonly #router: Router;
  readonly #offsets: OffsetLookup;
  readonly #unread: UnreadRecords;
  readonly #moves: OffsetMoves;
  readonly #members: DescribedMembers;
  #report: LagReport | null = null;

  /** Registers the peer request handlers. */
  constructor(services: GroupLagServices) {
    const { context, router } = services;
    const { clock, metadata, session } = context;
    this.#context = context;
    this.#router = router;
    this.#offsets = services.offsets;
    this.#members = services.members;
    this.#unread = new UnreadRecords(context, router);
    new UnreadResponder(services);
    new ChangedEnds(context);
    this.#moves = new OffsetMoves({ clock, metadata, isCurrent: () => session.isFresh });
  }

  /**
   * Starts tracking committed offsets, and reporting lag while this node is the metadata leader.
   * @param groupsMax - The maximum number of groups in a report; 0 disables reports.
   */
  start(groupsMax: number): void {
    const watched = { context: this.#context, unread: this.#unread, moves: this.#moves };
    this.#moves.start();
    this.#report = new LagReport({
      ...watched,
      router: this.#router,
      offsets: this.#offsets,
      members: this.#members,
      groupsMax,
    });
    this.#report.start();
  }

  stop(): void {
    this.#moves.stop();
    this.#report?.stop();
  }

  /** The latest report; null on every node but the metadata leader. */
  get report(): GroupLagReport | null {
    return this.#report?.latest ?? null;
  }

  /** The names of all groups, including that of the shared cursors. */
  async names(): Promise<readonly string[]> {
    await this.#router.barrier();
    return [...this.#router.metadata.groups.keys()].sort();
  }

  /**
   * @param onlyTopic - Leaves out the offsets in other topics.
   * @throws {WalrusError} GROUP_NOT_FOUND, METADATA_UNAVAILABLE
   */
  async describe(group: string, onlyTopic?: string): Promise<DescribeGroupResponse> {
    await this.#router.barrier();
    const topics = this.#router.metadata.groups.get(group);
    const describing = this.#members.of(group);
    if (topics === undefined && (await describing)?.length === 0) throw groupNotFound(group);
    const offsets: PartitionOffset[] = [];
    for (const [topic, ofTopic] of topics ?? []) {
      if (topic !== (onlyTopic ?? topic)) continue;
      for (const [partition, { offset }] of ofTopic) {
        if (offset !== undefined) offsets.push({ topic, partition, offset });
      }
    }
    offsets.sort((a, b) => compare(a.topic, b.topic) || a.partition - b.partition);
    const [unread, members] = await Promise.all([this.#unread.after(offsets), describing]);
    const isIdle = isGroupAbandoned(this.#router.metadata, group, this.#context.clock.wallMs());
    const isDropped = droppedBy(members);
    return {
      offsets: offsets.map((at, index) => {
        const lag = this.#withUnmoved(group, this.#lagOf(at, unread[index] ?? null));
        const isAbandoned =
          isIdle ||
          (isDropped(at.topic) && isLongUnmoved(this.#moves.unmoved(group, at), lag.behindMs));
        return isAbandoned ? { ...lag, isAbandoned } : lag;
      }),
      ...(members === undefined ? {} : { members }),
    };
  }

  #lagOf(committed: PartitionOffset, unread: Unread | null): OffsetLag {
    const { metadata } = this.#router;
    const { topic, partition, offset } = committed;
    const record = partitionRecord(metadata, topic, partition);
    const known = {
      topic,
      partition,
      offset,
      logStartOffset: record?.logStartOffset ?? offset,
      isBelowStart: record !== undefined && offset < lowestValidOffset(record),
    };
    if (unread === null) return known;
    const { endOffset, oldestMs } = unread;
    const from = lagStartOf(nextReadable(metadata, committed, offset), unread);
    const lag = countWithoutHoles(metadata, committed, { from, to: endOffset });
    const ageMs = oldestMs === undefined ? undefined : this.#context.clock.wallMs() - oldestMs;
    const behindMs = lag === 0 ? 0 : ageMs;
    const behind = behindMs === undefined ? {} : { behindMs: Math.max(0, behindMs) };
    return { ...known, endOffset, lag, ...behind };
  }

  #withUnmoved(group: string, lag: OffsetLag): OffsetLag {
    const unmoved = this.#moves.unmoved(group, lag);
    const unmovedMs = estimateUnmovedMs(unmoved, {
      metadata: this.#router.metadata,
      group,
      behindMs: lag.behindMs ?? 0,
      nowMs: this.#context.clock.wallMs(),
    });
    return unmoved.isExact || unmovedMs > 0 ? { ...lag, unmovedMs: Math.round(unmovedMs) } : lag;
  }
}

function compare(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
