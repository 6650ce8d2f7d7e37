/**
 * The write lease: a leader whose session with the metadata leader has lapsed acknowledges nothing,
 * except for what the metadata has sealed. This checks every acknowledgement of every leader. It
 * computes the lease itself, from when each answered heartbeat was sent.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { HEARTBEAT } from '../../../protocol/peer/requests.ts';
import type { HeartbeatResponse } from '../../../protocol/peer/requests.ts';
import { segmentContaining } from '../../state/queries.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { Violation } from '../history.ts';

export interface WatchedNode {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly leaseMs: number;
}

/** Watches one process. */
export function watchLease(
  node: WatchedNode,
  parts: NodeParts,
  report: (violation: Violation) => void,
): void {
  const isFresh = followLease(node, parts);
  const { segments, metadata } = parts;
  const append = segments.append.bind(segments);
  segments.append = (partition, batch, acks, done) => {
    append(partition, batch, acks, (error, outcome) => {
      if (outcome !== null && !isFresh()) {
        const segment = segmentContaining(metadata.state, partition, outcome.baseOffset);
        if (segment?.state !== 'SEALED') {
          const what = `node ${node.nodeId} acknowledged ${partition.topic}@${outcome.baseOffset}`;
          report(new Violation('LeaseHeld', `${what} after its session had lapsed`));
        }
      }
      done(error, outcome);
    });
  };
}

/** Whether the lease is valid according to the answers, whatever the node thinks. */
function followLease({ clock, leaseMs }: WatchedNode, { rpc }: NodeParts): () => boolean {
  let freshUntilMs = Number.NEGATIVE_INFINITY;
  const call = rpc.call.bind(rpc);
  rpc.call = async (address, api, request, timeoutMs) => {
    const sentMs = clock.monotonicMs();
    const answer = await call(address, api, request, timeoutMs);
    if (api.apiKey === HEARTBEAT.apiKey) {
      const { isRegistered, extensionMs = 0 } = answer as HeartbeatResponse;
      if (isRegistered) freshUntilMs = Math.max(freshUntilMs, sentMs + leaseMs + extensionMs);
    }
    return answer;
  };
  return () => clock.monotonicMs() < freshUntilMs;
}
