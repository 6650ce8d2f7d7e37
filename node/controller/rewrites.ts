/** The metadata leader's part of a rewrite: it knows the time, and where a segment should go. */
import { assert } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Random } from '../../base/system/random.ts';
import { CLUSTER_TIME, STAGE_SEGMENT } from '../../protocol/peer/rewrites.ts';
import type { StageSegmentRequest, StageSegmentResponse } from '../../protocol/peer/rewrites.ts';
import type { MetadataService } from '../metadata/types.ts';
import type { PeerRpc } from '../peers/types.ts';
import { checkLeads } from './checkLeads.ts';
import { replicationOf } from './liveness/failureDetector.ts';
import { planOpen } from './placement/candidates.ts';
import { candidatesAt } from './placement/placement.ts';
import type { Planner } from './placement/planner.ts';

interface RewritesOptions {
  readonly rpc: PeerRpc;
  readonly random: Random;
  readonly metadata: MetadataService;
  readonly planner: Pick<Planner, 'candidates'>;
  /** The time by most nodes' clocks; null when it is not known. */
  readonly wallMs: () => number | null;
}

/** Registers the handlers. */
export function serveRewrites(options: RewritesOptions): void {
  options.rpc.handle(STAGE_SEGMENT, (request) => stage(options, request));
  options.rpc.handle(CLUSTER_TIME, () => {
    checkLeads(options.metadata);
    const nowMs = options.wallMs();
    return { nowMs: nowMs === null ? null : Math.floor(nowMs) };
  });
}

/**
 * The output is placed like any new segment (W7).
 * @throws {WalrusError} NOT_LEADER, CONFLICT, NOT_ENOUGH_REPLICAS, TIMED_OUT
 */
async function stage(
  { metadata: service, planner, random }: RewritesOptions,
  { firstInput, writer }: StageSegmentRequest,
): Promise<StageSegmentResponse> {
  const propose = service.asLeader();
  const metadata = service.state;
  const first = metadata.segments.get(firstInput);
  if (first?.state !== 'SEALED') {
    throw new WalrusError('CONFLICT', `Cannot rewrite segment ${firstInput}: it is gone`);
  }
  const candidates = planner.candidates();
  const replication = replicationOf(metadata, first);
  const { token, ensemble } = planOpen(candidates, { replication, previous: null }, random);
  const targets = candidatesAt(candidates, ensemble).filter(({ isHealthy }) => isHealthy);
  const leaderBootEpoch = metadata.disks.get(writer.diskId)?.bootEpoch ?? 0;
  const plan = { token, ensemble, leader: writer, leaderBootEpoch };
  const value = await propose({ type: 'PlanRewrite', firstInput, plan });
  assert(value.type === 'Staged', 'PlanRewrite stages a segment');
  return {
    segmentId: value.segmentId,
    index: metadata.lastApplied,
    targets: targets.map(({ place }) => place.nodeId),
  };
}
