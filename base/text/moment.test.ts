import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { momentMs } from './moment.ts';

/** Independent of the parser: how many days a month has. */
function daysIn(year: number, month: number): number {
  return new Date(Date.UTC(year, month, 0)).getUTCDate();
}

describe('momentMs()', () => {
  test.each([
    ['2026-01-31', '2026-01-31T00:00:00.000Z'],
    ['2026-01-31T00:00', '2026-01-31T00:00:00.000Z'],
    ['2026-01-31Z', '2026-01-31T00:00:00.000Z'],
    ['2026-01-31T12:30Z', '2026-01-31T12:30:00.000Z'],
    ['2026-01-31T12:30:05+09:00', '2026-01-31T03:30:05.000Z'],
    ['2026-01-31 12:30:05 -0530', '2026-01-31T18:00:05.000Z'],
    ['2026-01-31t12:30:05.123456789z', '2026-01-31T12:30:05.123Z'],
    ['2026-01-31 12:30:05,5 UTC', '2026-01-31T12:30:05.500Z'],
    ['2026-01-31T24:00', '2026-02-01T00:00:00.000Z'],
    [' 2028-02-29 ', '2028-02-29T00:00:00.000Z'],
  ])('reads %s', (text, iso) => {
    expect(new Date(momentMs(text) ?? NaN).toISOString()).toBe(iso);
  });

  test.each([
    '2026-02-31',
    '2026-02-29',
    '2026-13-01',
    '2026-00-10',
    '2026-1-31',
    '20260131',
    '2026-01-31 junk',
    '2026-01-31 see ticket 7',
    '2026-01-31 12:00 PM',
    '2026-01-31 EST',
    '2026-01-31T12',
    '2026-01-31T24:01',
    '2026-01-31T12:60',
    '2026-01-31T12:00:60',
    '2026-01-31T12:00+25:00',
    '2026-01-31T12:00+09:00Z',
    '2026-01-31-05:00',
    '31.01.2026',
    '',
  ])('rejects "%s"', (text) => {
    expect(momentMs(text)).toBeNull();
  });

  test('accepts only valid calendar dates', async () => {
    const parts = [fc.nat(9999), fc.nat(14), fc.nat(32)] as const;
    await fc.assert(
      fc.property(...parts, (year, month, day) => {
        const yearText = String(year).padStart(4, '0');
        const monthText = String(month).padStart(2, '0');
        const dayText = String(day).padStart(2, '0');
        const isThere = month >= 1 && month <= 12 && day >= 1 && day <= daysIn(year + 400, month);
        expect(momentMs(`${yearText}-${monthText}-${dayText}`) !== null).toBe(isThere);
      }),
      { numRuns: 500 },
    );
  });

  test('round-trips a time in any notation', async () => {
    const hours = fc.integer({ min: -12, max: 14 });
    const range = { min: new Date(0), max: new Date('2100-01-01'), noInvalidDate: true };
    await fc.assert(
      fc.property(fc.date(range), hours, fc.constantFrom('T', 't', ' '), (date, hour, between) => {
        const local = new Date(date.getTime() + hour * 3_600_000).toISOString().slice(0, -1);
        const zone = `${hour < 0 ? '-' : '+'}${String(Math.abs(hour)).padStart(2, '0')}`;
        const text = local.replace('T', between) + zone;
        expect([momentMs(`${text}:00`), momentMs(`${text}00`), momentMs(text)]).toEqual(
          Array<number>(3).fill(date.getTime()),
        );
      }),
      { numRuns: 200 },
    );
  });
});
