import { expect, test } from '@jest/globals';
import { SILENT } from '../../../base/system/log.ts';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { MIB } from '../../../base/units.ts';
import { SimScratchFile } from '../../sim/simScratchFile.ts';
import { SpillFile, type SpillContext } from './spillFile.ts';

test("the late write of a freed message does not reach another message's space", async () => {
  const clock = new ManualClock();
  const scratch = new SimScratchFile(clock);
  const limits = { maxNodeInFlightBytes: MIB } as SpillContext['limits'];
  const file = new SpillFile({ clock, scratch, limits, logger: SILENT, freeDiskBytes: () => MIB });
  file.allocate(1); // so that the file is not cleared
  const abandoned = file.allocate(3)!;
  scratch.latencyMs = 100;
  void abandoned.append([Uint8Array.of(1, 1, 1)]);
  await clock.advanceSettled(1);
  abandoned.free();
  await clock.advanceSettled(1);

  scratch.latencyMs = 1;
  const next = file.allocate(3)!;
  void next.append([Uint8Array.of(2, 2, 2)]);
  await clock.advanceSettled(200);
  const read = next.read();
  await clock.advanceSettled(10);
  expect([await read, file.usedBytes]).toEqual([Uint8Array.of(2, 2, 2), 4]);
});
