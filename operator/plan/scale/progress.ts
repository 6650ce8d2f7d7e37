/** Formats the progress of a decommission. */
import type { LeavingNode } from '../../observe/types.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

export function progressOf({ copies, usedBytes, remainingMs }: LeavingNode): string {
  if (copies === 0) return ': it is empty, but producers may delay its removal by 6 min';
  const bytes = usedBytes === null ? '' : `, ${sizeOf(usedBytes)}`;
  const time = remainingMs === null ? '' : `, about ${durationOf(remainingMs)}`;
  return `: ${copies} ${copies === 1 ? 'replica' : 'replicas'}${bytes}${time} left`;
}

/** Rounded, so that the status does not change with every block. */
function sizeOf(bytes: number): string {
  const mib = Math.ceil(bytes / 2 ** 20);
  return mib < 1024 ? `${mib} MiB` : `${(mib / 1024).toFixed(1)} GiB`;
}

function durationOf(ms: number): string {
  if (ms < HOUR_MS) return `${Math.max(1, Math.round(ms / MINUTE_MS))} min`;
  return `${(ms / HOUR_MS).toFixed(1)} h`;
}
