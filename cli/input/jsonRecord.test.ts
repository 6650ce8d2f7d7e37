import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { inputRemarks } from './inputRemarks.ts';
import { jsonRecord } from './jsonRecord.ts';

test('jsonRecord() accepts headers as an object', () => {
  expect(jsonRecord(Buffer.from('{"value":"v","headers":{"a":"b"}}'))).toEqual({
    key: null,
    value: 'v',
    headers: [{ key: 'a', value: 'b' }],
  });
});

test.each([
  ['iconv -f UTF-16 -t', Buffer.from('\ufeff{"value":"v"}', 'utf16le')],
  ['iconv -f UTF-16LE -t', Buffer.from('{"value":"v"}', 'utf16le')],
  ["jq -c '.[]'", Buffer.from('[\r')],
  ["jq -c '.[]'", Buffer.from('[{"value":"v"}]')],
  ["jq -c '.'", Buffer.from('{')],
  ['tojson', Buffer.from('{"value":{}}')],
])('jsonRecord() advises %s', (advice, line) => {
  expect(() => jsonRecord(line)).toThrow(advice);
});

test('jsonRecord() accepts a record of the HTTP API, and the partition of a new one', () => {
  const headers = [{ key: 'a', value: 'b' }];
  const fresh = { partition: 2, timestampMs: 5, key: { base64: '/w==' }, value: null, headers };
  const parsed = { ...fresh, key: Buffer.of(255) };
  expect(
    [fresh, { ...fresh, offset: 0, sizeBytes: 3 }].map((each) =>
      jsonRecord(Buffer.from(JSON.stringify(each))),
    ),
  ).toEqual([parsed, { ...parsed, partition: undefined }]);
});

test('jsonRecord() keeps every number of a document as it is written', async () => {
  const numbers = fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.\d{1,24})?([eE][+-]?\d{1,3})?$/);
  await fc.assert(
    fc.property(numbers, fc.json(), (key, other) => {
      const value = `{"__proto__":${key},"":[${other},${key}]}`;
      const line = `{"key":{"json":${key}},"value":{"json":${value}}}`;
      expect(jsonRecord(Buffer.from(line))).toMatchObject({ key, value });
    }),
  );
});

test.each([
  ['{"key":"k","value":"v"}', {}, true],
  ['{"value":"v"}', { hasJsonOutput: true }, true],
  ['{"key":"k","value":"v"}', { hasJsonOutput: true, hasFormat: true }, false],
  ['{"key":"k","total":1}', {}, false],
])('%s as a value with %j gets a hint: %s', (line, flags, isTold) => {
  const input = { name: 'a', delimiter: undefined, ...flags };
  expect(inputRemarks(Buffer.from(line), input).join().includes('--format json')).toBe(isTold);
});
