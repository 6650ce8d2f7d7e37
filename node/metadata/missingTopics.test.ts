import { expect, test } from '@jest/globals';
import type { Facts } from '../../doctor/facts.ts';
import { MISSING_TOPIC_REPORTED_MS, topicsMissing } from '../../doctor/findings/missingTopics.ts';
import type { MissingTopic } from '../../protocol/admin/types.ts';
import { LOG_INTERVAL_MS, REPORTS_MAX } from '../metrics/recentReports.ts';
import { MissingTopics } from './missingTopics.ts';

function requestFor(topic: string, clientId = 'syslog'): MissingTopic {
  return { topic, clientId, user: 'ann', address: '10.0.0.1:5000', cause: 'it is off' };
}

function createWorld() {
  const world = { nowMs: 0, logged: [] as unknown[], topics: new Map<string, null>() };
  const missing = new MissingTopics({
    clock: { monotonicMs: () => world.nowMs },
    logger: { log: (_level, _message, fields) => void world.logged.push(fields?.['topic']) },
    metadata: { state: world },
  });
  return { world, missing };
}

test('a missing topic is reported until it exists, or nobody has requested it for an hour', () => {
  const { world, missing } = createWorld();
  for (const topic of ['created', 'typo', 'wanted']) missing.note(requestFor(topic));
  world.topics.set('created', null);
  expect(missing.recent).toEqual([requestFor('typo'), requestFor('wanted')]);
  world.nowMs = MISSING_TOPIC_REPORTED_MS;
  missing.note(requestFor('wanted', 'other'));
  expect(missing.recent).toEqual([requestFor('wanted', 'other')]);
});

test('retries and a flood of names are bounded, and hide no topic that is still requested', () => {
  const { world, missing } = createWorld();
  for (let at = 0; at < 1000; at += 1) {
    missing.note(requestFor(`flood-${at}`));
    missing.note(requestFor('wanted'));
  }
  expect(missing.recent).toHaveLength(REPORTS_MAX);
  expect(missing.recent).toContainEqual(requestFor('wanted'));
  expect([world.logged.length, new Set(world.logged).size]).toEqual([20, 20]);
  world.nowMs = LOG_INTERVAL_MS;
  missing.note(requestFor('wanted'));
  expect(world.logged.slice(20)).toEqual(['wanted']);
});

test('doctor merges the nodes, bounds its findings, and keeps names as text', () => {
  const topics = ['-x', 'b', 'c', 'd', 'e', 'f', 'g'];
  const missingTopics = topics.map((topic) => requestFor(topic, 'a\n\u001b[2J'));
  const facts = { nodes: [{ missingTopics }, { missingTopics }, {}] } as unknown as Facts;
  const findings = topicsMissing(facts);
  expect(findings).toHaveLength(5);
  expect(findings[0]?.what).toContain(String.raw`client "a\n\u001b[2J" (user ann`);
  expect(findings[0]?.command).toBe('walrus topic create -- -x');
  expect(findings[4]?.why).toMatch(/Also missing: f, g$/);
});
