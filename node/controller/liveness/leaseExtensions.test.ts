import { expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Propose } from '../../metadata/types.ts';
import type { CommandOf } from '../../state/commands.ts';
import { MutableMetadata } from '../../state/mutableMetadata.ts';
import { FIRST_WINDOW_MS, LeaseExtensions, WINDOW_MS } from './leaseExtensions.ts';

function start(recordedMs: number) {
  const state = new MutableMetadata();
  state.leaseExtensionMs = recordedMs;
  const world = { nowMs: 0, isCommitting: true, proposed: [] as number[] };
  const propose = ((command: CommandOf<'SetLeaseExtension'>) => {
    world.proposed.push(command.extensionMs);
    if (!world.isCommitting) return Promise.reject(new WalrusError('TIMED_OUT', 'Not applied'));
    state.leaseExtensionMs = command.extensionMs;
    return Promise.resolve();
  }) as unknown as Propose;
  const clock = { monotonicMs: () => world.nowMs } as Clock;
  const extensions = new LeaseExtensions(clock, { state, asLeader: () => propose });
  const passAt = (nowMs: number): Promise<void> => {
    world.nowMs = nowMs;
    return extensions.pass();
  };
  return { world, extensions, passAt };
}

test('an extension is granted only once the metadata has it', async () => {
  const { world, extensions, passAt } = start(0);
  expect(extensions.grant(1200)).toBe(0);
  await passAt(100);
  expect([extensions.grant(1200), extensions.grant(4000)]).toEqual([1200, 1500]);
  expect(world.proposed).toEqual([1500]);
});

test('a healthy cluster proposes nothing', async () => {
  const { world, extensions, passAt } = start(0);
  for (let nowMs = 0; nowMs < 2 * FIRST_WINDOW_MS; nowMs += 200) {
    expect(extensions.grant(0)).toBe(0);
    await passAt(nowMs);
  }
  expect(world.proposed).toEqual([]);
});

test("the extension stays until the former leader's longest lease has ended", async () => {
  const { world, passAt } = start(5000);
  await passAt(FIRST_WINDOW_MS - 1);
  expect(world.proposed).toEqual([]);
  await passAt(FIRST_WINDOW_MS);
  expect(world.proposed).toEqual([0]);
});

test('the extension falls only after a whole window of shorter requests', async () => {
  const { world, extensions, passAt } = start(5000);
  extensions.grant(5000);
  await passAt(FIRST_WINDOW_MS);
  extensions.grant(900);
  await passAt(FIRST_WINDOW_MS + WINDOW_MS - 1);
  expect(world.proposed).toEqual([]);
  await passAt(FIRST_WINDOW_MS + WINDOW_MS);
  expect(world.proposed).toEqual([1000]);
});

test('a lower extension that may still be committed limits grants until a later one is', async () => {
  const { world, extensions, passAt } = start(5000);
  world.isCommitting = false;
  await passAt(FIRST_WINDOW_MS);
  expect(extensions.grant(3000)).toBe(0);
  await passAt(FIRST_WINDOW_MS + 100);
  expect(extensions.grant(3000)).toBe(0);
  world.isCommitting = true;
  await passAt(FIRST_WINDOW_MS + 200);
  expect(extensions.grant(3000)).toBe(3000);
  expect(world.proposed).toEqual([0, 3000, 3000]);
});
