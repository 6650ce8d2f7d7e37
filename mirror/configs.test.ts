import { expect, test } from '@jest/globals';
import { UNLIMITED } from '../base/configs/namedNumbers.ts';
import { numberIn } from '../base/configs/storedConfigs.ts';
import { mirroredConfigs } from './configs.ts';

const NO_LIMIT = '9223372036854775807';
const of = (configs: Record<string, string>) => mirroredConfigs(new Map(Object.entries(configs)));

test('mirroredSettings() copies effective configs, but not those of the cluster', () => {
  const copied = {
    'retention.ms': '604800000',
    'retention.bytes': '-1',
    'cleanup.policy': 'compact,delete',
    'max.message.bytes': '1048588',
    'message.timestamp.type': 'CreateTime',
    'segment.ms': '60000',
  };
  const others = {
    'min.insync.replicas': '2',
    'local.retention.ms': '5',
    'remote.storage.enable': 'true',
    'backup.enable': 'false',
    'segment.bytes': '1073741824',
    'flush.ms': '1',
    'confluent.tier.enable': 'true',
  };
  const { configs, skipped } = of({ ...copied, ...others });
  expect([configs, skipped.map(({ name }) => name)]).toEqual([copied, Object.keys(others)]);
});

test.each(['-5', '0', '999', NO_LIMIT, '18446744073709551615', 'forever', ''])(
  'a retention of %j never gets shorter',
  (value) => {
    const { configs } = of({ 'retention.ms': value, 'retention.bytes': value });
    const atLeast = /^\d+$/.test(value) ? Math.min(Number(value), UNLIMITED) : UNLIMITED;
    expect(numberIn(configs, 'retentionMs')).toBeGreaterThanOrEqual(atLeast);
    expect(numberIn(configs, 'retentionBytes')).toBeGreaterThanOrEqual(atLeast);
  },
);

test('an unknown policy and a hidden retention delete nothing', () => {
  expect(of({ 'cleanup.policy': 'archive', 'delete.retention.ms': '-1' }).configs).toEqual({
    'cleanup.policy': '',
    'delete.retention.ms': NO_LIMIT,
    'retention.ms': '-1',
    'retention.bytes': '-1',
  });
});

test('the old timestamp limit applies where no newer one is set', () => {
  const after = { 'message.timestamp.after.max.ms': '7' };
  expect(of({ 'message.timestamp.difference.max.ms': '5', ...after }).configs).toMatchObject({
    'message.timestamp.before.max.ms': '5',
    ...after,
  });
});

test('the default of queue.holds does not become a veto against scheduled queues', () => {
  expect(of({ 'queue.holds': 'none' })).toEqual(of({}));
  expect(of({ 'queue.holds': 'all' }).configs).toMatchObject({ 'queue.holds': 'all' });
});
