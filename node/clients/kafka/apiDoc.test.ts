/** The reference of Kafka's API agrees with the code. */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { SERVED } from './handlers.ts';

test('docs/kafka-api.md has the requests that nodes serve, with their versions', () => {
  const served = [...SERVED.values()].map(({ name, versions: [first, last] }) => {
    return `| ${name} | ${first === last ? first : `${first}-${last}`} |`;
  });
  const named = readFileSync('docs/kafka-api.md', 'utf8').match(/^\| \w+ \| [\d-]+ \|$/gm);
  expect(named?.sort()).toEqual(served.sort());
});
