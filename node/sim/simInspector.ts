/** The thread that reads compressed batches, on virtual time. */
import { sleep, type Clock } from '../../base/system/clock.ts';
import { KIB } from '../../base/units.ts';
import { inspectRecords, type Inspector } from '../../protocol/producedBatch.ts';

/** Slow enough that a later, smaller batch would overtake a large one. */
const BYTES_PER_MS = KIB;

export function simInspector(clock: Clock): Inspector {
  return {
    async inspect(call) {
      await sleep(clock, Math.ceil(call.batch.length / BYTES_PER_MS));
      return inspectRecords(call);
    },
  };
}
