/**
 * Sends a producer to a partition's new leader, once per move (O9, ADR 0450). One per connection.
 *
 * Batches with sequence numbers get an error: any other would be overtaken before its retry. For
 * other batches, a successful response names the new leader. Both need a library that is known to
 * follow (`quirkTable.ts`). No response has an address: a proxy may rewrite only those in Metadata.
 */
import {
  BATCH_HEADER_BYTES,
  baseSequenceOf,
  lastSequenceOf,
  producerEpochOf,
  producerIdOf,
} from '../../../../protocol/recordBatch.ts';
import type { ProducerConnection } from '../../../log/append/handovers.ts';
import { DISAGREEMENT_MS_MAX } from '../../../log/append/leaderHistory.ts';
import type { Tenure } from '../../../log/append/leaderHistory.ts';
import type { Move } from '../../../log/leaderMoves.ts';
import type { PartitionName } from '../../../log/router.ts';
import { sequenceAfter } from '../../../replication/producerEntry.ts';
import type { Services } from '../../../services/services.ts';
import type { ClientQuirks } from '../quirks/clientQuirks.ts';

/** The first version of Produce whose response can name a leader (KIP-951). */
const FIRST_WITH_LEADER = 10;

/** What redirects need of a `KafkaCall`, whose session holds them. */
interface RedirectCall {
  readonly services: Services;
  readonly session: ProducerConnection & { readonly quirks: ClientQuirks };
  readonly version: number;
}

/** A batch's place among those of its producer. */
export interface BatchSequence {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly first: number;
  readonly last: number;
}

/** Returns null for a batch without a producer id. */
export function readSequence(batch: Uint8Array): BatchSequence | null {
  if (batch.length < BATCH_HEADER_BYTES || producerIdOf(batch) < 0) return null;
  return {
    producerId: producerIdOf(batch),
    producerEpoch: producerEpochOf(batch),
    first: baseSequenceOf(batch),
    last: lastSequenceOf(batch),
  };
}

export class ProduceRedirects {
  /** The last batch that was rejected for each move; null once the producer has retried here. */
  readonly #rejected = new WeakMap<Tenure, BatchSequence | null>();
  /** From when each move may be announced; Infinity once it has been. */
  readonly #announceAtMs = new WeakMap<Tenure, number>();
  /** The highest batch that was excused after each move. */
  readonly #excused = new WeakMap<Tenure, BatchSequence>();

  /**
   * Returns the move for which a batch is to be rejected, or null. The batches in flight behind a
   * rejected one are rejected too: they would get a sequence error, which can abort a transaction.
   */
  findRejection(name: PartitionName, batch: BatchSequence, call: RedirectCall): Move | null {
    const move = call.services.node.moves.find(name);
    if (move === null || !call.session.quirks.has('followsRejection')) return null;
    const previous = this.#rejected.get(move.tenure);
    const isRejected = previous === undefined || (previous !== null && follows(batch, previous));
    this.#rejected.set(move.tenure, isRejected ? batch : null);
    return isRejected ? move : null;
  }

  /**
   * Returns the move to announce with an acknowledgement, or null. The producer must have been here
   * for a while: a node that it has only just left would take it back without a flush (O7).
   */
  findAnnouncement(name: PartitionName, call: RedirectCall): Move | null {
    const { node, context } = call.services;
    const move = node.moves.find(name);
    if (move === null || !readsAnnouncements(call)) return null;
    if (!node.isCaughtUp(call.session)) return null;
    const nowMs = context.clock.monotonicMs();
    const atMs = this.#announceAtMs.get(move.tenure) ?? nowMs + DISAGREEMENT_MS_MAX;
    this.#announceAtMs.set(move.tenure, nowMs < atMs ? atMs : Infinity);
    return nowMs < atMs ? null : move;
  }

  /**
   * Whether a sequence error is to be reported as retriable, once per batch. Java switches leaders
   * with batches in flight, so one can overtake another that is being forwarded. If Java sees that
   * one acknowledged before the error, it concludes that records are lost.
   */
  excusesGap(name: PartitionName, batch: BatchSequence, call: RedirectCall): boolean {
    const tenure = call.services.node.moves.findRecentTenure(name);
    if (tenure === null || !call.session.quirks.has('overtakesForwardedBatches')) return false;
    const highest = this.#excused.get(tenure);
    if (highest !== undefined && isSameProducer(batch, highest) && batch.first <= highest.first)
      return false;
    this.#excused.set(tenure, batch);
    return true;
  }
}

function readsAnnouncements({ version, session }: RedirectCall): boolean {
  return version >= FIRST_WITH_LEADER && session.quirks.has('followsAnnouncement');
}

function isSameProducer(a: BatchSequence, b: BatchSequence): boolean {
  return a.producerId === b.producerId && a.producerEpoch === b.producerEpoch;
}

function follows(batch: BatchSequence, previous: BatchSequence): boolean {
  return isSameProducer(batch, previous) && batch.first === sequenceAfter(previous.last, 1);
}
