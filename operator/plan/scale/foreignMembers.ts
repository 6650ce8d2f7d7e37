/** Reports members that have joined from outside the StatefulSet. Pure. */
import { foreignMembers } from '../members.ts';
import type { Situation } from '../situation.ts';
import type { Step } from '../step.ts';

export function reportForeignMembers({ observed }: Situation): Step | null {
  const foreign = foreignMembers(observed);
  if (foreign.length === 0) return null;
  const named = foreign.map(({ nodeId, peerAddress }) => `node ${nodeId} at ${peerAddress}`);
  const message = `Members that are not pods of this cluster, and may hold its records: ${named.join(', ')}. Remove each with walrus node decommission ID. No node is added until then`;
  return {
    findings: [{ type: 'ConfigurationValid', reason: 'ForeignMember', message }],
    isLast: false,
  };
}
