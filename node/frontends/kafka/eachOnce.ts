/** Serves the items of an admin request, each with its own result. */
import { WalrusError } from '../../../base/errors.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

interface Service<Item, Result> {
  /** Items with the same key fail with one INVALID_REQUEST. */
  readonly keyOf: (item: Item) => string;
  readonly serve: (item: Item) => Promise<Result>;
  readonly failed: (item: Item, failure: ReturnType<typeof failureOf>) => Result;
}

/** Serves all items concurrently, and returns the results in the order of the request. */
export async function eachOnce<Item, Result>(
  items: readonly Item[],
  call: KafkaCall,
  { keyOf, serve, failed }: Service<Item, Result>,
): Promise<Result[]> {
  const distinct = new Map<string, { readonly item: Item; readonly isDuplicate: boolean }>();
  for (const item of items)
    distinct.set(keyOf(item), { item, isDuplicate: distinct.has(keyOf(item)) });
  const results = [...distinct.values()].map(async ({ item, isDuplicate }) => {
    try {
      if (isDuplicate) throw new WalrusError('MALFORMED', 'The request names it more than once');
      return await serve(item);
    } catch (error) {
      return failed(item, failureOf(call, error));
    }
  });
  return await Promise.all(results);
}
