/**
 * The steps of one segment. The leader's disk is m1, other members m2 and m3, and the rest s1 and
 * on.
 */
import type { Found } from '../../../node/controller/recovery/recoveryCopies.ts';
import type { SegmentRecord } from '../../../node/state/types.ts';
import { baseOffsetOf, crcOf } from '../../../protocol/recordBatch.ts';
import type { Step, Trace } from '../types.ts';
import { ReplicaTrace, type Emit } from './replicaTrace.ts';

/** Bounds are rounded up to this, so that most traces share a run of TLC. */
const BOUND_UNIT = 20;

export class SegmentTrace {
  /** As it was opened. */
  readonly opened: SegmentRecord;
  /** As the most advanced node has it. */
  current: SegmentRecord;
  /** By disk id. */
  readonly replicas = new Map<string, ReplicaTrace>();
  readonly seen: string[] = [];
  readonly #isUp: (diskId: string) => boolean;
  #steps: Step[] = [];
  /** Of the leader's batches, by offset. */
  readonly #checksums = new Map<number, number>();
  #committed = 0;

  readonly emit: Emit = (action, values) => void this.#steps.push({ action, ...values });

  constructor(segment: SegmentRecord, isUp: (diskId: string) => boolean) {
    this.opened = segment;
    this.current = segment;
    this.#isUp = isUp;
    for (const { diskId } of [segment.leader, ...segment.ensemble]) this.on(diskId);
  }

  /** A disk joins the trace when it is first involved. */
  on(diskId: string): ReplicaTrace {
    const known = this.replicas.get(diskId);
    if (known !== undefined) return known;
    const number = this.replicas.size + 1;
    const spareNumber = number - this.opened.ensemble.length;
    const replica = new ReplicaTrace(spareNumber > 0 ? `s${spareNumber}` : `m${number}`, this.emit);
    this.replicas.set(diskId, replica);
    if (!this.#isUp(diskId)) replica.crash(null);
    return replica;
  }

  relative(at: number): number {
    return at - this.opened.baseOffset;
  }

  recordOf(batch: Uint8Array): string {
    return this.#checksums.get(baseOffsetOf(batch)) === crcOf(batch) ? 'own' : 'other';
  }

  number(batch: Uint8Array): void {
    this.#checksums.set(baseOffsetOf(batch), crcOf(batch));
    this.emit('LeaderAppends', { numbered: this.relative(baseOffsetOf(batch)) + 1 });
  }

  commit(highWatermark: number): void {
    while (this.#committed < this.relative(highWatermark)) {
      this.#committed += 1;
      this.emit('LeaderCommits', { committed: this.#committed });
    }
  }

  /** Whether a step with these values has been recorded. */
  has(values: Step): boolean {
    const fields = Object.entries(values);
    return this.#steps.some((step) => fields.every(([name, value]) => step[name] === value));
  }

  /** A repeated message changes nothing, and so is no step. */
  emitOnce(step: Step): void {
    if (!this.has(step)) this.#steps.push(step);
  }

  /** In the specification, a response that is lost or comes too late is one that was never sent. */
  decide(epoch: number, { evidence, end }: Found): void {
    const disks = evidence.map(({ place }) => this.on(place.diskId).name);
    const isUnused = (step: Step): boolean =>
      step.action === 'ReplicaReports' &&
      step['epoch'] === epoch &&
      !disks.some((disk) => disk === step['disk']);
    this.#steps = this.#steps.filter((step) => !isUnused(step));
    this.emit('Decide', { epoch, evidence: disks, decided: this.relative(end.tail) });
  }

  finish(seed: number): Trace {
    const { segmentId, ensemble, ackQuorum } = this.opened;
    const bound = (used: number): string => String(BOUND_UNIT * Math.ceil((used + 1) / BOUND_UNIT));
    const constants = {
      Members: `{${ensemble.map((_, at) => `"m${at + 1}"`).join(', ')}}`,
      W: String(ackQuorum),
      MaxOffset: bound(this.#checksums.size),
      MaxEpoch: bound(this.current.epoch),
    };
    return { seed, name: `segment ${segmentId}`, constants, steps: this.#steps };
  }
}
