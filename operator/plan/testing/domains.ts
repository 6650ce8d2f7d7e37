import type { FailureDomains } from '../../../protocol/admin/failureDomains.ts';

/** Models one zone with a host per node. While a node is down, every other host is critical. */
export function modelDomains(members: readonly number[], up: readonly number[]): FailureDomains {
  const loss = { losesMetadataQuorum: true, unwritablePartitions: 0, unreadableSegments: 0 };
  const needed = up.length < Math.max(3, members.length) ? up : [];
  return {
    zone: { count: 1, critical: [{ name: '', ...loss }] },
    host: {
      count: members.length,
      critical: needed.map((id) => ({ name: `host-${id}`, ...loss })),
    },
    misplacedSegments: 0,
  };
}
