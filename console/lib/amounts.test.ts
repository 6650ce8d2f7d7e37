import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { TOPIC_CONFIGS } from '../../base/configs/topicConfigs.ts';
import { UNLIMITED } from '../../base/configs/namedNumbers.ts';
import { amountText, configText, configValueOf, readAmount } from './amounts.ts';

test.each([
  ['retention.ms', '7d', '604800000'],
  ['retention.ms', '1m', '60000'],
  ['retention.ms', '1.5 MIN', '90000'],
  ['retention.ms', '1d 12h', '129600000'],
  ['retention.ms', '86,400,000 ms', '86400000'],
  ['retention.ms', 'unlimited', '-1'],
  ['retention.bytes', '1.5 MiB', '1572864'],
  ['retention.ms', '7ms', '7'],
  ['local.retention.ms', ' -2 ', '-2'],
  ['segment.entries', '7', '7'],
  ['max.compaction.lag.ms', 'unlimited', '9223372036854775807'],
  ['cleanup.policy', '', ''],
])('%s takes "%s" as "%s"', (name, text, value) => {
  expect(configValueOf(name, text)).toBe(value);
});

test.each([
  ['1,5 MiB', 'bytes'],
  ['7 days', 'ms'],
  ['1 2', 'ms'],
  ['1d 12', 'ms'],
  ['10', 'bytes'],
  ['10/s', 'bytes'],
  ['1M', 'ms'],
  ['604.800', 'ms'],
  ['1.000', 'count'],
  ['1.5', 'bytes'],
  ['1.5', 'count'],
  ['', 'count'],
] as const)('"%s" is no amount of %s', (text, kind) => {
  expect(() => readAmount('It', text, kind)).toThrow(/^It must be/);
});

test('a form that is saved unchanged keeps its amounts', async () => {
  const amounts = fc.oneof(fc.maxSafeNat(), fc.constantFrom(UNLIMITED, 0, 1024, 2 ** 30));
  await fc.assert(
    fc.property(amounts, fc.constantFrom('ms', 'bytes', 'count'), (amount, kind) => {
      expect(readAmount('It', amountText(amount, kind), kind)).toBe(amount);
    }),
  );
});

const AMOUNT_CONFIGS = Object.keys(TOPIC_CONFIGS).filter((name) => /\.(ms|bytes)$/.test(name));

test.each(['7', ' 7 ', '0', '86,400', '604800000'])('no time or size is a bare "%s"', (text) => {
  expect(AMOUNT_CONFIGS).toContain('retention.ms');
  for (const name of AMOUNT_CONFIGS) expect(() => configValueOf(name, text)).toThrow('with a unit');
});

test.each([
  ['retention.ms', '604800000', '7d'],
  ['retention.ms', '1500', '1500ms'],
  ['retention.ms', '0', '0ms'],
  ['retention.ms', '-1', '-1'],
  ['max.message.bytes', '1048588', '1048588B'],
  ['max.compaction.lag.ms', '9223372036854775807', 'unlimited'],
  ['min.insync.replicas', '2', '2'],
])('a form shows %s=%s as "%s", and reads it back', (name, value, text) => {
  expect([configText(name, value), configValueOf(name, text)]).toEqual([text, value]);
});
