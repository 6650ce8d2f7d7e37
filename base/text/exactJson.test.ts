import { expect, test } from '@jest/globals';
import { exactJsonOf, parseExactly } from './exactJson.ts';

const NUMBERS = '0 -0 7 -12.5 1.0 12.50 1e3 1E+21 0.0000001 9007199254740993 99999999999999.99';
const PLACES = ['N', '[N]', '{"a":[1,{"b":N}],"c":{"d":2}}', '["\\"",N]', '["\\\\",N,"1.0"]'];

test.each(NUMBERS.split(' '))('exactJsonOf() writes %s as it was given, anywhere', (number) => {
  const texts = PLACES.map((place) => place.replace('N', number));
  const written = texts.map((text) => exactJsonOf(parseExactly(`{"json": ${text} }`) as object));
  expect(written).toEqual(texts);
});

test('exactJsonOf() keeps the documents of one text apart', () => {
  const wrappers = parseExactly('[{"json":[1]},{"\\u006ason":[[1.0]]},{"json":[1]}]') as object[];
  expect(wrappers.map(exactJsonOf)).toEqual(['[1]', '[[1.0]]', '[1]']);
});
