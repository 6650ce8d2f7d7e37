import { describe, expect, test } from '@jest/globals';
import type { CompletionSource } from './parsing/completion.ts';
import { completeWord } from './parsing/completion.ts';
import { COMMANDS } from './commands.ts';
import { frameRemark, configRows, readConfigFlags } from './topicConfigs.ts';

function given(flag: string, value: string) {
  return readConfigFlags({ args: [], flags: new Map([[flag, [value]]]) });
}

describe('a setting of a topic', () => {
  test.each([
    ['retention', '7d', { retentionMs: 604_800_000 }],
    ['config', 'preallocate=TRUE', { preallocate: 'true' }],
    ['config', 'flush.ms=default', { 'flush.ms': null }],
    ['config', 'retention.ms=1000', { 'retention.ms': '1000' }],
    ['config', 'retention.ms=-1', { 'retention.ms': '-1' }],
    ['config', 'retention.bytes=0', { 'retention.bytes': '0' }],
    ['local-retention', '1h', { 'local.retention.ms': '3600000' }],
    ['local-retention', 'unlimited', { 'local.retention.ms': '-1' }],
    ['local-retention-bytes', '1GB', { 'local.retention.bytes': '1000000000' }],
    ['local-retention-bytes', 'default', { 'local.retention.bytes': null }],
    ['retention', '36H', { retentionMs: 129_600_000 }],
    ['retention', '2w', { retentionMs: 1_209_600_000 }],
    ['retention', 'Unlimited', { retentionMs: 'unlimited' }],
    ['retention', ' default ', { retentionMs: null }],
    ['retention-bytes', '1.5GiB', { retentionBytes: 1_610_612_736 }],
    ['retention-bytes', '10GB', { retentionBytes: 10_000_000_000 }],
    ['segment-bytes', '100000', { segmentBytes: 100_000 }],
    ['segment-age', '90min', { segmentMs: 5_400_000 }],
    ['max-record-bytes', '100 kB', { maxRecordBytes: 100_000 }],
  ])('--%s %s', (flag, value, settings) => {
    expect(given(flag, value)).toEqual(settings);
  });

  test.each([
    ['retention', '7', '--retention needs a unit: 7s, 7m, 7h or 7d'],
    ['config', 'retention.ms=7', 'Give a unit, as in --retention 7d'],
    ['config', 'retention.bytes=50', 'Give a unit, as in --retention-bytes 50GB'],
    ['retention', '3M', '--retention 3M could be months or minutes: write 90d or 3m'],
    ['retention', '10ms', 'from 1s to 36600d, or unlimited, not "10ms"'],
    ['retention-bytes', '20', '--retention-bytes needs a unit: 20MB, 20GB or 20GiB; 20B for bytes'],
    ['retention-bytes', '-1', 'must be a size such as 500MB or 1.5GiB, from 1B to 1024TiB, or unl'],
    ['segment-age', 'unlimited', 'must be a time such as 36h or 7d, from 1s to 3660d, not "unl'],
    ['max-record-bytes', '1GB', 'from 1B to 64MiB, not "1GB"'],
  ])('--%s %s is rejected', (flag, value, message) => {
    expect(() => given(flag, value)).toThrow(message);
  });

  test('is shown in readable units, with its source', () => {
    const settings = {
      retentionMs: { value: 604_800_000, source: 'topic' },
      retentionBytes: { value: 'unlimited', source: 'built-in' },
      segmentBytes: { value: 10_000_000_000, source: 'default' },
      segmentMs: { value: 604_800_000, source: 'default', effective: 20_000 },
      maxRecordBytes: { value: 1_000_000, source: 'built-in' },
    } as const;
    expect(configRows(settings)).toEqual([
      ['retention', '7d', 'set for the topic'],
      ['retention-bytes', 'unlimited', 'built in'],
      ['segment-bytes', '10GB', 'cluster default'],
      ['segment-age', '7d', 'cluster default; the retention closes it at 20s'],
      ['max-record-bytes', '1MB', 'node setting'],
    ]);
    expect(frameRemark(settings)).toBeNull();
    const maxRecordBytes = { value: 5000, source: 'topic', effective: 900 } as const;
    expect(frameRemark({ maxRecordBytes })).toContain('records of up to 900 bytes');
  });

  test('has shell completion for its values and flags', async () => {
    const source: CompletionSource = {
      commands: COMMANDS,
      topics: () => Promise.resolve(['orders']),
      groups: () => Promise.resolve([]),
      users: () => Promise.resolve([]),
    };
    const complete = (line: string) => completeWord(line.split(' '), source);
    expect(await complete('topic alter o')).toEqual(['orders']);
    expect(await complete('topic alter orders --ret')).toEqual([
      '--retention',
      '--retention-bytes',
    ]);
    expect(await complete('topic alter orders --retention ')).toEqual(['unlimited', 'default']);
    expect(await complete('topic alter orders --segment-age=d')).toEqual(['--segment-age=default']);
  });
});
