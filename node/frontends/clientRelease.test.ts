import { expect, test } from '@jest/globals';
import type { ServerContext } from '../server/serverContext.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { ClientRelease } from './clientRelease.ts';

test.each([
  [200, ['finish at 800', 'abort at 2400']],
  [5000, ['finish at 5000', 'abort at 5000']],
])('a cut-off node whose timers run every %i ms releases its clients', (stepMs, expected) => {
  let nowMs = 0;
  const health = { isCutOff: false, isDegraded: () => false };
  const context = {
    clock: { monotonicMs: () => nowMs },
    logger: { log: () => undefined },
    health,
    self: { nodeId: 1 },
  };
  const calls: string[] = [];
  const release = new ClientRelease(context as unknown as ServerContext<keyof NodeParts>, {
    finish: () => void calls.push(`finish at ${nowMs}`),
    abort: () => void calls.push(`abort at ${nowMs}`),
  });
  for (; nowMs <= 5000; nowMs += stepMs) {
    release.check();
    health.isCutOff = true;
  }
  expect(calls).toEqual(expected);
});
