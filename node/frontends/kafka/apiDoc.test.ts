/** The reference of Kafka's API agrees with the code. `UPDATE_GOLDEN=1` rewrites its table. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { WalrusError } from '../../../base/errors.ts';
import { KAFKA_ERROR, kafkaErrorOf } from '../../../protocol/kafka/errors.ts';
import { SERVED } from './handlers.ts';

const FILE = 'docs/reference/kafka-api.md';
const NAMES = new Map<number, string>(
  Object.entries(KAFKA_ERROR).map(([name, code]) => [code, name]),
);
const FAILURES = (['NOT_LEADER', 'NOT_ENOUGH_REPLICAS', 'DISK_FULL', 'TIMED_OUT'] as const).map(
  (code) => new WalrusError(code, 'Failed'),
);

test('docs/reference/kafka-api.md has the requests that nodes serve, with versions and error codes', () => {
  const rows = [...SERVED.values()]
    .sort((a, b) => a.api.key - b.api.key)
    .map(({ name, versions, isBeforeAuthentication }) => {
      const codes = isBeforeAuthentication
        ? []
        : FAILURES.map((error) => NAMES.get(kafkaErrorOf(error, name)));
      return `| ${name} | ${[...new Set(versions)].join('-')} | ${[...new Set(codes)].join(', ')} |\n`;
    });
  const expected = readFileSync(FILE, 'utf8').replace(
    /(\| request \| versions .*\n.*\n)(\|.*\n)*/,
    `$1${rows.join('')}`,
  );
  if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(FILE, expected);
  expect(expected).toContain(rows.join(''));
  expect(readFileSync(FILE, 'utf8')).toBe(expected);
});
