import { expect, test } from '@jest/globals';
import { resolveConfig } from './config.ts';
import { timingOf } from './timing.ts';

test.each([
  [[], true, true],
  [['--session-timeout', '999ms'], false, true],
  [['--raft-heartbeat-ticks', '1'], true, false],
  [['--raft-tick-interval', '99ms'], true, false],
])('with %j, idle sessions save heartbeats: %s; Raft may: %s', (argv, ofSessions, ofRaft) => {
  expect(timingOf(resolveConfig({ argv, env: {} }).settings)).toMatchObject({
    savesHeartbeats: ofSessions,
    savesRaftHeartbeats: ofRaft,
  });
});
