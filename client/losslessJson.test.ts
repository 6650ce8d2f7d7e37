import { expect, test } from '@jest/globals';
import { json } from './serializers.ts';

const read = (text: string): unknown => json().deserialize(Buffer.from(text), 't');
const write = (value: unknown): unknown => json().serialize(value, 't');

test.each(['9007199254740993', '-9007199254740993', '1152921504606846976', '1e400', '-2.5E+309'])(
  'json() does not round %s',
  (digits) => {
    expect(() => read(`{"id":${digits}}`)).toThrow(`json() would round ${digits} in "id"`);
  },
);

test.each([
  '9007199254740991',
  '1152921504606847000',
  '"9007199254740993"',
  '0.12345678901234567890',
  '[6.02e23,1234567890123456]',
  '[1e308,"1e400"]',
])('json() reads %s', (text) => {
  expect(read(text)).toEqual(JSON.parse(text));
});

test.each<[string, unknown]>([
  ['the Set', new Set([1])],
  ['the Map', new Map([[1, 2]])],
  ['the Promise', Promise.resolve(1)],
  ['the RegExp', /a/],
  ['the Map Iterator', new Map([[1, 2]]).keys()],
  ['the Error', new TypeError('Its message is not enumerable')],
  ['NaN', NaN],
  ['-Infinity', -Infinity],
  ['an invalid Date', new Date(NaN)],
])('json() does not write %s as something else', (what, value) => {
  expect(() => write(value)).toThrow(`json() cannot write ${what}:`);
  expect(() => write([{ field: value }])).toThrow(`json() cannot write ${what} in "field"`);
});

test('json() writes null, empty objects, absent fields and whatever has a toJSON()', () => {
  const tags = Object.assign(new Set(['a']), { toJSON: () => ['a'] });
  expect(write({ none: null, empty: {}, absent: undefined, at: new Date(0), tags })).toBe(
    '{"none":null,"empty":{},"at":"1970-01-01T00:00:00.000Z","tags":["a"]}',
  );
});
