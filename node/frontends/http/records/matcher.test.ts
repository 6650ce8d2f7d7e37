import { expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../../base/binary/bytes.ts';
import { matcherOf } from './matcher.ts';

test.each([
  ['SKU-1.(2', 'größer sku-1.(2', true],
  ['SKU-1.(2', 'größer sku-1x(2', false],
  ['strasse', 'Hauptstraße 1', true],
  ['strasse', 'Hauptplatz, größer', false],
  ['STRAẞE', 'straẞe', true],
  ['straße', 'STRASSE', true],
  ['Office', 'oﬃce', true],
  ['DIYARBAKIR', 'Diyarbakır', true],
])('a search for %s in any case in "%s" finds it: %s', (search, text, isFound) => {
  expect(matcherOf(search, true)(encodeUtf8(text))).toBe(isFound);
});
