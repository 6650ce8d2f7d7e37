/** What `walrus cluster status` says of the nodes' disks: the metadata leader knows it. */
import { messageOf } from '../../base/errors.ts';
import { sizeText } from '../../base/units.ts';
import type { ClusterStatus, DiskStatus } from '../../protocol/admin/types.ts';
import { readAdmin } from '../adminPort.ts';

/** The http ports may be closed to this machine: the rest of the status does not wait long. */
const READ_TIMEOUT_MS = 2000;
const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** The metadata leader's status, through any node; or why none can get it. */
export async function leaderStatus(
  nodes: readonly { readonly httpAddress: string; readonly isAlive: boolean }[],
): Promise<ClusterStatus | string> {
  const asked = nodes
    .filter(({ isAlive }) => isAlive)
    .map(async ({ httpAddress }) => {
      const status = (await readAdmin(httpAddress, '/cluster', READ_TIMEOUT_MS)) as ClusterStatus;
      if (!status.leader.isFresh) throw new Error('This node only remembers the cluster');
      return status;
    });
  return await Promise.any(asked).catch((error: unknown) =>
    messageOf((error as AggregateError).errors[0] ?? 'No node is known to be up'),
  );
}

/** By node id; a node that nobody tells of is left out. */
export function diskStates(status: ClusterStatus | null): ReadonlyMap<number, DiskStatus> {
  const states = new Map<number, DiskStatus>();
  for (const { nodeId, disk } of status?.nodes ?? [])
    if (disk !== undefined) states.set(nodeId, disk);
  return states;
}

/** In a few words: "nearly full, 1.2 GB free, full in 3 days". */
export function diskText(disk: DiskStatus | undefined): string {
  if (disk === undefined) return '';
  const { space, freeBytes, secondsUntilFull, isSlow, syncMs } = disk;
  const parts = { Enough: [], Low: ['nearly full'], Full: ['FULL'] }[space] as string[];
  // On a tight disk, the reserve explains why `df` shows more.
  parts.push(`${sizeText(freeBytes)} free${space === 'Enough' ? '' : ' + reserve'}`);
  if (space !== 'Full' && secondsUntilFull !== null) {
    parts.push(`full in ${spanText(secondsUntilFull)}`);
  }
  if (isSlow) parts.push(`slow (${syncMs ?? '?'} ms for a sync)`);
  return parts.join(', ');
}

/** The largest unit that there are two of: 3 days, 26 hours, 90 minutes. */
function spanText(seconds: number): string {
  if (seconds >= 2 * DAY) return `${Math.floor(seconds / DAY)} days`;
  if (seconds >= 2 * HOUR) return `${Math.floor(seconds / HOUR)} hours`;
  return `${Math.max(1, Math.floor(seconds / MINUTE))} minutes`;
}
