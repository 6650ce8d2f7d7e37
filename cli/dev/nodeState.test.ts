import { expect, test } from '@jest/globals';
import { nodeState } from './nodeState.ts';

test("nodeState() describes a node's problem, and omits the rest of its log", () => {
  const line = (fields: object) => `${JSON.stringify({ time: '2026-12-20', ...fields })}\n`;
  const info = line({ level: 'info', message: 'Raft role', role: 'Learner', term: 2 });
  const reason = 'Cannot lock /d/lock: process 7 uses this data directory';
  const error = line({
    level: 'error',
    message: 'the node stops because of an error',
    nodeId: 1,
    reason,
  });
  expect(
    ['', info, `${error}${info}`, `${info}{"time":"20`].map((log) => nodeState(log, 0)),
  ).toEqual(Array<string>(4).fill('starting'));
  expect(nodeState(`${info}${error}`, 0)).toBe(`the node stops because of an error: ${reason}`);
  expect(nodeState(line({ level: 'warn', linesLost: 3 }), 0)).toBe('starting');
  expect(nodeState(error, Date.parse('2026-12-21'))).toBe('starting');
});
