import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { BRANCH_MARK, type Condition, documentOf, hasField, judge, parseFilter } from './filter.ts';
import { compareValues } from './ordering.ts';

const ORDER = documentOf(`{"id":9007199254740993,"total":99999999999999.99,"name":"Ann Lee",
  "to":{"name":"M\\u00fcller and Co","zip":"01067"},"items":[{"n":1},{"n":20}],"tags":["a","b"],
  "at":"2026-01-31T12:00:00.000001Z","paid":false,"key":5,"a.b":1e3,"note":null}`);

function outcome(text: string): boolean | string {
  const conditions = parseFilter(text);
  return typeof conditions === 'string'
    ? conditions
    : conditions.every((each) => judge(each, each.part === 'value' ? ORDER : 'k1') === 'match');
}

test.each([
  ['id = 9007199254740993', 'id = 9007199254740992'],
  ['total > 99999999999999.98', 'total <= 99999999999999.98'],
  ['total > 100 and name = "Ann Lee"', 'total > 100 AND name = Ann'],
  ['to.name == "Müller and Co"', 'to.name > 5'],
  ['value ~ MÜLLER', 'name~müller'],
  ['to.zip = 1067', 'to.zip = "1067"'],
  ['items.n >= 3', 'items.0.n >= 3'],
  ['tags = b', 'tags != b'],
  ['at > 2026-01-31T13:00+01:00', 'at < 2026-01-31'],
  ['paid = false', 'paid = null'],
  ['$.key = 5', '$.key = k1'],
  ['key = k1 and value.key = 5', 'key = 5'],
  ['"a.b" = 1000.0', 'a.b = 1000'],
  ['note = null and constructor = null and to != null', 'note < 1'],
])('%s holds, and %s does not', (right, wrong) => {
  expect([outcome(right), outcome(wrong)]).toEqual([true, false]);
});

test.each(['id', 'id >=', 'id <> 1', "id = 'a'", 'id = 1 or id = 2', 'id = 1 and', 'tags[0] = a'])(
  '%s is rejected',
  (text) => {
    expect(outcome(text)).toMatch(/^Cannot read/);
  },
);

function verdict(text: string, json: string): string {
  const conditions = parseFilter(text);
  return typeof conditions === 'string' ? conditions : judge(conditions[0]!, documentOf(json));
}

const branch = (name: string, value: unknown) => ({ [BRANCH_MARK + name]: value });
const PAYMENT = JSON.stringify({
  by: branch('shop.Card', { last: 4242 }),
  state: branch('State', 'PAID'),
});

test.each([
  ['price < .5', '{"price":0.25}', 'match'],
  ['price < .5', '{"price":0.75}', 'miss'],
  ['price > +9.', '{"price":10}', 'match'],
  ['t > 2026-01-31T11:00', '{"t":"2026-01-31T12:30:00+0100"}', 'match'],
  ['t > 2026-01-31T11:00', '{"t":"2026-01-31T11:30:00+0100"}', 'miss'],
  ['t = 2026-01-31T12:30+0100', '{"t":"2026-01-31 13:30:00+02"}', 'match'],
  ['t = 2026-01-31T11:30', '{"t":"2026-01-31T12:30+01:00[Europe/Paris]"}', 'match'],
  ['t = 2026-01-31T11:30', '{"t":"2026-01-31 12:30:00 +0100 CET"}', 'match'],
  ['t > 2026-01-31', '{"t":1769858000000}', 'incomparable'],
  ['price > 5', '{"price":{"cents":900}}', 'incomparable'],
  ['qty = 5', '{"qty":{"long":5}}', 'match'],
  ['qty.long = 5', '{"qty":{"long":5}}', 'match'],
  ['qty = 5', '{"qty":[{"long":4},{"long":5}]}', 'match'],
  ['state = PAID', PAYMENT, 'match'],
  ['by.last = 4242', PAYMENT, 'match'],
  ['by."shop.Card".last = 4242', PAYMENT, 'match'],
  ['by.last = null', PAYMENT, 'miss'],
  ['s = null', '{"s":', 'unreadable'],
  ['s != PAID', '{"s":"PAID"', 'unreadable'],
  ['value ~ PAID', '{"s":"PAID"', 'match'],
  ['ip = 10.0.0.1', '{"ip":"10.0.0.1"}', 'match'],
])('%s in %s is a %s', (text, json, expected) => {
  expect(verdict(text, json)).toBe(expected);
});

test.each([
  'price > 9,5',
  'price = 9,5',
  'n < 10k',
  'n > $100',
  'n < −5',
  't > 31.01.2026',
  't = 2026-02-30',
])('%s is not compared as text', (text) => {
  expect(verdict(text, '{}')).toContain('is neither a number');
});

test.each(['s = “PAID”', 's ~ ‘PAID’'])('%s names its quotes', (text) => {
  expect(verdict(text, '{"s":"PAID"}')).toContain('curly quotes');
});

test('no filter throws', async () => {
  const unit = fc.constantFrom(...'items|to|0|.|"|\\|=|~|<| | and |1e9|-|null'.split('|'));
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      expect(() => outcome(text)).not.toThrow();
    }),
    { numRuns: 1000 },
  );
});

test('numbers are ordered by their value, however they are written', async () => {
  const number = fc.oneof(fc.double({ noNaN: true, noDefaultInfinity: true }), fc.nat(11));
  await fc.assert(
    fc.property(number, number, (a, b) => {
      const order = compareValues(String(a), b.toExponential());
      expect([order < 0, order > 0]).toEqual([a < b, a > b]);
    }),
  );
});

test.each([
  ['status = paid', '{"status":"PAID"}', [true, false]],
  ['status ~ pai', '{"status":"PAID"}', [true, false]],
  ['paidAt = 5 and paid_at = 5', '{"paid_at":5}', [true, true]],
  ['paid_at = 5', '\ufeff{"paidAt":5}', [true, true]],
])('%s on %s, in any case and in the exact one', (text, json, expected) => {
  const holds = (matchesCase: boolean) =>
    (parseFilter(text, { matchesCase }) as Condition[]).every(
      (each) => judge(each, documentOf(json)) === 'match',
    );
  expect([holds(false), holds(true)]).toEqual(expected);
});

test('a field that is null exists, and a misspelt one does not', () => {
  const conditions = parseFilter('note = 1 and to.nmae = 1 and items.n = 1') as Condition[];
  expect(conditions.map((each) => hasField(each, ORDER))).toEqual([true, false, true]);
});
