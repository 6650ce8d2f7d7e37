/** The token with which a scraper sees the names in a node's metrics (docs/monitoring.md). */
import { createHash } from 'node:crypto';

/** Derives it from the admin token. That is one-way, so a scraper cannot administer the cluster. */
export function deriveMetricsToken(adminToken: string): string {
  return createHash('sha256').update(`walrus-metrics:${adminToken}`).digest('hex');
}
