/** SetListenerAddresses. */
import { expect, test } from '@jest/globals';
import type { ListenerAddress } from '../../../base/net/listeners.ts';
import { nodeId } from '../../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from '../codec/snapshotCodec.ts';
import type { Command } from '../commands.ts';
import { checkInvariants } from '../invariants.ts';
import { addressForClients } from '../queries.ts';
import { TestCluster, nodeRecord, place } from '../testing/fixture.ts';

const TLS = { listener: 'tls', address: 'a.example.com:9095' };
const EXTERNAL = { listener: 'external', address: '203.0.113.7:31094' };

function cluster(): TestCluster {
  const boots = [1, 2].map((node) => ({ diskId: place(node).diskId, bootEpoch: 1 }));
  return new TestCluster(2).ok({ type: 'RaiseFeatureLevel', level: 2, boots });
}

function set(node: number, ...addresses: readonly ListenerAddress[]): Command {
  return { type: 'SetListenerAddresses', nodeId: nodeId(node), addresses };
}

test('clients of a listener get its address, or that of the default one', () => {
  const { state } = cluster().ok(set(1, TLS, EXTERNAL), set(2, TLS), set(2, EXTERNAL));
  const told = (node: number, listener: string | null): string =>
    addressForClients(state, nodeRecord(place(node)), listener);
  expect([1, 2].map((node) => told(node, 'tls'))).toEqual([TLS.address, 'node-2:9000']);
  expect([told(2, 'external'), told(1, null)]).toEqual([EXTERNAL.address, 'node-1:9000']);
  const restored = decodeSnapshot(encodeSnapshot(state));
  expect(restored.listenerAddresses).toEqual(
    new Map([
      [nodeId(1), [EXTERNAL, TLS]],
      [nodeId(2), [EXTERNAL]],
    ]),
  );
  checkInvariants(restored);
});

test("a node's addresses are removed with the node, or by an empty list", () => {
  const leaving = { type: 'SetLeaving', nodeId: nodeId(1), isLeaving: true, nowMs: 1 } as const;
  const subject = cluster().ok(set(1, TLS), set(2, TLS), set(2));
  expect([...subject.state.listenerAddresses.keys()]).toEqual([1]);
  subject.ok(leaving, { type: 'RemoveNode', nodeId: nodeId(1) });
  expect(subject.state.listenerAddresses.size).toBe(0);
  checkInvariants(subject.state);
});

test.each([
  ['NODE_NOT_FOUND', set(9, TLS)],
  ['MALFORMED', set(1, TLS, TLS)],
  ['MALFORMED', set(1, { listener: 'a b', address: 'a:1' })],
  ['MALFORMED', set(1, { listener: 'a', address: 'nowhere' })],
])('%s: an unusable address is rejected', (code, command) => {
  expect(cluster().apply(command)).toMatchObject({ ok: false, code });
});
