import { expect, test } from '@jest/globals';
import { jsonRecord } from './jsonRecord.ts';

test('jsonRecord() takes headers as an object', () => {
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
