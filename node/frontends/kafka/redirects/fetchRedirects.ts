/** Sends a consumer to a partition's new leader, once per move (ADR 0450). One per connection. */
import type { Offset } from '../../../../base/units.ts';
import { KAFKA_ERROR } from '../../../../protocol/kafka/errors.ts';
import type { Tenure } from '../../../log/append/leaderHistory.ts';
import type { Move } from '../../../log/leaderMoves.ts';
import type { FetchResponse, PartitionResponse, SessionPartition } from '../fetchSession.ts';
import { type RedirectCall, mayRedirect } from './clientLibrary.ts';

/** A replica can come and go under one leader, so a consumer in this zone is told again. */
export const ZONE_REDIRECT_INTERVAL_MS = 60_000;
const NOTHING = new Uint8Array(0);

export class FetchRedirects {
  /** When the consumer was told of each leader. */
  readonly #redirectedMs = new WeakMap<Tenure, number>();

  /**
   * Replaces the responses of partitions that have moved. Failed ones stay, so only an authorized
   * client learns of a leader.
   * @returns the fields to add to the response.
   */
  apply(
    responses: Map<SessionPartition, PartitionResponse>,
    rackId: string,
    call: RedirectCall,
  ): Pick<FetchResponse, 'nodeEndpoints'> | null {
    if (!mayRedirect(call)) return null;
    const { node, context } = call.services;
    const isInZone = rackId !== '' && rackId === node.zone;
    const moves: Move[] = [];
    for (const [entry, { errorCode }] of responses) {
      const { topic, partition, fetchOffset } = entry;
      if (topic === undefined || errorCode !== undefined) continue;
      const move = node.moves.findForReader({ topic, partition }, fetchOffset as Offset, isInZone);
      if (move === null || !this.#claim(move, isInZone, context.clock.monotonicMs())) continue;
      moves.push(move);
      responses.set(entry, {
        partitionIndex: partition,
        errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
        highWatermark: -1,
        currentLeader: move.currentLeader,
        records: NOTHING,
      });
    }
    if (moves.length === 0) return null;
    return { nodeEndpoints: node.moves.listEndpoints(moves, call.principal.listener) };
  }

  /** Notes a redirect. @returns false if the consumer has had one, and has stayed. */
  #claim({ tenure }: Move, isInZone: boolean, nowMs: number): boolean {
    const lastMs = this.#redirectedMs.get(tenure);
    const isDue = lastMs === undefined || (isInZone && nowMs - lastMs >= ZONE_REDIRECT_INTERVAL_MS);
    if (isDue) this.#redirectedMs.set(tenure, nowMs);
    return isDue;
  }
}
