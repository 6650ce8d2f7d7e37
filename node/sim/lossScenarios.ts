/** Attempts to give up records that are not lost (S8). All of them must be rejected. */
import { isWalrusError } from '../../base/errors.ts';
import { pick } from '../../base/system/random.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { MESSAGE_KIND } from '../../protocol/peer/envelope.ts';
import { longestOf } from '../controller/recovery/remains.ts';
import { metadataLeader } from './stage.ts';
import type { Stage } from './stage.ts';

const SCENARIO_MS = 5000;

/** The replicas of a sealed segment are silent, and a command arrives that has not seen them. */
export function mistakenLoss(stage: Stage): number | null {
  const { cluster, random } = stage;
  const leader = metadataLeader(cluster);
  if (!leader?.parts) return null;
  const { rpc, metadata } = leader.parts;
  const elsewhere = [...metadata.state.segments.values()].filter(
    ({ state, ensemble }) =>
      state === 'SEALED' && ensemble.every(({ nodeId }) => nodeId !== leader.nodeId),
  );
  if (elsewhere.length === 0) return null;
  const segment = pick(random, elsewhere);
  const { topic, partition, segmentId, baseOffset: from, endOffset: to } = segment;
  const failed = (error: unknown): void => {
    if (!isWalrusError(error)) cluster.bugs.push(error);
  };
  for (const { address } of cluster.machines) {
    if (address !== leader.address)
      cluster.network.cut(address, leader.address, [MESSAGE_KIND.RAFT]);
  }
  const ranges = [{ topic, partition, segmentId, from, to, obstacle: null }];
  rpc
    .call(leader.address, APIS.AcceptLoss, { ranges, ignoreBackup: true }, SCENARIO_MS)
    .catch(failed);
  const end = { expectedEnd: to ?? from, endOffset: from, digest: longestOf(segment, []).digest };
  metadata.propose({ type: 'AcceptLoss', segmentId, examined: [], ...end }).catch(failed);
  return SCENARIO_MS;
}
