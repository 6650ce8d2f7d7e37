/**
 * Rejects a `next()` while another one is pending. A generator would queue it, and give the next
 * record to the earlier call, which a poll with a timeout has abandoned.
 */
import { WalrusError } from '../errors.ts';

type Records<Item> = AsyncGenerator<Item, void, undefined>;

/**
 * After an overlap, every `next()` rejects, so the abandoned call's record never counts as done.
 * @param end - Ends the generator's wait, and puts back a record that it has just returned.
 */
export function withExclusiveNext<Item>(records: Records<Item>, end: () => void): Records<Item> {
  const next = records.next.bind(records);
  let state: 'Idle' | 'Pending' | 'Overlapped' = 'Idle';
  const settled = (): void => {
    if (state === 'Pending') state = 'Idle';
  };
  records.next = () => {
    if (state === 'Idle') {
      state = 'Pending';
      const result = next();
      result.then(settled, settled);
      return result;
    }
    if (state === 'Pending') end();
    state = 'Overlapped';
    const message =
      'Cannot call next() while an earlier call is pending: that one would get a record that ' +
      'nobody processes. After a timeout, await the same promise again';
    return Promise.reject(new WalrusError('INVALID_CONFIG', message));
  };
  return records;
}
