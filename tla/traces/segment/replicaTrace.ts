/** The steps of one disk in one segment. Offsets count from the segment's base. */
import type { Value } from '../types.ts';

/** What a start would find of a replica after a power cut. */
export interface Durable {
  readonly tail: number;
  readonly fenceEpoch: number;
}

export type Emit = (action: string, values?: Readonly<Record<string, Value>>) => void;

export class ReplicaTrace {
  readonly name: string;
  readonly emit: Emit;
  /** For each record, whether it is the leader's "own" or an "other". */
  log: readonly string[] = [];
  /** Its deletion has begun, and becomes a step once it is durable. */
  isDeleting = false;
  #synced = 0;
  #acknowledged = 0;
  #fence = 0;
  #durableFence = 0;
  /** Follows `#durableFence` one response at a time, because a sync can cover several fences. */
  #fenceSynced = 0;

  constructor(name: string, emit: Emit) {
    this.name = name;
    this.emit = (action, values) => emit(action, { disk: name, ...values });
  }

  get awaitsSync(): boolean {
    return this.#synced < this.log.length || this.#durableFence < this.#fence;
  }

  /** @param durable - null if the disk has no replica. */
  sync(durable: Durable | null): void {
    if (durable === null) return;
    // A copy creates its replica with a fence, which the specification leaves out.
    this.#durableFence = Math.max(this.#durableFence, Math.min(durable.fenceEpoch, this.#fence));
    if (durable.tail === this.#synced) return;
    this.#synced = durable.tail;
    this.emit('SyncLog', { synced: durable.tail });
  }

  endDeletion(): void {
    if (!this.isDeleting) return;
    if (this.log.length > 0) this.emit('ReplicaDeletes');
    this.isDeleting = false;
    this.log = [];
    this.#synced = 0;
  }

  acknowledge(durableTail: number): void {
    if (durableTail <= this.#acknowledged) return;
    this.#acknowledged = durableTail;
    this.emit('ReplicaAcks', { acknowledged: durableTail });
  }

  fence(epoch: number): void {
    if (epoch <= this.#fence) return;
    this.#fence = epoch;
    this.emit('ReplicaFences', { epoch });
  }

  syncFenceUpTo(epoch: number): void {
    const fenceSynced = Math.min(epoch, this.#durableFence);
    if (fenceSynced <= this.#fenceSynced) return;
    this.#fenceSynced = fenceSynced;
    this.emit('SyncFence', { fenceSynced });
  }

  crash(kept: Durable | null): void {
    this.syncFenceUpTo(Infinity);
    if (kept === null) this.endDeletion();
    this.isDeleting = false;
    // The specification keeps the fence of a deleted replica.
    this.#fence = Math.max(this.#fenceSynced, Math.min(this.#fence, kept?.fenceEpoch ?? 0));
    this.#resize(kept?.tail ?? 0);
    this.emit('Crash', { log: this.log, fence: this.#fence });
  }

  boot(tail: number): void {
    this.#resize(tail);
    this.emit('Boot', { log: this.log });
  }

  #resize(length: number): void {
    this.log = Array.from({ length }, (_, at) => this.log[at] ?? 'other');
  }
}
