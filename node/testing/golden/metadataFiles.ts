/** A log of mostly random commands, and the snapshot that it leads to (`releasedState.test.ts`). */
import { assert } from '../../../base/assert.ts';
import { concatBytes, toHex } from '../../../base/binary/bytes.ts';
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import { SeededRandom } from '../../../base/system/random.ts';
import { logIndex } from '../../../base/units.ts';
import type { ApplyResult } from '../../state/applyResult.ts';
import { encodeCommand } from '../../state/codec/commandCodec.ts';
import type { Command } from '../../state/commands.ts';
import { MetadataStateMachine } from '../../state/metadataStateMachine.ts';
import { CommandSource } from '../../state/testing/commandSource.ts';
import { CONFIG } from '../../state/testing/fixture.ts';
import { assertNewestFields, newestCommands } from './newestCommands.ts';

const COMMAND_COUNT = 600;
const SNAPSHOT_VERSION_AT = 4;

export function makeMetadataFiles(): Record<string, string> {
  const machine = new MetadataStateMachine();
  const source = new CommandSource(new SeededRandom(FEATURE_LEVEL_MAX), machine.metadata);
  const lines: string[] = [];
  const apply = (command: Command): ApplyResult => {
    const index = logIndex(lines.length + 1);
    const bytes = encodeCommand(command);
    const result = machine.apply(index, bytes);
    lines.push(`${index} ${result.ok ? 'ok' : result.code} ${toHex(bytes)}\n`);
    return result;
  };
  apply({ type: 'Bootstrap', clusterId: 'c'.repeat(32), config: CONFIG });
  apply({ type: 'RaiseFeatureLevel', level: FEATURE_LEVEL_MAX, boots: [] });
  while (lines.length < COMMAND_COUNT) {
    const command = source.next();
    if (command.type !== 'RaiseFeatureLevel') apply(command);
  }
  for (const command of newestCommands(machine.metadata))
    assert(apply(command).ok, `${command.type} is accepted`);
  assertNewestFields(machine.metadata);
  assert(machine.metadata.featureLevel === FEATURE_LEVEL_MAX, 'The log reaches the newest level');

  const snapshot = Buffer.from(concatBytes([...machine.snapshot()]));
  const version = snapshot.readUInt16LE(SNAPSHOT_VERSION_AT);
  return {
    [`node/state/testdata/log-${FEATURE_LEVEL_MAX}.txt`]: lines.join(''),
    [`node/state/testdata/snapshot-${version}.hex`]: toHex(snapshot).replace(/.{1,100}/g, '$&\n'),
  };
}
