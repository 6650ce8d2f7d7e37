/**
 * A cluster rolls only from the previous release (ADR 0690). Nodes refuse
 * older peers, so no code needs to work beside them. Their data still opens.
 */

/** The oldest release that may run in one cluster with this one. */
export const OLDEST_PEER_VERSION = '0.10.0';

/** Whether a node of this version, such as `0.9.0`, is too old to run beside this release. */
export function predatesOldestPeer(version: string): boolean {
  return compareWithOldestPeer(version) < 0;
}

/** Whether a version belongs to the oldest release that may run beside this one. */
export function isOldestPeer(version: string): boolean {
  return compareWithOldestPeer(version) === 0;
}

function compareWithOldestPeer(version: string): number {
  // Not `localeCompare`: loading its tables would add 10 ms to each client's first connection.
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [oldestMajor = 0, oldestMinor = 0] = OLDEST_PEER_VERSION.split('.').map(Number);
  return major === oldestMajor ? minor - oldestMinor : major - oldestMajor;
}
