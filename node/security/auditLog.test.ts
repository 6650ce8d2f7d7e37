import { expect, test } from '@jest/globals';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { AuditLog } from './auditLog.ts';

test('flush() writes the counts of an unfinished window, once', () => {
  const clock = new ManualClock();
  const repeats: unknown[] = [];
  const audit = new AuditLog({ log: (_, __, fields) => repeats.push(fields?.['repeats']) }, clock);
  for (let count = 0; count < 4; count += 1)
    audit.record({ event: 'change', address: 'a:1', outcome: 'done', what: 'DeleteTopic' });
  audit.flush();
  expect(repeats).toEqual([undefined, 3]);
  clock.advance(60_000);
  expect(repeats).toHaveLength(2);
});
