/** List and watch against an API server that forgets, falls silent, or ends what it has begun. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import { SILENT } from '../../base/system/log.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { Scheduler } from '../../node/sim/scheduler.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import type { KubeApi } from './api.ts';
import { ListWatch } from './listWatch.ts';
import { kindOf } from './paths.ts';
import { FakeApiServer } from './testing/fakeApiServer.ts';
import { FakeClient } from './testing/fakeClient.ts';

const MINUTE_MS = 60_000;

let scheduler: Scheduler;
let server: FakeApiServer;
let client: FakeClient;

beforeEach(() => {
  scheduler = new Scheduler();
  server = new FakeApiServer(() => scheduler.nowMs);
  client = new FakeClient({ server, scheduler, process: new SimProcess(), user: 'a' });
});

function watchOf(api: KubeApi = client): ListWatch {
  const watch = new ListWatch({
    api,
    random: new SeededRandom(1),
    logger: SILENT,
    namespace: null,
    clock: new SimClock(scheduler, new SimProcess(), { offsetMs: 0 }),
    kind: kindOf('Pod'),
    labelSelector: 'app=walrus',
    onChange: () => undefined,
  });
  void watch.run();
  return watch;
}

function put(name: string, phase = 'Pending'): void {
  const metadata = { namespace: 'ocean', name, labels: { app: 'walrus' } };
  server.put({ kind: 'Pod', metadata: metadata, status: { phase } });
}

function verbs(): readonly string[] {
  return server.asked.map(({ verb }) => verb);
}

async function run(durationMs: number): Promise<void> {
  await scheduler.run(scheduler.nowMs + durationMs);
}

function names(watch: ListWatch): readonly string[] {
  return [...watch.objects.values()].map(({ metadata }) => metadata.name).sort();
}

describe('a list and watch', () => {
  test('relists when its resource version has expired', async () => {
    put('a');
    const watch = watchOf();
    await run(1000);
    client.isCut = true;
    put('b');
    server.remove('Pod', 'ocean', 'a');
    server.compact();
    await run(MINUTE_MS);
    client.isCut = false;
    await run(MINUTE_MS);
    expect(names(watch)).toEqual(['b']);
  });

  test('uses bookmarks, so that unrelated changes cause no relist', async () => {
    put('a');
    const watch = watchOf();
    await run(1000);
    for (let i = 0; i < 5; i += 1) {
      const metadata = { namespace: 'ocean', name: `other-${i}` };
      server.put({ kind: 'Service', metadata, spec: {} });
    }
    await run(3 * MINUTE_MS);
    server.compact();
    await run(20 * MINUTE_MS);
    put('b');
    await run(1000);
    expect(names(watch)).toEqual(['a', 'b']);
    expect(verbs().filter((verb) => verb === 'list')).toHaveLength(1);
    expect(verbs().filter((verb) => verb === 'watch').length).toBeGreaterThan(2);
  });

  test('detects a dead connection by its silence', async () => {
    const watch = watchOf();
    await run(1000);
    client.deafen();
    put('a');
    await run(2 * MINUTE_MS);
    expect(names(watch)).toEqual([]);
    await run(MINUTE_MS);
    expect(names(watch)).toEqual(['a']);
  });

  test('stays synced without changes, even if the server sends no bookmarks', async () => {
    put('a');
    const watch = watchOf({
      request: (request) => client.request(request),
      watch: async function* (path, query, signal) {
        for await (const event of client.watch(path, query, signal))
          if (event['type'] !== 'BOOKMARK') yield event;
      },
    });
    for (let i = 0; i < 20; i += 1) {
      await run(MINUTE_MS);
      expect(watch.isSynced).toBe(true);
    }
    expect(verbs().filter((verb) => verb === 'list').length).toBeLessThan(10);
  });

  test('removes an object that loses its label, and adds one that gains it', async () => {
    put('a');
    const watch = watchOf();
    await run(1000);
    const metadata = { namespace: 'ocean', name: 'a' };
    server.put({ kind: 'Pod', metadata: { ...metadata, labels: {} } as never });
    put('b');
    await run(1000);
    expect(names(watch)).toEqual(['b']);
  });

  test('backs off when watches end immediately', async () => {
    let watches = 0;
    const api: KubeApi = {
      request: (request) => client.request(request),
      watch: () => {
        watches += 1;
        return (async function* () {})();
      },
    };
    watchOf(api);
    await run(10 * MINUTE_MS);
    expect(watches).toBeGreaterThan(10);
    expect(watches).toBeLessThan(60);
  });
});
