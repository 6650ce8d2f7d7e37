/** What the operator remembers about waiting drains, in annotations of the disruption budget. */
import { GROUP } from './walrusCluster.ts';

/** The node whose turn it is to be evicted, and when that was first allowed. */
export const TURN_ANNOTATION = `${GROUP}/drain-turn`;
/** The node whose lag holds up a drain, and since when. */
export const LAGGARD_ANNOTATION = `${GROUP}/lagging-node`;

export interface DrainNote {
  readonly ordinal: number;
  readonly sinceMs: number | null;
  /** Of a laggard: how many segments it had to copy whole at that time. */
  readonly backlog?: number;
}

/** Reads a note; null if it is missing or malformed. */
export function drainNoteOf(
  budget: Readonly<Record<string, unknown>> | undefined,
  key: string,
): DrainNote | null {
  const { annotations } = (budget?.['metadata'] ?? {}) as { annotations?: Record<string, string> };
  const [ordinal = '', since = '', backlog] = annotations?.[key]?.split(' ') ?? [];
  if (!/^\d+$/.test(ordinal)) return null;
  const sinceMs = Date.parse(since);
  return {
    ordinal: Number(ordinal),
    sinceMs: Number.isNaN(sinceMs) ? null : sinceMs,
    ...(backlog !== undefined && { backlog: Number(backlog) }),
  };
}

/** Returns the annotation for a note. */
export function drainAnnotation(key: string, note: DrainNote | null): Record<string, string> {
  if (note === null) return {};
  const since = note.sinceMs === null ? '' : ` ${new Date(note.sinceMs).toISOString()}`;
  const backlog = note.backlog === undefined ? '' : ` ${note.backlog}`;
  return { [key]: `${note.ordinal}${since}${backlog}` };
}
