/**
 * A pass handles its objects one by one. If an admission webhook of one namespace times out, each
 * object there would delay all others. So after one slow failure, similar writes fail at once.
 */
import type { Clock } from '../../base/system/clock.ts';
import { KubeError, isKubeError } from './api.ts';
import type { KubeApi } from './api.ts';

/** The shortest timeout that a webhook can have. */
const SLOW_MS = 1000;
/** How long writes fail without being tried. */
const OPEN_MS = 30_000;
const COLLECTION = /\/namespaces\/([^/]+)\/([^/]+)/;

/** @param isGuarded - Requests for other namespaces always pass. */
export function withCircuitBreaker(
  api: KubeApi,
  clock: Clock,
  isGuarded: (namespace: string) => boolean,
): KubeApi {
  const open = new Map<string, { readonly untilMs: number; readonly error: KubeError }>();
  return {
    watch: (path, query, signal) => api.watch(path, query, signal),
    async request(request) {
      const [collection, namespace = '', plural = ''] = COLLECTION.exec(request.path) ?? [];
      if (request.method === 'GET' || collection === undefined || !isGuarded(namespace))
        return await api.request(request);
      const startMs = clock.monotonicMs();
      for (const [key, { untilMs }] of open) if (untilMs <= startMs) open.delete(key);
      const earlier = open.get(collection);
      if (earlier !== undefined) throw earlier.error;
      return await api.request(request).catch((cause: unknown) => {
        const nowMs = clock.monotonicMs();
        if (!isKubeError(cause, 0, 500, 504) || nowMs - startMs < SLOW_MS) throw cause;
        const message = `Writes of ${plural} in this namespace are retried later, because one timed out: ${cause.message}`;
        const error = new KubeError(cause.status, cause.reason, message, { cause });
        open.set(collection, { untilMs: nowMs + OPEN_MS, error });
        throw error;
      });
    },
  };
}
