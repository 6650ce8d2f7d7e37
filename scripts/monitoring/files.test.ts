import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import { monitoringFiles } from './files.ts';

const ROOT = path.resolve(__dirname, '..', '..');

test.each(monitoringFiles())('$path is generated from code: run `npm run monitoring`', (file) => {
  expect(fs.readFileSync(path.join(ROOT, file.path), 'utf8')).toBe(file.content);
});

// Finds a metric whose registration registeredMetrics.ts does not call.
test('docs/reference/metrics.md has exactly the metrics that the code of the product names', () => {
  const read = (file: string): string => fs.readFileSync(path.join(ROOT, file), 'utf8');
  const named = fs
    .globSync('{cli,client,node,operator}/**/*.ts', { cwd: ROOT })
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .flatMap((file) => read(file).match(/(?<=')walrus_\w+(?=')/g) ?? [])
    .map((name) => name.replace(/_bucket$/, ''))
    .filter((name) => name !== 'walrus_cluster'); // a label
  const documented = read('docs/reference/metrics.md').match(/(?<=^\| `)walrus_\w+/gm);
  expect(new Set(documented)).toEqual(new Set(named));
});
