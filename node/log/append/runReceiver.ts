/**
 * The leader's end of a run: the batches that another node sends to one segment, numbered from 0.
 *
 * Invariants (O1, O2):
 * - Batches are appended in the order of their indexes, each at most once, however the network
 *   loses, duplicates or reorders them.
 * - Once a batch is cut off, so are all later ones. Otherwise they would overtake its retry.
 */
import { copyOf } from '../../../base/binary/copy.ts';
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { OrderedAppend, BatchVerdict } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import {
  admissionOf,
  appendAsLeader,
  barrierError,
  timeoutError,
  verdictOf,
} from './leaderAppend.ts';
import type { OnVerdict } from './leaderAppend.ts';
import { STALL_MS_MAX, notServed } from './stall.ts';

type Context = ServerContext<
  'background' | 'markers' | 'metadata' | 'rpc' | 'segments' | 'session'
>;

interface Slot {
  /** The request until its turn comes. */
  held: OrderedAppend | null;
  verdict: BatchVerdict | null;
  /** The callbacks of the request and of its latest probe or duplicate. */
  readonly callbacks: OnVerdict[];
  timer: Timer | null;
  /** A metadata barrier has begun and ended since the batch arrived. */
  isFresh: boolean;
}

export class RunReceiver {
  /** What all requests of the run have in common. */
  readonly id: Pick<OrderedAppend, 'sender' | 'run' | 'segmentId' | 'topic' | 'partition'>;
  readonly #context: Context;
  /** By index. The sender's window bounds them. */
  readonly #slots = new Map<number, Slot>();
  #settledBelow = 0;
  #next = 0;
  /** The verdict for `#next` and all above it. */
  #cutOff: BatchVerdict | null = null;
  #isRefreshing = false;

  constructor(context: Context, { sender, run, segmentId, topic, partition }: OrderedAppend) {
    this.#context = context;
    this.id = { sender, run, segmentId, topic, partition };
  }

  /** Whether a batch waits for the segment to open, or for its transaction. */
  get isHolding(): boolean {
    return this.#slots.has(this.#next);
  }

  /** Takes a batch, which is valid during the call only, or a probe. */
  receive(request: OrderedAppend, done: OnVerdict): void {
    const { index, batch } = request;
    this.#forget(request.settledBelow);
    if (batch.length === 0 && index >= this.#next && !this.isHolding) {
      this.cutOff(new WalrusError('NOT_LEADER', 'A forwarded batch did not reach the leader'));
    }
    const known = this.#slots.get(index);
    if (known !== undefined) {
      if (known.verdict === null) known.callbacks[1] = done;
      else done(known.verdict);
    } else if (index < this.#next) {
      done(obsolete());
    } else if (this.#cutOff !== null) {
      done(this.#cutOff);
    } else if (batch.length > 0) {
      this.#accept(request, done);
    }
  }

  #forget(below: number): void {
    const end = Math.min(below, this.#next);
    for (; this.#settledBelow < end; this.#settledBelow += 1)
      this.#slots.delete(this.#settledBelow);
  }

  #accept(request: OrderedAppend, done: OnVerdict): void {
    const slot: Slot = {
      held: request,
      verdict: null,
      callbacks: [done],
      timer: null,
      isFresh: false,
    };
    this.#slots.set(request.index, slot);
    this.appendReady();
    if (slot.held === null) return;
    slot.held = { ...request, batch: copyOf(request.batch) };
    const { clock, segments } = this.#context;
    const holdMs = Math.min(request.holdMs ?? request.timeoutMs, STALL_MS_MAX);
    slot.timer = clock.setTimer(holdMs, () => {
      this.cutOff(notServed(this.id, segments.obstacleOf(this.id)));
    });
  }

  /** Appends the batches whose turn has come. */
  appendReady(): void {
    const { segmentId } = this.id;
    for (;;) {
      const slot = this.#slots.get(this.#next);
      const request = slot?.held ?? null;
      if (slot === undefined || request === null) return;
      const admission = admissionOf(this.#context, segmentId, request.batch, slot.isFresh);
      if (admission === 'Opening') return;
      if (admission === 'Refresh') {
        if (!this.#isRefreshing) void this.#refresh();
        return;
      }
      if (admission === 'Accept') this.#append(slot, request);
      else this.#reject(slot, admission);
    }
  }

  /** One barrier serves all the batches that wait when it begins. */
  async #refresh(): Promise<void> {
    const waiting = [...this.#slots.values()].filter(({ held }) => held !== null);
    this.#isRefreshing = true;
    try {
      await this.#context.metadata.barrier();
      for (const slot of waiting) slot.isFresh = true;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.cutOff(barrierError(error));
    }
    this.#isRefreshing = false;
    this.appendReady();
  }

  #reject(slot: Slot, error: WalrusError): void {
    const verdict = verdictOf(error);
    if (verdict.type === 'Failed') this.#next += 1;
    this.#decide(slot, verdict);
  }

  #append(slot: Slot, { batch, acks, timeoutMs }: OrderedAppend): void {
    const context = this.#context;
    slot.held = null;
    slot.timer?.cancel();
    slot.timer = context.clock.setTimer(timeoutMs, () =>
      decide(slot, { type: 'Failed', error: timeoutError(context, this.id, timeoutMs) }),
    );
    this.#next += 1;
    const sentMs = context.clock.monotonicMs();
    appendAsLeader(context, this.id, { bytes: batch, acks, sentMs }, (verdict) =>
      this.#decide(slot, verdict),
    );
  }

  #decide(slot: Slot, verdict: BatchVerdict): void {
    if (verdict.type === 'CutOff') this.cutOff(verdict.error);
    decide(slot, verdict);
  }

  /** Ends the run: nothing more is appended. */
  cutOff(error: WalrusError): void {
    if (this.#cutOff !== null) return;
    const verdict: BatchVerdict = { type: 'CutOff', error };
    this.#cutOff = verdict;
    const held = [...this.#slots].filter(([index]) => index >= this.#next);
    for (const [index] of held) this.#slots.delete(index);
    for (const [, slot] of held) decide(slot, verdict);
  }
}

/** The verdict for a late duplicate of a request that its sender no longer waits for. */
export function obsolete(): BatchVerdict {
  const error = new WalrusError('TIMED_OUT', 'The outcome is unknown: the request is obsolete');
  return { type: 'Failed', error };
}

function decide(slot: Slot, verdict: BatchVerdict): void {
  if (slot.verdict !== null) return;
  slot.verdict = verdict;
  slot.held = null;
  slot.timer?.cancel();
  slot.timer = null;
  for (const callback of slot.callbacks.splice(0)) callback(verdict);
}
