/** `recordMain.ts SPEC FIRST_SEED COUNT [BUG]`: records runs, and prints them as JSON. */
import { assertDefined } from '../../base/assert.ts';
import { plant } from '../../base/testing/plant.ts';
import { TRACED_SPECS } from './specs.ts';
import type { Recording } from './types.ts';

const [name, firstSeed, count, bug] = process.argv.slice(2);
const traced = assertDefined(
  TRACED_SPECS.find(({ spec }) => spec === name),
  'The specification is traced',
);
const assertPlanted = plant(traced.bugs.find((each) => each.name === bug)?.changes ?? []);
const record = await traced.load();
assertPlanted();
const recordings: Recording[] = [];
for (let index = 0; index < Number(count); index += 1)
  recordings.push(await record(Number(firstSeed) + index));
process.stdout.write(JSON.stringify(recordings));
