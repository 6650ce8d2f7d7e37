/** Finds where a search has matched in a record. Pure. */
import type { Data, HttpRecord } from '../../protocol/http/records.ts';
import { longOf, readableText, textOf, unescapeJson } from './views.ts';

/** The parameters of the page. */
export type Search = Readonly<Partial<Record<'search' | 'matchCase' | 'in' | 'raw', string>>>;

/** JSON as it is shown, or other text as it is. */
export function shownText(text: string): string {
  return /^\s*["[{]/.test(text) ? unescapeJson(text) : text;
}

/** The index of the first match; -1 without one. */
export function indexOf(text: string, { search = '', matchCase }: Search): number {
  const literal = RegExp.escape(search);
  return search === '' ? -1 : text.search(new RegExp(literal, matchCase === 'true' ? '' : 'i'));
}

/** Returns the first part of a record that has the match, with its text. */
export function findMatch(
  { key, value, headers }: HttpRecord,
  search: Search,
): { readonly part: string; readonly text: string } | undefined {
  const shown = (data: Data): string =>
    shownText(readableText(data) ?? longOf(data)?.toString() ?? textOf(data));
  return [
    { part: 'value', text: shown(value) },
    { part: 'key', text: shown(key) },
    ...headers.map((each) => ({ part: 'headers', text: `${each.key}=${shown(each.value)}` })),
  ].find(({ part, text }) => part === (search.in ?? part) && indexOf(text, search) >= 0);
}
