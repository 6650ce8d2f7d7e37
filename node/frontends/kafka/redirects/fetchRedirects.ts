/**
 * Sends a consumer to a partition's new leader, once per move (ADR 0450). One per connection.
 *
 * The response names no leader and no address, so the client asks Metadata, which a proxy rewrites.
 */
import type { Offset } from '../../../../base/units.ts';
import { KAFKA_ERROR } from '../../../../protocol/kafka/errors.ts';
import type { Tenure } from '../../../log/append/leaderHistory.ts';
import type { Services } from '../../../services/services.ts';
import type { PartitionResponse, SessionPartition } from '../fetchSession.ts';

/**
 * Clients with an earlier Fetch are never sent to another node. kafkajs would rejoin its group, and
 * it and old librdkafka do not return from a replica that has died.
 */
export const FIRST_REDIRECTED_FETCH = 12;
/** A replica can come and go under one leader, so a consumer in this zone is told again. */
export const ZONE_REDIRECT_INTERVAL_MS = 60_000;
const NOTHING = new Uint8Array(0);

export class FetchRedirects {
  /** When the consumer was told of each leader. */
  readonly #redirectedMs = new WeakMap<Tenure, number>();

  /** Replaces the responses of partitions that have moved. Failed ones stay. */
  apply(
    responses: Map<SessionPartition, PartitionResponse>,
    rackId: string,
    { services, version }: { readonly services: Services; readonly version: number },
  ): void {
    if (version < FIRST_REDIRECTED_FETCH) return;
    const { node, context } = services;
    const isInZone = rackId !== '' && rackId === node.zone;
    for (const [entry, { errorCode }] of responses) {
      const { topic, partition, fetchOffset } = entry;
      if (topic === undefined || errorCode !== undefined) continue;
      const move = node.moves.findForReader({ topic, partition }, fetchOffset as Offset, isInZone);
      if (move === null || !this.#claim(move.tenure, isInZone, context.clock.monotonicMs()))
        continue;
      responses.set(entry, {
        partitionIndex: partition,
        errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
        highWatermark: -1,
        records: NOTHING,
      });
    }
  }

  /** Notes a redirect. @returns false if the consumer has had one, and has stayed. */
  #claim(tenure: Tenure, isInZone: boolean, nowMs: number): boolean {
    const lastMs = this.#redirectedMs.get(tenure);
    const isDue = lastMs === undefined || (isInZone && nowMs - lastMs >= ZONE_REDIRECT_INTERVAL_MS);
    if (isDue) this.#redirectedMs.set(tenure, nowMs);
    return isDue;
  }
}
