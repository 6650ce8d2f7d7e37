/**
 * Keeps non-idempotent Kafka producers on the node that they write through (O5). A client that
 * learns of a new leader sends to it at once, and those batches would overtake the ones still on
 * their way through the old node. So that node pins the partition, and all nodes name it as the
 * leader in Metadata until its producers are gone.
 */
import type { Timer } from '../../../base/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { innerMap } from '../../../base/innerMap.ts';
import type { NodeId } from '../../../base/units.ts';
import { ANNOUNCE_PINS } from '../../../protocol/peer/forwarding.ts';
import type { Pin } from '../../../protocol/peer/forwarding.ts';
import type { SegmentRecord } from '../../state/types.ts';
import type { ServerContext } from '../../start/serverContext.ts';

/** An unused pin lasts twice the clients' default `metadata.max.age.ms`, so all have seen it. */
const PIN_IDLE_MS_MAX = 600_000;
/** The least time between two announcements. */
const ANNOUNCE_GAP_MS = 10;
/** How often pins are announced again, for lost messages and restarted nodes. */
const ANNOUNCE_INTERVAL_MS = 2000;
/** How long an announcement holds. */
const ANNOUNCEMENT_MS_MAX = 30_000;

/** By topic id and partition. */
type Pins<Each> = Map<number, Map<number, Each>>;

/** A connection that writes through this node. */
export interface PinHolder {
  readonly isOpen: boolean;
}

interface OwnPin extends Pin {
  readonly holders: Set<PinHolder>;
  usedMs: number;
}

export class LeaderPins {
  readonly #context: ServerContext;
  readonly #own: Pins<OwnPin> = new Map();
  readonly #announced = new Map<NodeId, { readonly pins: Pins<Pin>; readonly heardMs: number }>();
  #timer: Timer | null = null;
  #isChanged = false;
  #sentMs = -Infinity;

  constructor(context: ServerContext) {
    this.#context = context;
    context.parts.rpc.handle(ANNOUNCE_PINS, (request, from) => {
      const pins: Pins<Pin> = new Map();
      for (const pin of request.pins) innerMap(pins, pin.topicId).set(pin.partition, pin);
      this.#announced.set(from.nodeId as NodeId, { pins, heardMs: context.clock.monotonicMs() });
      return null;
    });
  }

  /** A connection has sent a batch without a producer id to the partition of an open segment. */
  hold({ topicId, partition, segmentId }: SegmentRecord, holder: PinHolder): void {
    const usedMs = this.#context.clock.monotonicMs();
    const pins = innerMap(this.#own, topicId);
    const known = pins.get(partition);
    if (known !== undefined) {
      known.usedMs = usedMs;
      known.holders.add(holder);
      return;
    }
    pins.set(partition, {
      topicId,
      partition,
      since: segmentId,
      usedMs,
      holders: new Set([holder]),
    });
    if (!this.#isChanged) this.#announceIn(Math.max(0, this.#sentMs + ANNOUNCE_GAP_MS - usedMs));
    this.#isChanged = true;
  }

  /** The live node with the oldest pin on a partition, if there is one. */
  nodeOf(topicId: number, partition: number): NodeId | undefined {
    const { clock, parts } = this.#context;
    const own = this.#own.get(topicId)?.get(partition);
    const found = own === undefined ? [] : [{ nodeId: parts.self.nodeId, since: own.since }];
    for (const [nodeId, { pins, heardMs }] of this.#announced) {
      const pin = pins.get(topicId)?.get(partition);
      if (pin === undefined || !parts.session.aliveNodeIds.has(nodeId)) continue;
      if (clock.monotonicMs() - heardMs < ANNOUNCEMENT_MS_MAX)
        found.push({ nodeId, since: pin.since });
    }
    found.sort((a, b) => (a.since === b.since ? a.nodeId - b.nodeId : a.since - b.since));
    return found[0]?.nodeId;
  }

  /** The node is stopping: its producers have to find another one. */
  stop(): void {
    if (this.#own.size === 0) return;
    this.#timer?.cancel();
    this.#own.clear();
    this.#announce();
  }

  #announceIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#context.clock.setTimer(delayMs, () => this.#announce());
  }

  #announce(): void {
    const { rpc, self, metadata } = this.#context.parts;
    this.#isChanged = false;
    this.#sentMs = this.#context.clock.monotonicMs();
    this.#dropUnused();
    const pins = [...this.#own.values()].flatMap((partitions) => [...partitions.values()]);
    for (const { nodeId, peerAddress } of metadata.metadata.nodes.values()) {
      if (nodeId === self.nodeId) continue;
      rpc
        .call(peerAddress, ANNOUNCE_PINS, { pins }, ANNOUNCE_INTERVAL_MS)
        .catch((error: unknown) => {
          if (!isWalrusError(error)) throw error; // otherwise, the next announcement makes up for it
        });
    }
    if (pins.length > 0) this.#announceIn(ANNOUNCE_INTERVAL_MS);
  }

  #dropUnused(): void {
    const nowMs = this.#context.clock.monotonicMs();
    for (const [topicId, pins] of this.#own) {
      for (const [partition, pin] of pins) if (!isInUse(pin, nowMs)) pins.delete(partition);
      if (pins.size === 0) this.#own.delete(topicId);
    }
  }
}

/** Also forgets closed connections. Their last batches may still be queued for a moment. */
function isInUse({ holders, usedMs }: OwnPin, nowMs: number): boolean {
  for (const holder of holders) if (!holder.isOpen) holders.delete(holder);
  return nowMs - usedMs < (holders.size > 0 ? PIN_IDLE_MS_MAX : ANNOUNCE_INTERVAL_MS);
}
