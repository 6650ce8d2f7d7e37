import { expect, jest, test } from '@jest/globals';
import { InProgress } from './inProgress.ts';

test('whenEnded() waits for exactly the work that has begun', async () => {
  const work = new InProgress();
  await work.whenEnded();
  const first = work.begin();
  const second = work.begin();
  const onEnded = jest.fn();
  void work.whenEnded().then(onEnded);
  work.end(work.begin());
  work.end(second);
  work.begin();
  await Promise.resolve();
  expect(onEnded).not.toHaveBeenCalled();
  work.end(first);
  await Promise.resolve();
  expect(onEnded).toHaveBeenCalled();
});
