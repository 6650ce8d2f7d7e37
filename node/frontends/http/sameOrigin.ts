/**
 * Keeps other web pages from using a visitor's access to a node. The Origin check stops plain
 * cross-site requests. The Host check stops DNS rebinding, where a page points its own name at the
 * node; an IP address cannot be rebound.
 */
import type { Exchange } from './exchange.ts';

const HOST = /^(\[[0-9a-f:.]+\]|[^:]+)(?::\d+)?$/;
const ALWAYS_ALLOWED = /^(localhost|\d+\.\d+\.\d+\.\d+|\[.*\])$/;

/**
 * Whether a request may come from a web page. Programs may use any name for the node. Some browsers
 * let a page hide all signs but Accept-Language. Node.js's `fetch` sends that too, and with it
 * Sec-Fetch-Mode, which browsers omit over plain HTTP and which a page cannot add.
 */
export function isFromBrowser(header: Exchange['header']): boolean {
  const has = (name: string): boolean => header(name) !== undefined;
  if (has('origin') || has('referer') || header('user-agent')?.startsWith('Mozilla/') === true)
    return true;
  return has('accept-language') && !has('sec-fetch-mode');
}

/** Says why the Host header is not one of this node's; null if it is. */
export function hostProblem(
  header: Exchange['header'],
  allowedHosts: readonly string[],
): string | null {
  const [, name] = HOST.exec(header('host')?.toLowerCase() ?? '') ?? [];
  if (name === undefined) return 'The request has no valid Host header';
  if (ALWAYS_ALLOWED.test(name) || allowedHosts.some((each) => each.toLowerCase() === name))
    return null;
  return `This node does not serve the host name ${name}: add it to the setting httpAllowedHosts`;
}

/** Says why a request is taken for another page's; null if it is not. */
export function originProblem(header: Exchange['header']): string | null {
  const [origin, host = '', site = 'none'] = ['origin', 'host', 'sec-fetch-site'].map((name) =>
    header(name)?.toLowerCase(),
  );
  const isOwn = origin === undefined || origin === `http://${host}` || origin === `https://${host}`;
  return isOwn && (site === 'none' || site === 'same-origin')
    ? null
    : 'Requests from other web pages are not allowed';
}
