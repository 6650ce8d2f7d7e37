/** A model topic with one replica: where its segments are, and their evacuation. */
import { replicationStateOf } from '../../../protocol/admin/replication.ts';
import type { RecordSet } from '../../../protocol/admin/replication.ts';
import type { ClusterStatus, MemberStatus } from '../../../protocol/admin/types.ts';

/** Moving a segment takes longer than the operator's poll. */
const MOVE_TICKS = 8;

export class ModelSoleReplicas {
  /** The disk of each segment. */
  diskIds: string[] = [];
  /** What each running node has been told to evacuate. */
  readonly requests = new Map<number, readonly number[]>();
  /** The other nodes have no free space for them. */
  isUnplaceable = false;
  #ticks = 0;

  /** Evacuates a segment, or else balances one onto any node that the leader may use. */
  tick(members: readonly MemberStatus[], leader: number): void {
    this.#ticks += 1;
    if (this.#ticks % MOVE_TICKS !== 0 || this.isUnplaceable) return;
    const up = members.filter(({ isAlive }) => isAlive);
    const isEvacuating = ({ nodeId }: MemberStatus): boolean =>
      this.requests.get(leader)?.includes(nodeId) === true;
    const ranked = up.toSorted((a, b) => this.#countOn([a]) - this.#countOn([b]));
    const holders = ranked.filter((one) => this.#countOn([one]) > 0);
    const from = holders.find(isEvacuating) ?? holders.at(-1);
    const to = ranked.find((one) => !isEvacuating(one));
    if (from !== undefined && to !== undefined)
      this.diskIds[this.diskIds.indexOf(from.diskId)] = to.diskId;
  }

  /** Adds the topic to the leader's report. */
  describe(status: ClusterStatus): ClusterStatus {
    const { nodes, replication: report, leader, segments } = status;
    if (report === undefined || this.diskIds.length === 0) return status;
    const registered = nodes.filter(({ isDiskLost }) => isDiskLost !== true);
    const lost = this.diskIds.length - this.#countOn(registered);
    const offline = this.#countOn(registered.filter(({ isAlive }) => !isAlive));
    const counts = {
      ...report,
      underReplicated: report.underReplicated + lost + offline,
      lost: plus(report.lost, lost),
      lostUnreplicated: lost,
      offline: plus(report.offline, offline),
      disks: report.disks.map((disk) => {
        const unreplicated = this.#countOn([disk]);
        return { ...disk, unreplicated, irreplaceable: plus(disk.irreplaceable, unreplicated) };
      }),
    };
    const evacuation = (this.requests.get(leader.nodeId ?? 0) ?? []).map((nodeId) => {
      const remaining = this.#countOn(nodes.filter((node) => node.nodeId === nodeId));
      return { nodeId, remaining, unplaceable: this.isUnplaceable ? remaining : 0 };
    });
    return {
      ...status,
      evacuation,
      segments: { ...segments, underReplicated: segments.underReplicated + lost },
      replication: { ...counts, state: replicationStateOf(counts) },
    };
  }

  #countOn(disks: readonly { readonly diskId: string }[]): number {
    return this.diskIds.filter((id) => disks.some(({ diskId }) => diskId === id)).length;
  }
}

function plus(set: RecordSet, count: number): RecordSet {
  if (count === 0) return set;
  const ranges = [...set.ranges, { topic: 'scratch', partition: 0, from: 0, to: count }];
  return {
    segments: set.segments + count,
    offsets: set.offsets + count,
    rangeCount: set.rangeCount + 1,
    ranges,
  };
}
