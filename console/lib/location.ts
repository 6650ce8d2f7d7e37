/** The page and its parameters, which live in the URL's fragment: `#/topics/orders?search=x`. */
import { withQuery } from './api.ts';
import type { Query } from './api.ts';
import { Store, useStore } from './store.ts';

interface Place {
  readonly path: string;
  readonly parts: readonly string[];
  readonly query: Readonly<Record<string, string>>;
}

function current(): Place {
  const [path = '', ...query] = location.hash.slice(1).split('?');
  return {
    path,
    parts: path.split('/').slice(1).map(decoded),
    query: Object.fromEntries(new URLSearchParams(query.join('?'))),
  };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

const place = new Store(current());
addEventListener('hashchange', () => {
  if (current().path !== place.get().path) scrollTo(0, 0);
  place.set(current());
});

/** Follows the URL. */
export function usePlace(): Place {
  return useStore(place);
}

/** The page that is open now. */
export function currentPath(): string {
  return current().path;
}

/** Goes to another page. */
export function navigate(path: string): void {
  location.hash = path;
}

/** A link to this page with other parameters. An empty value removes one. */
export function linkWith(changes: Query): string {
  const { path, query } = current();
  return `#${withQuery(path, { ...query, ...changes })}`;
}

/** Changes parameters without a new history entry. */
export function setQuery(changes: Query): void {
  history.replaceState(history.state, '', linkWith(changes));
  place.set(current());
}

/** Keeps a value with the present entry of the browser's history. */
export function remember(name: string, value: unknown): void {
  history.replaceState({ ...(history.state as object | null), [name]: value }, '');
}

export function recall(name: string): unknown {
  return (history.state as Readonly<Record<string, unknown>> | null)?.[name];
}
