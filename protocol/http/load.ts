/** Load and balancing in the HTTP API. */
import { BALANCE_STATES, MOVE_REASONS } from '../../base/cluster/balancing.ts';
import { about, boolean, count, list, nullable, object, oneOf, string } from './schema.ts';
import type { ValueOf } from './schema.ts';

const REPLICAS = about(list(count), 'Node ids, the leader first.');

export const LOAD = object({
  state: oneOf(...BALANCE_STATES),
  nodes: list(
    object({
      nodeId: count,
      millicores: about(count, 'Estimated thousandths of a core: the sum of the next four.'),
      leaderMillicores: count,
      followerMillicores: count,
      readerMillicores: count,
      forwardingMillicores: count,
      busyPercent: about(nullable(count), 'The measured utilization of its event loop.'),
    }),
  ),
  partitions: about(
    list(
      object({
        topic: string,
        partition: count,
        replicas: REPLICAS,
        millicores: about(count, 'On its leader.'),
        isTooBusy: about(boolean, 'It saturates its leader alone, so no move helps.'),
      }),
    ),
    'Up to 20, the busiest first.',
  ),
  moves: about(
    list(
      object({
        atMs: count,
        topic: string,
        partition: count,
        reason: oneOf(...MOVE_REASONS),
        from: REPLICAS,
        to: REPLICAS,
        detail: string,
      }),
    ),
    'Up to 100 of the present metadata leader, the newest first.',
  ),
});
export type Load = ValueOf<typeof LOAD>;
