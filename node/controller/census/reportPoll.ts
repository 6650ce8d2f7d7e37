/**
 * Collects what each node says about its replicas. A heartbeat that mentions no trouble is a report
 * in itself, so a healthy cluster sends no further messages.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import { REPLICA_REPORT } from '../../../protocol/peer/replicaReport.ts';
import type { ReplicaReport } from '../../../protocol/peer/replicaReport.ts';
import type { HeartbeatRequest } from '../../../protocol/peer/requests.ts';
import type { PeerRpc } from '../../peers/types.ts';
import { registeredDisk } from '../../state/queries.ts';
import type { Metadata, NodeRecord } from '../../state/types.ts';
import type { Sessions } from '../liveness/sessions.ts';

/** How long a report counts, from when it was requested. It may queue behind copies. */
export const REPORT_AGE_MS_MAX = 3000;

/** By disk id; `Silent` if its node is up without a recent report. Lost disks are absent. */
export type Reports = ReadonlyMap<string, ReplicaReport | 'Silent' | 'Down'>;

export interface ReportPollOptions {
  readonly clock: Clock;
  readonly rpc: PeerRpc;
  readonly sessions: Pick<Sessions, 'beatOf' | 'isAlive' | 'isStuck'>;
}

export class ReportPoll {
  readonly #options: ReportPollOptions;
  readonly #newest = new Map<NodeId, { readonly report: ReplicaReport; readonly atMs: number }>();
  /** At most one for each node. */
  readonly #requests = new Map<NodeId, Promise<void>>();

  constructor(options: ReportPollOptions) {
    this.#options = options;
  }

  /** Resolves once every live node has reported, or its request has failed. */
  async refresh({ nodes }: Metadata): Promise<void> {
    const { clock, sessions } = this.#options;
    for (const id of this.#newest.keys()) if (!nodes.has(id)) this.#newest.delete(id);
    const awaited: Promise<void>[] = [];
    for (const node of nodes.values()) {
      const beat = sessions.beatOf(node.nodeId);
      if (beat === null) continue;
      if (this.#mentionsTrouble(beat)) awaited.push(this.#requestOnce(node));
      else this.#note(node.nodeId, cleanReport(beat), clock.monotonicMs());
    }
    await Promise.all(awaited);
  }

  /** What is known of each registered disk now, without reports from before an index. */
  reports(metadata: Metadata, appliedIndexMin: number): Reports {
    const { sessions } = this.#options;
    const reports = new Map<string, ReplicaReport | 'Silent' | 'Down'>();
    for (const node of metadata.nodes.values()) {
      const disk = registeredDisk(metadata, node);
      if (disk === undefined) continue;
      const { nodeId, diskId, bootEpoch } = disk;
      const report = this.#recentReport(nodeId, appliedIndexMin);
      const isUp = sessions.isAlive(nodeId) && sessions.beatOf(nodeId)?.isDiskWritable !== false;
      const isOfThisStart = report?.diskId === diskId && report.bootEpoch === bootEpoch;
      if (isUp) reports.set(diskId, isOfThisStart ? report : 'Silent');
      else reports.set(diskId, 'Down');
    }
    return reports;
  }

  /** A stuck node does not know which replicas it should have. */
  #recentReport(id: NodeId, appliedIndexMin: number): ReplicaReport | undefined {
    const { clock, sessions } = this.#options;
    const newest = this.#newest.get(id);
    if (newest === undefined || sessions.isStuck(id)) return undefined;
    if (newest.report.appliedIndex < appliedIndexMin) return undefined;
    return clock.monotonicMs() - newest.atMs <= REPORT_AGE_MS_MAX ? newest.report : undefined;
  }

  #mentionsTrouble(beat: HeartbeatRequest): boolean {
    return (
      beat.isCatchingUp ||
      beat.incompleteCopies > 0 ||
      beat.damagedSegmentIds.length > 0 ||
      beat.behindNodeIds.some((id) => this.#options.sessions.isAlive(id))
    );
  }

  #requestOnce(node: NodeRecord): Promise<void> {
    return this.#requests.getOrInsertComputed(node.nodeId, () =>
      this.#request(node).finally(() => this.#requests.delete(node.nodeId)),
    );
  }

  async #request({ nodeId, peerAddress }: NodeRecord): Promise<void> {
    const { clock, rpc } = this.#options;
    const atMs = clock.monotonicMs();
    try {
      const report = await rpc.call(peerAddress, REPLICA_REPORT, null, REPORT_AGE_MS_MAX);
      this.#note(nodeId, report, atMs);
    } catch (error) {
      // The node becomes silent.
      if (!isWalrusError(error)) throw error;
    }
  }

  #note(id: NodeId, report: ReplicaReport, atMs: number): void {
    if (atMs >= (this.#newest.get(id)?.atMs ?? atMs)) this.#newest.set(id, { report, atMs });
  }
}

function cleanReport({ diskId, bootEpoch, appliedIndex }: HeartbeatRequest): ReplicaReport {
  const nothing = { sealed: [], followers: [], damaged: [], unlisted: [] };
  return { diskId, bootEpoch, appliedIndex, isExhaustive: true, ...nothing };
}
