import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { ByteReader, ByteWriter } from '../binary/bytes.ts';
import { TOPIC_CONFIG_NAMES } from './topicConfigs.ts';
import { parseConfig } from './topicConfigValues.ts';
import { CONFIGS } from './configFields.ts';

test.each([
  ['retention.ms', ' +0100 ', '100'],
  ['retention.ms', '9223372036854775808', undefined],
  ['retention.ms', '1.0', undefined],
  ['retention.bytes', '-5', '-5'],
  ['min.cleanable.dirty.ratio', '1', '1.0'],
  ['min.cleanable.dirty.ratio', '.10', '0.1'],
  ['min.cleanable.dirty.ratio', '0.0001', '1.0E-4'],
  ['cleanup.policy', 'delete,delete', 'delete'],
  ['cleanup.policy', 'delete,', undefined],
  ['cleanup.policy', 'compact, delete', 'compact,delete'],
  ['compression.type', 'GZIP', undefined],
  ['compression.gzip.level', '0', undefined],
  ['leader.replication.throttled.replicas', '0:1, 1:2', '0:1,1:2'],
  ['remote.storage.enable', 'TRUE', 'true'],
  ['constructor', '1', undefined],
])('parseConfig() reads %s=%j as Kafka does', (name, text, value) => {
  expect(parseConfig(name, text).value).toBe(value);
});

test('any text is rejected, or has a stable canonical form that survives encoding', async () => {
  const numbers = fc.oneof(fc.integer(), fc.bigInt(), fc.double({ min: 0, max: 1 })).map(String);
  const texts = fc.oneof(numbers, fc.string(), fc.stringMatching(/^[\d.eE+:,* -]{0,6}$/));
  const property = fc.property(texts, (text) => {
    const settings: Record<string, string | number> = { segmentMs: 5000 };
    for (const name of TOPIC_CONFIG_NAMES) {
      const { value } = parseConfig(name, text);
      if (value === undefined) continue;
      expect(parseConfig(name, value).value).toBe(value);
      settings[name] = value;
    }
    const writer = new ByteWriter();
    CONFIGS.write(writer, settings);
    expect(CONFIGS.read(new ByteReader(writer.finish(), 'settings'))).toEqual(settings);
  });
  await fc.assert(property, { numRuns: 300 });
});
