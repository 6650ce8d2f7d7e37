import { expect, test } from '@jest/globals';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { levelOfVersion, withLaterReleases } from './upgrade.ts';

test('levelOfVersion() gives this version the highest feature level', () => {
  expect(levelOfVersion(SOFTWARE_VERSION)).toBe(FEATURE_LEVEL_MAX);
});

test("withLaterReleases() keeps the silent nodes, and drops the earlier leader's countdown", () => {
  const nodes = ['0.7.0', '0.6.0', '0.7.0'].map((version, at) => ({ nodeId: at + 1, version }));
  const reported = { featureLevel: 5, featureLevelMax: 6, nodesBehind: [3], finalInMs: 9000 };
  expect(withLaterReleases(reported, nodes)).toEqual({
    featureLevel: 5,
    featureLevelMax: 7,
    nodesBehind: [2, 3],
    finalInMs: null,
  });
});
