import { expect, test } from '@jest/globals';
import type { Facts } from '../facts.ts';
import { nodesDown } from './nodes.ts';
import { linksStalled, nodesDegraded } from './unwell.ts';

const MUTE = { addresses: ['n1:9091'], isReachable: true, hasAnswered: true };

test.each([
  ['it accepts connections, but does not respond', MUTE, /not respond$/],
  ['its host is unreachable', { ...MUTE, isReachable: false }, /stall$/],
  ['no HTTP port responds', { ...MUTE, hasAnswered: false }, /stall$/],
  ['it was asked over the stalled connections', { ...MUTE, addresses: [] }, /stall$/],
])('the symptom of a degraded node if %s', (_, { addresses, isReachable, hasAnswered }, what) => {
  const status = { degraded: { symptom: 'Network', wellMs: 0 } };
  const where = { peerAddress: 'n2:6001', clientAddress: 'n2:9091' };
  const nodes = [
    { nodeId: 1, hasAnswered },
    { nodeId: 2, hasAnswered: false, isReachable, status, ...where },
  ];
  expect(nodesDegraded({ addresses, nodes } as unknown as Facts)[0]?.what).toMatch(what);
});

test.each([
  [{ isAlive: true }, 1],
  [{ isAlive: null, hasAnswered: true }, 1],
  [{ isAlive: null }, 0],
  [{ isAlive: false }, 0],
])('a link stalls only between nodes that run: %j', (other, count) => {
  const where = { peerAddress: 'n:6001', clientAddress: 'n:9091', isReachable: false };
  const nodes = [
    { nodeId: 1, isAlive: true, ...where },
    { nodeId: 3, hasAnswered: false, ...where, ...other },
  ];
  expect(linksStalled({ nodes, stalledLinks: [[1, 3]] } as unknown as Facts)).toHaveLength(count);
});

test.each([
  ['names the link, and advises no new disk', [[1, 3]], 1, /^It is reachable from other nodes/],
  ['names no link once the node has died', [], 0, /unreachable from here/],
])("after a cut of the metadata leader's link, doctor %s", (_, stalledLinks, count, why) => {
  const where = { peerAddress: 'n:6001', clientAddress: 'n:9091', isReachable: false };
  const status = { degraded: { symptom: 'Link' } };
  const nodes = [
    { nodeId: 1, isAlive: true, ...where },
    { nodeId: 3, isAlive: false, hasAnswered: false, status, ...where },
  ];
  const facts = { nodes, stalledLinks } as unknown as Facts;
  expect(linksStalled(facts)).toHaveLength(count);
  expect(nodesDown(facts)[0]?.why).toMatch(why);
});
