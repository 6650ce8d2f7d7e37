import { nodeId } from '../../../base/units.ts';
import type { Candidate } from '../placement/placement.ts';

/** A healthy, empty node on its own host. */
export function candidate(id: number, rest: Partial<Candidate> = {}): Candidate {
  return {
    place: { nodeId: nodeId(id), diskId: `disk-${id}` },
    bootEpoch: id,
    zone: '',
    host: `host-${id}`,
    isHealthy: true,
    diskRank: 0,
    isDraining: false,
    isLeaving: false,
    copyCount: 0,
    ledCount: 0,
    preferredCount: 0,
    ...rest,
  };
}
