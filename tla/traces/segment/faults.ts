/**
 * What goes wrong in a recorded run. Most faults aim at a segment that is being written or
 * recovered.
 */
import { between, chance, pick, type Random } from '../../../base/system/random.ts';
import type { Machine, SimCluster } from '../../../node/sim/simCluster.ts';
import { CRASH_ONLY, NO_FAULTS } from '../../../node/sim/simDisk.ts';
import { CALM_NETWORK } from '../../../node/sim/simNetwork.ts';
import type { Command } from '../../../node/state/commands.ts';
import type { SegmentRecord } from '../../../node/state/types.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';

export class Faults {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  #hasLostDisk = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#random = cluster.random.fork();
    cluster.network.faults = {
      lossProbability: 0.02,
      duplicateProbability: 0.03,
      delayMs: { min: 0.1, max: 6 },
      slowProbability: 0.02,
      slowMs: 300,
    };
    for (const { disk } of cluster.machines) {
      const crashes = chance(this.#random, 0.7) ? CRASH_ONLY : NO_FAULTS;
      disk.faults = {
        ...crashes,
        syncMs: { min: 1, max: 12 },
        slowSyncProbability: 0.03,
        slowSyncMs: { min: 20, max: 200 },
      };
    }
  }

  end(): void {
    this.#cluster.network.faults = CALM_NETWORK;
    this.#cluster.network.heal();
  }

  /** Called after each short while. */
  strike(segments: readonly SegmentRecord[]): void {
    const random = this.#random;
    const unsealed = segments.filter(({ endOffset }) => endOffset === null);
    const segment = pick(random, unsealed);
    const member = this.#machine(pick(random, segment.ensemble));
    const isRecovering = segment.state === 'RECOVERING';
    if (chance(random, isRecovering ? 0.04 : 0.015)) this.#crash(member);
    if (chance(random, isRecovering ? 0.05 : 0.002)) this.#deposeCoordinator();
    if (chance(random, 0.04)) this.#cut(this.#machine(segment.leader), member);
    // As if a live leader had been taken for dead, or another coordinator had begun.
    if (chance(random, 0.03))
      this.#propose({
        type: 'BeginRecovery',
        segmentId: segment.segmentId,
        epoch: segment.epoch + 1,
      });
    if (chance(random, 0.1)) this.#changeSealed(pick(random, segments));
  }

  #machine({ nodeId }: { readonly nodeId: number }): Machine {
    return this.#cluster.machines[nodeId - 1] as Machine;
  }

  #coordinator(): Machine | undefined {
    return this.#cluster.machines.find(({ parts }) => parts?.metadata.isLeader === true);
  }

  #crash(machine: Machine): void {
    const cluster = this.#cluster;
    const absentCount = cluster.machines.filter(({ isServing }) => !isServing).length;
    if (!machine.isServing || absentCount > 1) return;
    cluster.crash(machine);
    if (!this.#hasLostDisk && absentCount === 0 && chance(this.#random, 0.2)) {
      this.#hasLostDisk = true;
      machine.disk.wipe();
      machine.replaceDisk = true;
    }
    cluster.scheduler.schedule(pick(this.#random, [5, 50, 300, 1500]), () => {
      if (!machine.isRunning) cluster.start(machine);
    });
  }

  #cut({ address: from }: Machine, { address: to }: Machine): void {
    const { network, scheduler } = this.#cluster;
    const passing = Object.values(MESSAGE_KIND).filter((kind) => kind !== MESSAGE_KIND.REPLICATION);
    network.cut(from, to, chance(this.#random, 0.8) ? passing : []);
    scheduler.schedule(between(this.#random, 50, 800), () => network.heal(from, to));
  }

  #deposeCoordinator(): void {
    const raft = this.#coordinator()?.parts?.raft;
    raft
      ?.transferLeadership(pick(this.#random, raft.status().configuration.voters).id)
      .catch(() => undefined);
  }

  #changeSealed({
    segmentId,
    state,
    ensemble,
    topic,
    topicId,
    partition,
    baseOffset,
  }: SegmentRecord): void {
    const nodes = this.#coordinator()?.parts?.metadata.state.nodes;
    if (state !== 'SEALED' || nodes === undefined || nodes.size === 0) return;
    const { nodeId, diskId } = pick(this.#random, [...nodes.values()]);
    this.#propose(
      chance(this.#random, 0.9)
        ? {
            type: 'PlanMove',
            segmentId,
            from: pick(this.#random, ensemble),
            to: { nodeId, diskId },
          }
        : { type: 'AdvanceLogStart', topic, topicId, partition, logStartOffset: baseOffset },
    );
  }

  /** A fault that does not come about is no loss. */
  #propose(command: Command): void {
    this.#coordinator()
      ?.parts?.metadata.propose(command)
      .catch(() => undefined);
  }
}
