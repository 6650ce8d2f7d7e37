/**
 * How far an upgrade from release 0.1.0 is. That release knows nothing of upgrades, so while it
 * leads the metadata, no node can tell. Its nodes are recognised by the route that they lack.
 */
import { isWalrusError } from '../base/errors.ts';
import type { UpgradeStatus } from '../protocol/admin/types.ts';
import { askAdmin, isUnknownRoute } from './adminPort.ts';
import { mapAtOnce } from '../base/scheduling/atOnce.ts';

const ASKED_AT_ONCE_MAX = 16;
/** The feature level of release 0.1.0. Every later version knows at least the next one. */
const RELEASED_LEVEL = 1;

interface Member {
  readonly nodeId: number;
  readonly httpAddress: string;
  /** null: unknown. */
  readonly isAlive: boolean | null;
}

/** A cluster in which some nodes run release 0.1.0. */
export interface EarlierRelease {
  readonly status: UpgradeStatus;
  /** Whether a node runs a later version. */
  readonly hasUpgradeBegun: boolean;
}

/** Asks each node that may be up. @returns null if none of them answers as release 0.1.0. */
export async function findEarlierRelease(nodes: readonly Member[]): Promise<EarlierRelease | null> {
  const versions = await mapAtOnce(nodes, ASKED_AT_ONCE_MAX, versionOf);
  if (!versions.includes('Earlier')) return null;
  // A node that does not respond may run a later version.
  const isFinal = versions.every((version) => version === 'Earlier');
  const behind = isFinal ? [] : nodes.filter((_, at) => versions[at] !== 'Later');
  return {
    status: {
      featureLevel: RELEASED_LEVEL,
      featureLevelMax: isFinal ? RELEASED_LEVEL : RELEASED_LEVEL + 1,
      nodesBehind: behind.map(({ nodeId }) => nodeId).sort((a, b) => a - b),
      finalInMs: null,
    },
    hasUpgradeBegun: versions.includes('Later'),
  };
}

async function versionOf(node: Member): Promise<'Earlier' | 'Later' | 'Unknown'> {
  if (node.isAlive === false) return 'Unknown';
  try {
    await askAdmin(node.httpAddress, 'GET', '/upgrade');
    return 'Later';
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    if (isUnknownRoute(error)) return 'Earlier';
    // A node that refuses, for example because its leader is older, knows the route.
    return error.details['reason'] === undefined ? 'Unknown' : 'Later';
  }
}
