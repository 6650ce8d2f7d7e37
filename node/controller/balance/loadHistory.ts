/** Turns the nodes' reports into the smoothed loads of partitions and nodes, in cores. Pure. */
import type { NodeId } from '../../../base/units.ts';
import type { ClientWork, LoadReport, Work } from '../../../protocol/peer/load.ts';
import { ROLES, estimateCpuMs } from '../../metrics/workCosts.ts';
import type { Role } from '../../metrics/workCosts.ts';
import type { Layout, Weight } from './loadSheet.ts';
import { MovingMedian } from './movingMedian.ts';

/** A node's load is shown as the mean of this many samples. */
const SHOWN_SAMPLES = 3;
/** Assumed where the partition is unknown. */
const USUAL_FOLLOWER_COUNT = 2;
/** Kafka clients refresh their metadata every five minutes, which is this many samples. */
const FOLLOWING_SAMPLES = 66;

export interface NodeReport extends LoadReport {
  readonly nodeId: NodeId;
  readonly zone: string;
}

export interface NodeLoad extends Readonly<Record<Role, number>> {
  readonly total: number;
  readonly busyPercent: number | null;
}

interface PartitionHistory {
  readonly leader: MovingMedian;
  readonly follower: MovingMedian;
  readonly forwarding: MovingMedian;
  readonly readersByZone: Map<string, MovingMedian>;
  /** Until this sample, clients may still use the nodes that it was moved from. */
  followedAt: number;
}

interface NodeHistory {
  readonly fixed: MovingMedian;
  /** The newest first. */
  readonly samples: readonly Record<Role, number>[];
  readonly busyPercent: number | null;
}

type Estimate = (work: Work, role: Role) => number;

/** Names a partition. A topic's name has no slash. */
export function formatKey(name: { readonly topic: string; readonly partition: number }): string {
  return `${name.topic}/${name.partition}`;
}

export class LoadHistory {
  readonly #partitions = new Map<string, PartitionHistory>();
  readonly #nodes = new Map<NodeId, NodeHistory>();
  #weights = new Map<string, Weight>();
  #nodeLoads = new Map<NodeId, NodeLoad>();
  #sampleCount = 0;

  get sampleCount(): number {
    return this.#sampleCount;
  }

  /** Of the partitions with lasting traffic. */
  get weights(): ReadonlyMap<string, Weight> {
    return this.#weights;
  }

  /** What no move takes from a node: forwarding for clients that stay, and unlisted partitions. */
  get fixedLoads(): Map<NodeId, number> {
    return new Map([...this.#nodes].map(([id, { fixed }]) => [id, fixed.value]));
  }

  /** The present load of each node that has reported. */
  get nodeLoads(): ReadonlyMap<NodeId, NodeLoad> {
    return this.#nodeLoads;
  }

  hasTraffic(key: string): boolean {
    return this.#partitions.has(key);
  }

  /** The forwarding that a move leaves behind ends soon, so it must not cause further moves. */
  noteMove(key: string): void {
    const history = this.#partitions.get(key);
    if (history !== undefined) history.followedAt = this.#sampleCount + FOLLOWING_SAMPLES;
  }

  /** Forgets all other nodes. */
  keepNodes(ids: readonly NodeId[]): void {
    for (const id of this.#nodes.keys()) if (!ids.includes(id)) this.#nodes.delete(id);
  }

  /** Adds one round of reports. */
  addSample(reports: readonly NodeReport[], findLayout: (key: string) => Layout | undefined): void {
    this.#beginSample(reports);
    const requestFactor = findRequestFactor(reports);
    for (const report of reports) {
      const estimate: Estimate = (work, role) =>
        estimateCpuMs(work, role, requestFactor) / report.durationMs;
      for (const work of report.partitions) {
        const key = formatKey(work);
        const layout = findLayout(key);
        if (layout !== undefined) this.#addWork(report, { key, layout, work }, estimate);
      }
      this.#addUnlisted(report, estimate);
    }
    this.#endSample();
  }

  #beginSample(reports: readonly NodeReport[]): void {
    const byNode = new Map(reports.map((report) => [report.nodeId, report]));
    for (const id of new Set([...this.#nodes.keys(), ...byNode.keys()])) {
      const { fixed = new MovingMedian(), samples = [], busyPercent } = this.#nodes.get(id) ?? {};
      this.#nodes.set(id, {
        fixed,
        samples: [createRoleLoads(), ...samples].slice(0, SHOWN_SAMPLES),
        busyPercent: byNode.get(id)?.busyPercent ?? busyPercent ?? null,
      });
    }
  }

  #addWork(
    { nodeId, zone }: NodeReport,
    { key, layout, work }: { key: string; layout: Layout; work: ClientWork },
    estimate: Estimate,
  ): void {
    const history = this.#findHistory(key);
    const leading = estimate(work.written, 'leader');
    const following = estimate(work.written, 'follower');
    const reading = estimate(work.read, 'reader');
    const isLeader = nodeId === layout.leader;
    const isMember = layout.members.includes(nodeId);
    const forwarding =
      (isLeader ? 0 : estimate(work.written, 'forwarding')) +
      (isMember ? 0 : estimate(work.read, 'forwarding'));
    history.leader.add(leading);
    history.follower.add(following);
    if (reading > 0) findReaders(history, zone, isLeader).add(reading);
    this.#findForwarding(history, layout, nodeId)?.add(forwarding);
    this.#charge(layout.leader, 'leader', leading);
    for (const id of layout.members)
      if (id !== layout.leader) this.#charge(id, 'follower', following);
    this.#charge(isMember ? nodeId : layout.leader, 'reader', reading);
    this.#charge(nodeId, 'forwarding', forwarding);
  }

  /**
   * Clients of the advertised leader follow it to any node. As a fixed load, their forwarding would
   * make every other node look like a better place for the partition.
   */
  #findForwarding(history: PartitionHistory, layout: Layout, id: NodeId): MovingMedian | undefined {
    if (id === layout.members[0]) return history.forwarding;
    return this.#sampleCount >= history.followedAt ? this.#nodes.get(id)?.fixed : undefined;
  }

  /** Assumes that the node leads these partitions, and follows its share of such ones. */
  #addUnlisted({ nodeId, others }: NodeReport, estimate: Estimate): void {
    const loads = [
      ['leader', estimate(others.written, 'leader')],
      ['follower', USUAL_FOLLOWER_COUNT * estimate(others.written, 'follower')],
      ['reader', estimate(others.read, 'reader')],
    ] as const;
    for (const [role, cores] of loads) {
      this.#charge(nodeId, role, cores);
      this.#nodes.get(nodeId)?.fixed.add(cores);
    }
  }

  #charge(id: NodeId, role: Role, cores: number): void {
    const sample = this.#nodes.get(id)?.samples[0];
    if (sample !== undefined) sample[role] += cores;
  }

  #findHistory(key: string): PartitionHistory {
    return this.#partitions.getOrInsertComputed(key, () => ({
      leader: new MovingMedian(),
      follower: new MovingMedian(),
      forwarding: new MovingMedian(),
      readersByZone: new Map<string, MovingMedian>(),
      followedAt: 0,
    }));
  }

  #endSample(): void {
    this.#sampleCount += 1;
    this.#weights = new Map();
    this.#nodeLoads = new Map([...this.#nodes].map(([id, node]) => [id, averageSamples(node)]));
    for (const { fixed } of this.#nodes.values()) fixed.endSample();
    for (const [key, { leader, follower, forwarding, readersByZone: zones }] of this.#partitions) {
      leader.endSample();
      follower.endSample();
      forwarding.endSample();
      const readersByZone = new Map<string, number>();
      for (const [zone, readers] of zones) {
        readers.endSample();
        if (readers.value > 0) readersByZone.set(zone, readers.value);
        else if (readers.isEmpty) zones.delete(zone);
      }
      if (leader.value > 0 || readersByZone.size > 0)
        this.#weights.set(key, {
          leader: leader.value,
          follower: follower.value,
          forwarding: forwarding.value,
          readersByZone,
        });
      else if (leader.isEmpty && zones.size === 0) this.#partitions.delete(key);
    }
  }
}

/** Readers at the leader are taken to follow it, unless they were in its zone before it was. */
function findReaders(history: PartitionHistory, zone: string, isLeader: boolean): MovingMedian {
  const known = history.readersByZone.get(zone);
  if (isLeader && (known?.value ?? 0) === 0) return history.leader;
  const readers = known ?? new MovingMedian();
  history.readersByZone.set(zone, readers);
  return readers;
}

/**
 * A busy loop handles many requests in one turn, so their cost approaches one core and never
 * exceeds it. The factor is the same for all nodes, or it would hide their differences.
 */
function findRequestFactor(reports: readonly LoadReport[]): number {
  const estimate: Estimate = (work, role) =>
    estimateCpuMs(work, role) - estimateCpuMs(work, role, 0);
  let cores = 0;
  for (const { partitions, others, durationMs } of reports) {
    for (const { written, read } of [...partitions, others]) {
      const followersMs = USUAL_FOLLOWER_COUNT * estimate(written, 'follower');
      cores += (estimate(written, 'leader') + followersMs + estimate(read, 'reader')) / durationMs;
    }
  }
  return 1 / (1 + cores / reports.length);
}

function createRoleLoads(): Record<Role, number> {
  return { leader: 0, follower: 0, reader: 0, forwarding: 0 };
}

function averageSamples({ samples, busyPercent }: NodeHistory): NodeLoad {
  const mean = createRoleLoads();
  for (const sample of samples)
    for (const role of ROLES) mean[role] += sample[role] / samples.length;
  return { ...mean, total: ROLES.reduce((sum, role) => sum + mean[role], 0), busyPercent };
}
