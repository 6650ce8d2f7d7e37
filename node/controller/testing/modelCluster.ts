/** The pure parts of balancing and placement, on nodes in three zones that only count requests. */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/units.ts';
import { estimateCpuMs } from '../../metrics/workCosts.ts';
import { LoadHistory } from '../balance/loadHistory.ts';
import type { NodeReport } from '../balance/loadHistory.ts';
import { SAMPLE_INTERVAL_MS } from '../balance/loadPoll.ts';
import type { Layout } from '../balance/loadSheet.ts';
import type { BalanceView, Move } from '../balance/movePlanner.ts';
import { MovePolicy } from '../balance/movePolicy.ts';
import { toLayout } from '../balance/openPartitions.ts';
import { Pressure } from '../balance/pressure.ts';
import { choosePlacement, withSegment } from '../placement/placement.ts';
import type { Candidate, Placement, Predecessor } from '../placement/placement.ts';
import { candidate } from './candidate.ts';

const REPLICATION = { replicas: 3, ackQuorum: 2 };
const NO_WORK = countWork(0);

export class ModelCluster {
  policy = new MovePolicy();
  readonly moves: Move[] = [];
  /** By partition. */
  readonly layouts: Layout[] = [];
  nodes: readonly Candidate[] = [];
  saturatedIds: NodeId[] = [];
  /** How much busier the loops are than the counts suggest. By default, any load is pressure. */
  slowdown = 20;
  isPaused = false;
  nowMs = 0;
  readonly #history = new LoadHistory();
  readonly #pressure = new Pressure();
  readonly #placements: Placement[] = [];

  constructor(nodeCount: number, partitionCount: number) {
    this.grow(nodeCount);
    for (let at = 0; at < partitionCount; at += 1) this.#place(at, null);
  }

  grow(nodeCount: number, rest: Partial<Candidate> = {}): void {
    for (let id = this.nodes.length + 1; id <= nodeCount; id += 1)
      this.nodes = [...this.nodes, candidate(id, { zone: `zone-${id % 3}`, ...rest })];
  }

  /** @param rates - The requests per second of each partition. */
  run(forMs: number, rates: readonly number[]): void {
    for (let ms = 0; ms < forMs; ms += SAMPLE_INTERVAL_MS) {
      this.nowMs += SAMPLE_INTERVAL_MS;
      const reports = this.#report(rates);
      this.#pressure.addSample(reports);
      this.#history.addSample(reports, (key) => this.#getLayout(key));
      for (const move of this.policy.next(this.#view(), this.nowMs, this.isPaused))
        this.#apply(move);
    }
  }

  /** The load of the busiest node, over the mean. */
  measureSkew(rates: readonly number[]): number {
    const loads = this.#measureLoads(rates);
    return (Math.max(...loads) * loads.length) / loads.reduce((a, b) => a + b);
  }

  /** The CPU time of each node, in ms per second. */
  #measureLoads(rates: readonly number[]): number[] {
    const loads = this.nodes.map(() => 0);
    for (const [at, { leader, members }] of this.layouts.entries()) {
      for (const id of members) {
        const cost = estimateCpuMs(
          countWork(rates[at] ?? 0),
          id === leader ? 'leader' : 'follower',
        );
        loads[id - 1] = (loads[id - 1] ?? 0) + cost;
      }
    }
    return loads;
  }

  /** Rolls a partition over to its second member, while its clients stay with the first. */
  rotate(at: number): void {
    const { leader, members: order } = this.#getLayout(`t/${at}`);
    const wanted = { leader: assertDefined(order[1], 'It has followers'), members: order };
    this.#place(at, { leader, order, isAvoided: true, wanted });
  }

  /** Clients write to the advertised leader, as Kafka's do. */
  #report(rates: readonly number[]): NodeReport[] {
    const written = rates.map((rate, partition) => {
      return { topic: 't', partition, written: countWork(rate), read: NO_WORK };
    });
    const byNode = Map.groupBy(written, ({ partition }) => this.layouts[partition]?.members[0]);
    const loads = this.#measureLoads(rates);
    return this.nodes.map(({ place: { nodeId }, zone }) => ({
      nodeId,
      zone,
      durationMs: 1000,
      busyPercent: this.saturatedIds.includes(nodeId)
        ? 100
        : Math.min(100, (this.slowdown * (loads[nodeId - 1] ?? 0)) / 10),
      partitions: byNode.get(nodeId) ?? [],
      others: { written: NO_WORK, read: NO_WORK },
    }));
  }

  #view(): BalanceView {
    const history = this.#history;
    const byLeader = Map.groupBy(this.layouts.entries(), ([, { leader }]) => leader);
    return {
      nodes: this.nodes,
      loaded: [...history.weights].map(([key, weight]) => {
        return { key, topic: 't', weight, layout: this.#getLayout(key) };
      }),
      fixedLoads: history.fixedLoads,
      isStrained: this.saturatedIds.length > 0,
      pressuredIds: this.#pressure.pressuredIds,
      saturatedIds: this.saturatedIds,
      lapsedIds: [],
      listPreferred: (id) =>
        (byLeader.get(id) ?? []).map(([at, layout]) => {
          return { key: `t/${at}`, topic: 't', layout, isIdle: false, hasKafkaWriters: true };
        }),
      listDisplaced: () => [],
      mayMove: () => true,
    };
  }

  #getLayout(key: string): Layout {
    return assertDefined(this.layouts[parsePartition(key)], 'The partition exists');
  }

  #apply(move: Move): void {
    const { key, layout: wanted } = move;
    const { leader, members: order } = this.#getLayout(key);
    this.#place(parsePartition(key), { leader, order, isAvoided: true, isKafka: true, wanted });
    const { members } = this.#getLayout(key);
    const isGranted = wanted.members.every((id, at) => members[at] === id);
    assert(isGranted, 'The planner only wants what the placement rule allows');
    this.moves.push(move);
  }

  #place(at: number, previous: Predecessor | null): void {
    const placement = choosePlacement(this.nodes, REPLICATION, previous);
    this.nodes = withSegment(this.nodes, placement, this.#placements[at] ?? null);
    this.#placements[at] = placement;
    this.layouts[at] = toLayout(placement);
  }
}

function parsePartition(key: string): number {
  return Number(key.slice('t/'.length));
}

function countWork(requestCount: number): NodeReport['others']['read'] {
  return { milliRequests: 1000 * requestCount, batches: requestCount, bytes: 1000 * requestCount };
}
