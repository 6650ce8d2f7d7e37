import { expect, test } from '@jest/globals';
import { Dependencies } from './dependencies.ts';

test.each([
  [
    ['a/x', 'b/y', 'c/z'],
    [0, 0, 0],
  ],
  [
    ['a/x', 'a/x', 'c/z'],
    [1, 1, 0],
  ],
  [
    ['a/x', 'b/x', 'c/z'],
    [1, 1, 0],
  ],
  [
    ['a/127.0.0.1', 'b/127.0.0.1', 'c/127.0.0.1'],
    [1, 1, 1],
  ],
])('a quorum of two among %j depends on its hosts %j times', (names, counts) => {
  const dependencies = new Dependencies();
  dependencies.add(
    names.map((name) => ({ zone: name.slice(0, 1), host: name.slice(2) })),
    2,
  );
  expect(names.map((name) => dependencies.on('host', name))).toEqual(counts);
});
