import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../../base/cluster/features.ts';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { levelOfVersion, withLaterReleases } from './upgrade.ts';

test.each([
  ['0.9.0', 0],
  [OLDEST_PEER_VERSION, FEATURE_LEVEL_MIN],
  [SOFTWARE_VERSION, FEATURE_LEVEL_MAX],
  ['1.0.0', FEATURE_LEVEL_MAX],
])('levelOfVersion(%s) is %d', (version, level) => {
  expect(levelOfVersion(version)).toBe(level);
});

test("withLaterReleases() keeps the silent nodes, and drops the earlier leader's countdown", () => {
  const versions = [SOFTWARE_VERSION, OLDEST_PEER_VERSION, SOFTWARE_VERSION];
  const nodes = versions.map((version, at) => ({ nodeId: at + 1, version }));
  const reported = {
    featureLevel: 5,
    featureLevelMax: FEATURE_LEVEL_MIN,
    nodesBehind: [3],
    finalInMs: 9000,
  };
  expect(withLaterReleases(reported, nodes)).toEqual({
    featureLevel: 5,
    featureLevelMax: FEATURE_LEVEL_MAX,
    nodesBehind: [2, 3],
    finalInMs: null,
  });
});
