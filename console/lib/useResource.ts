/** Loads a resource of the API and keeps it current. */
import { useEffect, useState } from 'react';
import { asApiError, changeCount, get, sleep } from './api.ts';
import type { ApiError } from './api.ts';
import { useStore } from './store.ts';

const REFRESH_MS = 2000;
/** A slow response delays the next request by as long as it took, up to this. */
const BACKOFF_MS_MAX = 5000;

export interface Resource<Data> {
  /** The last response. It stays during an outage. */
  readonly data?: Data | undefined;
  readonly error?: ApiError;
}

/** Polls while the tab is visible. @param isLive - false: stops after the first success. */
export function useResource<Data>(path: string, isLive = true): Resource<Data> {
  const [state, setState] = useState<Resource<Data> & { path: string }>({ path });
  const changes = useStore(changeCount);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    /** @returns whether to continue. */
    const load = async (): Promise<boolean> => {
      try {
        setState({ path, data: await get<Data>(path, signal) });
        return isLive;
      } catch (thrown) {
        const error = asApiError(thrown);
        if (!signal.aborted)
          setState((last) => ({
            path,
            error,
            data: error.retriable && last.path === path ? last.data : undefined,
          }));
        return error.retriable;
      }
    };
    const poll = async (): Promise<void> => {
      for (let isFirst = true; !signal.aborted; isFirst = false) {
        const startMs = Date.now();
        if ((isFirst || !document.hidden) && !(await load())) return;
        await sleep(REFRESH_MS + Math.min(Date.now() - startMs, BACKOFF_MS_MAX));
      }
    };
    void poll();
    return () => controller.abort();
  }, [path, isLive, changes]);
  return state.path === path ? state : {};
}
