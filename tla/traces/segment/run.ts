/** One recorded run: a simulated cluster with one partition, a writer, readers and faults. */
import assert from 'node:assert/strict';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { messageOf } from '../../../base/errors.ts';
import { between, pick } from '../../../base/system/random.ts';
import { offset } from '../../../base/units.ts';
import { SIM_STORAGE } from '../../../node/sim/simStorage.ts';
import { SimCluster, timingWith } from '../../../node/sim/simCluster.ts';
import type { NodeParts } from '../../../node/start/nodeParts.ts';
import type { SegmentRecord } from '../../../node/state/types.ts';
import { crcOf, splitBatches } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { Recording } from '../types.ts';
import { Faults } from './faults.ts';
import { REPLICAS_WANTED } from './metadataSteps.ts';
import { Probes } from './probes.ts';
import { Recorder } from './recorder.ts';

const PARTITION = { topic: 'traced', partition: 0 };
const ROUND_COUNT = 300;
const SETTLE_MS_MAX = 120_000;

class Run {
  readonly cluster: SimCluster;
  readonly recorder: Recorder;
  readonly #acknowledged: { at: number; checksum: number }[] = [];

  constructor(seed: number) {
    this.cluster = new SimCluster({
      seed,
      nodeCount: 3 + (seed % 3),
      config: { maxSegmentEntries: 6 },
      timing: timingWith('1s'),
      storage: seed % 2 === 0 ? SIM_STORAGE.usual : { ...SIM_STORAGE.journaled, isCold: false },
    });
    this.recorder = new Recorder(this.cluster);
    this.cluster.onFailed((_, error) => this.cluster.bugs.push(error));
  }

  async play(): Promise<void> {
    const { cluster } = this;
    await cluster.startAll();
    const [first] = this.#serving() as [NodeParts];
    await cluster.runUntil(
      () => first.raft.status().configuration.voters.length === 3,
      SETTLE_MS_MAX,
    );
    const replication = { replicas: REPLICAS_WANTED, ackQuorum: 2 };
    await cluster.settled(
      first.controller.topics.create({ name: PARTITION.topic, partitions: 1, replication }),
    );
    const faults = new Faults(cluster);
    for (let round = 0; round < ROUND_COUNT; round += 1) {
      if (round % 4 < 2) this.#append(round);
      await this.#runFor(between(cluster.random, 1, 40));
      this.#read();
      faults.strike(this.#segments());
    }
    faults.end();
    for (let waitedMs = 0; !this.#isSettled(); waitedMs += 200) {
      assert.ok(waitedMs < SETTLE_MS_MAX, 'The cluster does not recover');
      await this.#runFor(200);
    }
    this.#checkAcknowledged();
  }

  #runFor(durationMs: number): Promise<void> {
    return this.cluster.runWhile(() => {
      this.recorder.noteSyncs();
      return true;
    }, durationMs);
  }

  #serving(): NodeParts[] {
    return this.cluster.machines.flatMap(({ isServing, parts }) =>
      isServing ? (parts ?? []) : [],
    );
  }

  #segments(): SegmentRecord[] {
    return [...this.recorder.traces.values()]
      .map(({ current }) => current)
      .filter(({ state }) => state !== 'DELETED');
  }

  #isSettled(): boolean {
    const isWhole = ({ state, partialPlaces }: SegmentRecord): boolean =>
      state !== 'RECOVERING' && partialPlaces.length === 0;
    return (
      this.#serving().length === this.cluster.machines.length && this.#segments().every(isWhole)
    );
  }

  /** Through every node, so that a deposed leader gets records too. The others reject them. */
  #append(round: number): void {
    for (const { segments, self } of this.#serving()) {
      const builder = new RecordBatchBuilder({ maxBytes: 1024 });
      builder.appendValue(encodeUtf8(`round ${round} on node ${self.nodeId}`), round);
      const batch = builder.finish();
      const checksum = crcOf(batch);
      segments.append(PARTITION, batch, 'quorum', (_, result) => {
        if (result !== null) this.#acknowledged.push({ at: result.baseOffset, checksum });
      });
    }
  }

  /** Reads on from one node, as far as it believes that its replicas are committed. */
  #read(): void {
    const { host, metadata } = pick(this.cluster.random, this.#serving());
    for (const { segmentId, ensemble } of this.#segments()) {
      const known = metadata.state.segments.get(segmentId);
      if (known === undefined || !ensemble.some(({ diskId }) => diskId === host.diskId)) continue;
      this.recorder.at(segmentId, host.diskId, ({ trace, replica }) => {
        const from = offset(known.baseOffset + trace.seen.length);
        if (from >= host.highWatermark(known)) return;
        for (const batch of splitBatches(host.read(known, from, { maxBytes: 4096 }).bytes)) {
          trace.seen.push(trace.recordOf(batch));
          replica.emit('ReaderReads', { seen: [...trace.seen] });
        }
      });
    }
  }

  #checkAcknowledged(): void {
    for (const { at, checksum } of this.#acknowledged) {
      const segment = this.#segments().findLast(({ baseOffset }) => baseOffset <= at);
      if (segment === undefined) continue; // retention has deleted it
      const isKept = this.#serving().some(({ host }) => {
        const replica = host.replica(segment.segmentId);
        return (
          replica !== undefined &&
          at < replica.tail &&
          crcOf(replica.read(offset(at), offset(at + 1), 1).bytes) === checksum
        );
      });
      assert.ok(isKept, `The acknowledged record at offset ${at} is lost`);
    }
  }
}

export async function recordRun(seed: number): Promise<Recording> {
  const run = new Run(seed);
  const probes = new Probes(run.recorder);
  run.cluster.onOpened((_, parts) => probes.watchOffers(parts));
  // An assertion of the code may fail in a promise that nobody awaits.
  const noteBug = (error: unknown): void => void run.cluster.bugs.push(error);
  process.on('unhandledRejection', noteBug);
  const failure = await run.play().then(() => null, messageOf);
  process.off('unhandledRejection', noteBug);
  probes.remove();
  return {
    seed,
    failure,
    traces: [...run.recorder.traces.values()].map((trace) => trace.finish(seed)),
  };
}
