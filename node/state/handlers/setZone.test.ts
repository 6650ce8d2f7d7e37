import { expect, test } from '@jest/globals';
import { logIndex, nodeId } from '../../../base/units.ts';
import { applyCommand } from '../apply.ts';
import type { Command } from '../commands.ts';
import { MutableMetadata } from '../mutableMetadata.ts';
import { CONFIG, SESSION_TIMEOUT_MS, nodeRecord } from '../testing/fixture.ts';

test("an assigned zone lasts through restarts, and gives way to the node's own", () => {
  const state = new MutableMetadata();
  state.setCluster('c'.repeat(32), CONFIG);
  state.raiseFeatureLevel(4);
  const place = { nodeId: nodeId(1), diskId: 'd'.repeat(32) };
  let bootEpoch = 0;
  const zoneAfter = (command: Command): string | undefined => {
    expect(applyCommand(state, logIndex(state.lastApplied + 1), command).ok).toBe(true);
    return state.nodes.get(place.nodeId)?.zone;
  };
  const start = (zone: string): Command => ({
    type: 'RegisterNode',
    node: { ...nodeRecord(place), zone },
    bootEpoch: (bootEpoch += 1),
    bootNonce: 'b'.repeat(32),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
  });
  const assign = (zone: string): Command => ({ type: 'SetZone', nodeId: place.nodeId, zone });
  const commands = [
    start(''),
    assign('a'),
    start(''),
    assign('b'),
    start('own'),
    assign('c'),
    start(''),
  ];
  expect(commands.map(zoneAfter)).toEqual(['', 'a', 'a', 'b', 'own', 'own', '']);
});
