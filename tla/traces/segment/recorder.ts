/**
 * Follows the disks and the metadata of a simulated cluster. It never asks a node what is durable:
 * it opens a second engine on a copy of the bytes that the simulated disk has synced.
 */
import { SeededRandom } from '../../../base/system/random.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import type { Machine, SimCluster } from '../../../node/sim/simCluster.ts';
import { SimDisk } from '../../../node/sim/simDisk.ts';
import type { Command } from '../../../node/state/commands.ts';
import type { Metadata } from '../../../node/state/types.ts';
import { openStorage } from '../../../node/storage/engine.ts';
import type { Replica, StorageEngine } from '../../../node/storage/types.ts';
import { followCommand } from './metadataSteps.ts';
import type { Durable, ReplicaTrace } from './replicaTrace.ts';
import { SegmentTrace } from './segmentTrace.ts';

interface RunningDisk {
  readonly machine: Machine;
  readonly storage: StorageEngine;
  /** When it was last examined. */
  syncCount: number;
}

export interface Place {
  readonly trace: SegmentTrace;
  readonly replica: ReplicaTrace;
}

function durableEngine({ machine, storage }: RunningDisk): StorageEngine {
  const clock = new ManualClock();
  const random = new SeededRandom(1);
  const disk = new SimDisk({ random, clock });
  disk.restoreState(machine.disk.snapshotState());
  return openStorage({ disk, clock, random, expected: { clusterId: storage.identity.clusterId } });
}

function stateIn(engine: StorageEngine, trace: SegmentTrace): Durable | null {
  const found = engine.replica(trace.opened.segmentId);
  return found === undefined
    ? null
    : { tail: trace.relative(found.tail), fenceEpoch: found.fenceEpoch };
}

export class Recorder {
  /** By segment id. */
  readonly traces = new Map<number, SegmentTrace>();
  /** By disk id. */
  readonly #running = new Map<string, RunningDisk>();
  #appliedIndex = 0;

  constructor(cluster: SimCluster) {
    cluster.onOpened((machine, { storage }) => {
      const { diskId } = storage.identity;
      this.#running.set(diskId, { machine, storage, syncCount: -1 });
      for (const { trace, replica } of this.#placesOn(diskId))
        replica.boot(stateIn(storage, trace)?.tail ?? 0);
    });
    cluster.onEnded(() => {
      this.noteSyncs();
      for (const [diskId, disk] of this.#running)
        if (!disk.machine.isRunning) this.#cutPower(diskId, disk);
    });
  }

  /** So that it is known at once what survives, however the process has ended. */
  #cutPower(diskId: string, disk: RunningDisk): void {
    this.#running.delete(diskId);
    disk.machine.disk.crash();
    const engine = durableEngine(disk);
    for (const { trace, replica } of this.#placesOn(diskId)) replica.crash(stateIn(engine, trace));
  }

  #placesOn(diskId: string): Place[] {
    return [...this.traces.values()]
      .filter(({ replicas }) => replicas.has(diskId))
      .map((trace) => ({ trace, replica: trace.on(diskId) }));
  }

  noteSyncs(): void {
    for (const [diskId, disk] of this.#running) {
      const { syncs } = disk.machine.disk.counts;
      if (syncs === disk.syncCount) continue;
      disk.syncCount = syncs;
      const places = this.#placesOn(diskId);
      if (!places.some(({ replica }) => replica.awaitsSync)) continue;
      const engine = durableEngine(disk);
      for (const { trace, replica } of places) replica.sync(stateIn(engine, trace));
    }
  }

  /**
   * Records something that a running disk does in a segment, after the syncs that came before it.
   */
  at(segmentId: number, diskId: string, record: (place: Place) => void): void {
    const trace = this.traces.get(segmentId);
    if (trace === undefined || !this.#running.has(diskId)) return;
    this.noteSyncs();
    record({ trace, replica: trace.on(diskId) });
  }

  /** The node believes that a deletion is durable. */
  noteDeletion(segmentId: number, diskId: string): void {
    this.at(segmentId, diskId, ({ trace, replica }) => {
      const disk = this.#running.get(diskId);
      if (disk !== undefined && stateIn(durableEngine(disk), trace) === null) replica.endDeletion();
    });
  }

  diskIdOf(replica: Replica): string {
    return (
      [...this.#running].find(
        ([, { storage }]) => storage.replica(replica.segmentId) === replica,
      )?.[0] ?? ''
    );
  }

  /** The specification's register changes when the first node applies a command. */
  noteCommand(index: number, command: Command, metadata: Metadata): void {
    if (index <= this.#appliedIndex) return;
    this.#appliedIndex = index;
    for (const trace of this.traces.values()) followCommand(trace, command, metadata);
    for (const segment of metadata.segments.values()) {
      if (!this.traces.has(segment.segmentId))
        this.traces.set(
          segment.segmentId,
          new SegmentTrace(segment, (id) => this.#running.has(id)),
        );
    }
  }
}
