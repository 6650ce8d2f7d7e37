/** Applies a filter to whole records. The browser does it, because nodes interpret no schemas. */
import type { Data, HttpRecord } from '../../protocol/http/records.ts';
import { asApiError } from '../lib/api.ts';
import { decodeAll, schemaIdOf } from './decoding.ts';
import type { Decoded } from './decoding.ts';
import { findMatch, indexOf, shownText } from './excerpt.ts';
import type { Search } from './excerpt.ts';
import { BRANCH_MARK, documentOf, hasField, judge } from './filter.ts';
import type { Condition, Verdict } from './filter.ts';
import { longOf, readableText, textOf } from './views.ts';

export interface Sieve {
  readonly topic: string;
  readonly conditions: readonly Condition[];
  readonly hasRegistry: boolean;
  readonly search: Search;
}

export interface Sifted {
  readonly matches: readonly HttpRecord[];
  readonly undecoded: number;
  readonly incomparable: number;
  /** How many records lack a field that a condition names. */
  readonly fieldless: number;
}

/** @throws {ApiError} while the registry is unavailable, so that no match is missed. */
async function decodeOrThrow(...args: Parameters<typeof decodeAll>): ReturnType<typeof decodeAll> {
  const decoded = await decodeAll(...args);
  args[2].throwIfAborted();
  for (const { cause } of decoded.values())
    if (cause !== undefined && asApiError(cause).retriable) throw asApiError(cause);
  return decoded;
}

/** The node returns all records with a schema. This keeps those that show the text. */
export async function siftEncoded(
  topic: string,
  search: Search,
  records: readonly HttpRecord[],
  signal: AbortSignal,
): Promise<HttpRecord[]> {
  const parts = (['key', 'value'] as const).filter((part) => part === (search.in ?? part));
  const encodedIn = (record: HttpRecord): Data[] =>
    parts.map((part) => record[part]).filter((data) => schemaIdOf(data) !== null);
  const decoded = await decodeOrThrow(topic, records.flatMap(encodedIn), signal);
  const shows = (data: Data): boolean =>
    indexOf(shownText(decoded.get(data)?.json ?? ''), search) >= 0;
  return records.filter((record) => {
    const encoded = encodedIn(record);
    return encoded.length === 0 || encoded.some(shows) || findMatch(record, search) !== undefined;
  });
}

/** Applies the conditions. */
export async function sift(
  { topic, conditions, hasRegistry }: Sieve,
  records: readonly HttpRecord[],
  signal: AbortSignal,
): Promise<Sifted> {
  const byPart = [...Map.groupBy(conditions, ({ part }) => part)];
  const dataOf = (record: HttpRecord): Data[] =>
    byPart.map(([part]) => (part === 'headers' ? null : record[part]));
  const decoded = await decodeOrThrow(
    topic,
    hasRegistry ? records.flatMap(dataOf) : [],
    signal,
    BRANCH_MARK,
  );
  const fieldless = new Set<HttpRecord>();
  const verdictOf = (record: HttpRecord): Verdict => {
    const verdicts = byPart.flatMap(([part, some]): Verdict[] => {
      const document =
        part === 'headers' ? headersOf(record) : contentOf(record[part], decoded.get(record[part]));
      if (some.some((each) => !hasField(each, document))) fieldless.add(record);
      return document === undefined ? ['unreadable'] : some.map((each) => judge(each, document));
    });
    return verdicts.includes('miss')
      ? 'miss'
      : (verdicts.find((each) => each !== 'match') ?? 'match');
  };
  const { match = [], unreadable = [], incomparable = [] } = Object.groupBy(records, verdictOf);
  const counts = { undecoded: unreadable.length, incomparable: incomparable.length };
  return { matches: match, ...counts, fieldless: fieldless.difference(new Set(unreadable)).size };
}

/** undefined for bytes that cannot be decoded. */
function contentOf(data: Data, decoded: Decoded | undefined): unknown {
  if (data === null) return null;
  const text = readableText(data);
  if (text !== null) return documentOf(text);
  if (decoded?.json !== undefined) return documentOf(decoded.json);
  const long = decoded === undefined ? longOf(data) : null;
  if (long !== null) return String(long);
  // JSON with an invalid byte in it arrives as bytes.
  const document = documentOf(textOf(data));
  return typeof document === 'object' ? document : undefined;
}

function headersOf({ headers }: HttpRecord): object {
  const byName = [...Map.groupBy(headers, ({ key }) => key)];
  return Object.fromEntries(
    byName.map(([name, some]) => [
      name,
      some.map(({ value }) => (value === null ? null : documentOf(textOf(value)))),
    ]),
  );
}
