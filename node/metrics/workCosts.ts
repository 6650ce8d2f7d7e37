/** What counted work costs an event loop, by role: a rough fit to docs/reference/benchmarks.md. */
import type { Work } from '../../protocol/peer/load.ts';

export const ROLES = ['leader', 'follower', 'reader', 'forwarding'] as const;
export type Role = (typeof ROLES)[number];

const COSTS_US: Readonly<Record<Role, Record<'request' | 'batch' | 'kilobyte', number>>> = {
  leader: { request: 800, batch: 10, kilobyte: 0.9 },
  follower: { request: 400, batch: 4, kilobyte: 0.45 },
  reader: { request: 600, batch: 10, kilobyte: 0.4 },
  forwarding: { request: 400, batch: 6, kilobyte: 0.45 },
};

/** @param requestFactor - Below 1 where requests share their wake-ups, messages and syncs. */
export function estimateCpuMs(work: Work, role: Role, requestFactor = 1): number {
  const { request, batch, kilobyte } = COSTS_US[role];
  const requestsUs = (requestFactor * request * work.milliRequests) / 1000;
  return (requestsUs + batch * work.batches + (kilobyte * work.bytes) / 1000) / 1000;
}
