import { expect, test } from '@jest/globals';
import { ModelCluster } from './testing/model.ts';
import { conditionOf, settle } from './testing/randomRuns.ts';

function settled(): ModelCluster {
  const cluster = new ModelCluster(3);
  settle(cluster);
  return cluster;
}

/** The successive values of SurvivesHostLoss. */
function verdicts(cluster: ModelCluster, seconds: number): readonly string[] {
  const all = Array.from({ length: seconds }, () => {
    const verdict = conditionOf(cluster.pass(), 'SurvivesHostLoss');
    cluster.tick();
    return verdict;
  });
  return all.filter((verdict, index) => verdict !== all[index - 1]);
}

function stop(cluster: ModelCluster, ordinal: number): void {
  cluster.hostless.add(ordinal);
  cluster.losePod(ordinal);
}

test('a single zone is reported without affecting Ready or Degraded', () => {
  const cluster = settled();
  expect(cluster.pass().conditions.map(({ type }) => type)).not.toContain('SurvivesZoneLoss');
  for (const nodeId of [1, 2, 3]) cluster.nodes.zones.set(nodeId, 'east');
  const plan = cluster.pass();
  expect(conditionOf(plan, 'SurvivesZoneLoss')).toBe('False SingleDomain');
  expect(conditionOf(plan, 'SurvivesHostLoss')).toBe('True Redundant');
  expect(conditionOf(plan, 'Ready')).toBe('True AllNodesServe');
  expect(conditionOf(plan, 'Degraded')).toBe('False AsWanted');
});

test('the verdict follows a node going down and coming back', () => {
  const cluster = settled();
  stop(cluster, 3);
  expect(verdicts(cluster, 10)).toEqual(['False CriticalDomains']);
  cluster.hostless.clear();
  expect(verdicts(cluster, 20)).toEqual(['False CriticalDomains', 'True Redundant']);
});

test('a rolling restart changes the verdict once in each direction', () => {
  const cluster = settled();
  cluster.change({ image: 'better' });
  expect(verdicts(cluster, 120)).toEqual([
    'True Redundant',
    'False CriticalDomains',
    'True Redundant',
  ]);
});

test('the verdict outlasts the survey of a new leader', () => {
  const cluster = settled();
  cluster.nodes.survey = 'Running';
  expect(verdicts(cluster, 10)).toEqual(['True Redundant']);
});

test('the verdict outlasts an election, but not a lost quorum', () => {
  const cluster = settled();
  for (const ordinal of [2, 3]) stop(cluster, ordinal);
  expect(verdicts(cluster, 30)).toEqual(['True Redundant']);
  expect(verdicts(cluster, 30)).toEqual(['Unknown NotReported']);
});
