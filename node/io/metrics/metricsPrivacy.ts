/**
 * Hides the names of topics, groups and users in `/metrics` from scrapers without a token. Each
 * name gets a pseudonym instead of being left out, so totals and alerts stay right.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { SHARED_GROUP } from '../../../base/cluster/groupId.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { readAdminTokens } from '../../../client/io/adminToken.ts';
import { deriveMetricsToken } from '../../../client/io/metricsToken.ts';
import { requiresAuthentication } from '../../config/accessMode.ts';
import type { NodeSettings } from '../../config/config.ts';
import { isOneOf, tokenOf } from '../http/adminGate.ts';
import { OTHER_TOPICS } from './topicMetrics.ts';

/** The labels whose values users have chosen, and that ACLs protect. */
export const NAMING_LABELS: ReadonlySet<string> = new Set([
  'topic',
  'group',
  'partition',
  'prefix',
  'user',
]);
/** Values that are the same in every cluster, and that alerts and dashboards select by. */
const FIXED_VALUES: ReadonlySet<string> = new Set(['', OTHER_TOPICS, SHARED_GROUP]);
/** Matches every label, so that the search never begins inside an escaped value. */
const LABEL = /(?<=[{,])(\w+)="((?:[^"\\]|\\.)*)"/g;
const KEY_BYTES = 32;
/** In hex digits. Two equal series would fail the whole scrape. */
const PSEUDONYM_LENGTH = 16;

/** Returns what a request with these headers may see of an exposition. */
export type MetricsFilter = (text: string, headers: IncomingHttpHeaders) => string;

export function createMetricsFilter(
  settings: Pick<
    NodeSettings,
    'accessControl' | 'clientAuthentication' | 'tlsClientCertificates' | 'adminTokenFile'
  >,
): MetricsFilter {
  // Then any client can list these names.
  if (settings.accessControl !== 'on' && !requiresAuthentication(settings)) return (text) => text;
  // A key from the admin token would let anybody who knows one name guess that token offline.
  const key = randomBytes(KEY_BYTES);
  return (text, headers) =>
    isAccepted(tokenOf(headers), settings.adminTokenFile) ? text : hideNames(text, key);
}

function hideNames(text: string, key: Uint8Array): string {
  return text.replace(LABEL, (whole, label: string, value: string) => {
    if (!NAMING_LABELS.has(label) || FIXED_VALUES.has(value)) return whole;
    const digest = createHmac('sha256', key).update(`${label}=${value}`).digest('hex');
    return `${label}="hidden-${digest.slice(0, PSEUDONYM_LENGTH)}"`;
  });
}

function isAccepted(given: string, tokenFile: string): boolean {
  if (given === '' || tokenFile === '') return false;
  try {
    const tokens = readAdminTokens(tokenFile);
    return isOneOf(given, [...tokens, ...tokens.map(deriveMetricsToken)]);
  } catch (error) {
    // Nobody sees names then. The admin API reports why.
    if (isWalrusError(error)) return false;
    throw error;
  }
}
