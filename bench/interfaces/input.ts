/** The benchmark's records: orders of varied sizes, with keys, headers and non-ASCII text. */
import { SeededRandom, between, randomHex } from '../../base/system/random.ts';

const WORDS = 'the parcel is late größer café "fragile" 配送 доставка 🦭 a\\b 2nd floor'.split(' ');
export const STATUSES = ['OPEN', 'PAID', 'SHIPPED'];

export interface InputRecord {
  readonly key: string;
  /** An order as JSON. */
  readonly value: string;
  readonly headers: readonly { readonly key: string; readonly value: string }[];
}

/**
 * Values have 150 bytes to 10 KB, and a key has five records on average. Every run gets the same.
 */
export function createRecords(count: number): InputRecord[] {
  const random = new SeededRandom(count);
  const below = (limit: number): number => between(random, 0, Math.ceil(limit) - 1);
  const text = (wordCount: number): string =>
    Array.from({ length: wordCount }, () => WORDS[below(WORDS.length)]).join(' ');
  return Array.from({ length: count }, (_, at) => {
    const order = {
      id: 5_000_000_000 + at,
      customer: text(2),
      status: STATUSES[below(STATUSES.length)],
      isGift: below(2) === 0,
      note: text(below(100) === 0 ? below(1200) : below(20)),
      items: Array.from({ length: 1 + below(5) }, () => ({
        sku: `sku-${below(100_000)}`,
        quantity: 1 + below(300),
        price: below(100_000) / 100,
      })),
    };
    return {
      key: `kunde-ü${below(count / 5)}`,
      value: JSON.stringify(order),
      headers: [
        { key: 'trace', value: randomHex(random, 8) },
        { key: 'source', value: text(1) },
      ].slice(below(3)),
    };
  });
}
