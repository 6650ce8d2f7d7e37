import { expect, test } from '@jest/globals';
import { nodeId } from '../../base/units.ts';
import { ACCESS_MODE, PROTECTIONS, modeAfter } from './accessMode.ts';
import type { Metadata } from './types.ts';

/** One letter for each member: `s`ecured, `o`pen, or open and `d`own. The first one declares. */
function modeOf(featureLevel: number, members: string): number {
  const all = Array.from(members, (kind, index) => ({ kind, id: nodeId(index + 1) }));
  const idsOf = (wanted: string) => all.filter(({ kind }) => kind === wanted).map(({ id }) => id);
  const metadata = {
    featureLevel,
    accessMode: 0,
    nodes: new Map(all.map(({ id }) => [id, { nodeId: id, diskId: id }])),
    disks: new Map(all.map(({ id }) => [id, { state: 'REGISTERED' }])),
    policies: new Map(idsOf('s').map((id) => [id, new Map([[ACCESS_MODE, PROTECTIONS.acls]])])),
    availability: { downIds: idsOf('d'), drainingIds: [] },
  };
  return modeAfter(metadata as unknown as Metadata, nodeId(1), PROTECTIONS.acls);
}

test.each([
  [11, 'ssd', true],
  [11, 'sssdd', true],
  [11, 'sd', true],
  [11, 'sdd', false],
  [11, 'sssod', false],
  [10, 'ssd', false],
])('at level %d, the members %s secure the cluster: %s', (level, members, isSecured) => {
  expect(modeOf(level, members) !== 0).toBe(isSecured);
});
