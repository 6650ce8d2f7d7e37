import { expect, test } from '@jest/globals';
import type { Facts } from '../../doctor/facts.ts';
import { DROPS_REPORTED_MS, batchesDropped } from '../../doctor/findings/droppedBatches.ts';
import type { BatchDrop } from '../../protocol/admin/types.ts';
import { DroppedBatches } from './droppedBatches.ts';
import { LOG_INTERVAL_MS, REPORTS_MAX } from './recentReports.ts';

function dropOf(clientId: string, port = 5000): BatchDrop {
  return { topic: 'logs', clientId, user: 'ann', address: `10.0.0.1:${port}`, cause: 'too large' };
}

function createWorld() {
  const world = { nowMs: 0, logged: [] as unknown[], count: 0 };
  const dropped = new DroppedBatches({
    clock: { monotonicMs: () => world.nowMs },
    logger: { log: (_level, _message, fields) => void world.logged.push(fields?.['batchCount']) },
    metrics: { batchDropped: () => void (world.count += 1) },
  });
  return { world, dropped };
}

test('a client is reported across its connections, until it has lost nothing for an hour', () => {
  const { world, dropped } = createWorld();
  for (const port of [1, 2, 3]) dropped.note(dropOf('app', port));
  world.nowMs = LOG_INTERVAL_MS;
  dropped.note(dropOf('app', 4));
  expect(dropped.recent).toEqual([{ ...dropOf('app', 4), batchCount: 4 }]);
  expect(world).toMatchObject({ logged: [1, 4], count: 4 });
  world.nowMs += DROPS_REPORTED_MS;
  expect(dropped.recent).toEqual([]);
});

test('a flood of client ids is counted in full, but bounded in memory and in the log', () => {
  const { world, dropped } = createWorld();
  for (let at = 0; at < 1000; at += 1) {
    dropped.note(dropOf(`flood-${at}`));
    dropped.note(dropOf('app'));
  }
  expect(dropped.recent).toHaveLength(REPORTS_MAX);
  expect(dropped.recent).toContainEqual({ ...dropOf('app'), batchCount: 1000 });
  expect([world.count, world.logged.length]).toEqual([2000, REPORTS_MAX]);
});

test('doctor adds up the nodes, puts the worst client first, and keeps names as text', () => {
  const hostile = 'a\n\u001b[2J';
  const droppedBatches = [
    ...['b', 'c', 'd', 'e', 'f', 'g'].map((id) => ({ ...dropOf(id), batchCount: 1 })),
    { ...dropOf(hostile), topic: hostile, user: hostile, cause: hostile, batchCount: 4 },
  ];
  const facts = { nodes: [{ droppedBatches }, { droppedBatches }, {}] } as unknown as Facts;
  const findings = batchesDropped(facts);
  expect(findings).toHaveLength(5);
  expect(findings[0]?.what).toContain(String.raw`client "a\n\u001b[2J" (user`);
  expect(findings[0]?.what).toContain('at least 8 batches');
  expect(findings.flatMap(Object.values).join()).not.toMatch(/\p{Cc}/u);
  expect(findings[4]?.why).toMatch(/Also affected: f on logs, g on logs$/);
});
