import { afterEach, describe, expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { KubeError } from './api.ts';
import type { Json, KubeApi, KubeRequest } from './api.ts';
import { ListWatch } from './listWatch.ts';
import type { ListWatchOptions } from './listWatch.ts';
import { kindOf } from './paths.ts';

function pod(name: string, resourceVersion: string): Json {
  return { metadata: { namespace: 'ocean', name, uid: name, resourceVersion } };
}

type WatchStep = Json | Error;

/**
 * Answers lists and watches as it is told, one after the other; a watch that has said all stays
 * open.
 */
class FakeApi implements KubeApi {
  readonly asked: string[] = [];
  readonly lists: (Json | Error)[] = [];
  readonly watches: (readonly WatchStep[])[] = [];

  request({ query }: KubeRequest): Promise<Json> {
    this.asked.push(`list ${query?.['continue'] ?? ''}`.trim());
    const next = this.lists.shift();
    if (next === undefined || next instanceof Error) {
      return Promise.reject(next ?? new Error('no list was expected'));
    }
    return Promise.resolve(next);
  }

  async *watch(
    _path: string,
    query: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): AsyncIterable<Json> {
    this.asked.push(`watch from ${query['resourceVersion']}`);
    for (const step of this.watches.shift() ?? []) {
      if (step instanceof Error) throw step;
      yield step;
    }
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
    });
    throw new KubeError(0, 'NoAnswer', 'the watch was aborted');
  }
}

const SILENCE_MS = 150_000;
let running: ListWatch | null = null;

afterEach(() => running?.stop());

function start(
  api: FakeApi,
  options: Partial<ListWatchOptions> = {},
): { watch: ListWatch; clock: ManualClock; changes: string[] } {
  const clock = new ManualClock();
  const changes: string[] = [];
  const watch = new ListWatch({
    api,
    clock,
    random: new SeededRandom(1),
    logger: SILENT,
    kind: kindOf('Pod'),
    namespace: null,
    onChange: ({ metadata: { name, resourceVersion } }) =>
      changes.push(`${name}@${resourceVersion}`),
    ...options,
  });
  running = watch;
  void watch.run();
  return { watch, clock, changes };
}

/** Lets everything that waits for nothing but its turn continue. */
async function settled(): Promise<void> {
  for (let i = 0; i < 20; i++) await new Promise((resolve) => setImmediate(resolve));
}

function page(items: readonly Json[], resourceVersion: string, next?: string): Json {
  return { metadata: { resourceVersion, ...(next && { continue: next }) }, items };
}

describe('a list and watch', () => {
  test('lists in pages, then watches; items of a list have their kind', async () => {
    const api = new FakeApi();
    api.lists.push(page([pod('a', '1')], '5', 'more'), page([pod('b', '2')], '5'));
    api.watches.push([
      { type: 'MODIFIED', object: pod('a', '6') },
      { type: 'BOOKMARK', object: pod('', '9') },
      { type: 'DELETED', object: pod('b', '10') },
    ]);
    const { watch, changes } = start(api);
    await settled();
    expect(watch.isSynced).toBe(true);
    expect([...watch.objects.keys()]).toEqual(['ocean/a']);
    expect(changes).toEqual(['a@1', 'b@2', 'a@6', 'b@10']);
    expect(api.asked).toEqual(['list', 'list more', 'watch from 5']);
  });

  test('the items of a list have their kind, as those of a watch do', async () => {
    const api = new FakeApi();
    api.lists.push(page([pod('a', '1')], '5'));
    const { watch } = start(api);
    await settled();
    expect(watch.objects.get('ocean/a')).toMatchObject({ apiVersion: 'v1', kind: 'Pod' });
  });

  test('resumes a broken watch at its resource version, with backoff', async () => {
    const api = new FakeApi();
    api.lists.push(page([], '5'));
    api.watches.push(
      [{ type: 'ADDED', object: pod('a', '7') }, new KubeError(0, 'NoAnswer', 'reset')],
      [{ type: 'ADDED', object: pod('b', '8') }],
    );
    const { watch, clock } = start(api);
    await settled();
    expect(api.asked).toEqual(['list', 'watch from 5']);
    clock.step();
    await settled();
    expect(api.asked).toEqual(['list', 'watch from 5', 'watch from 7']);
    expect([...watch.objects.keys()]).toEqual(['ocean/a', 'ocean/b']);
  });

  test('relists after an expired watch, and reports deletions in between', async () => {
    const api = new FakeApi();
    api.lists.push(page([pod('a', '1'), pod('b', '2')], '5'), page([pod('b', '2')], '50'));
    const expired = { code: 410, reason: 'Expired', message: 'too old' };
    api.watches.push([{ type: 'ERROR', object: expired }]);
    const { watch, clock, changes } = start(api);
    await settled();
    clock.step();
    await settled();
    expect(api.asked).toEqual(['list', 'watch from 5', 'list', 'watch from 50']);
    expect([...watch.objects.keys()]).toEqual(['ocean/b']);
    expect(changes).toEqual(['a@1', 'b@2', 'a@1']);
  });

  test('treats a silent watch as dead, and rereads what it may have missed', async () => {
    const api = new FakeApi();
    api.lists.push(page([], '5'), page([], '7'));
    const { clock } = start(api);
    await settled();
    clock.advance(SILENCE_MS);
    await settled();
    clock.step();
    await settled();
    expect(api.asked).toEqual(['list', 'watch from 5', 'list', 'watch from 7']);
  });

  test('treats its cache as stale after five minutes of silence', async () => {
    const api = new FakeApi();
    api.lists.push(page([pod('a', '1')], '5'), page([pod('a', '1')], '9'));
    const { watch, clock } = start(api);
    await settled();
    clock.advance(299_000); // the silent watch is aborted, but nothing has been read again
    expect(watch.isSynced).toBe(true);
    clock.advance(2000);
    expect(watch.isSynced).toBe(false);
    await settled();
    clock.step();
    await settled();
    expect(watch.isSynced).toBe(true);
    expect([...watch.objects.keys()]).toEqual(['ocean/a']);
  });

  test('retries with backoff while the API server is down', async () => {
    const api = new FakeApi();
    const down = new KubeError(0, 'NoAnswer', 'connection refused');
    api.lists.push(down, down, down, down, page([pod('a', '1')], '5'));
    const { watch, clock } = start(api);
    const delays: number[] = [];
    for (let i = 0; i < 4; i++) {
      await settled();
      const beforeMs = clock.monotonicMs();
      clock.step();
      delays.push(clock.monotonicMs() - beforeMs);
    }
    await settled();
    expect(watch.isSynced).toBe(true);
    expect(delays).toHaveLength(4);
    expect(delays[3]).toBeGreaterThan((delays[0] ?? 0) * 2);
  });

  test('of an API that may be missing continues without it, and notices when it comes and goes', async () => {
    const api = new FakeApi();
    const missing = new KubeError(404, 'NotFound', 'the server could not find it');
    api.lists.push(missing, missing, page([pod('a', '1')], '5'), missing, missing);
    api.watches.push([missing]);
    const served: (string | null)[] = [];
    const { watch, clock, changes } = start(api, {
      isOptional: true,
      onServedChange: () => served.push(watch.absence),
    });
    await settled();
    expect([watch.isSynced, watch.absence]).toEqual([false, null]); // asked once more
    clock.step();
    await settled();
    expect(watch.isSynced).toBe(true);
    expect(watch.absence).toContain('has no Pod');
    clock.step();
    await settled();
    expect(served).toHaveLength(2); // it has come; its watch is refused
    clock.step();
    await settled();
    expect(changes).toEqual(['a@1', 'a@1']); // there, and gone with its API
    expect(served).toEqual([expect.stringContaining('has no Pod'), null, watch.absence]);
    expect(watch.objects.size).toBe(0);
  });

  test('of an optional API that is forbidden says why', async () => {
    const api = new FakeApi();
    const forbidden = new KubeError(403, 'Forbidden', 'no such permission');
    api.lists.push(forbidden, forbidden);
    const { watch, clock } = start(api, { isOptional: true });
    await settled();
    clock.step();
    await settled();
    expect(watch.absence).toBe('no such permission');
    expect(watch.isSynced).toBe(true);
  });
});
