import { expect, test } from '@jest/globals';
import { selectRows } from './feature.ts';
import type { Feature } from './feature.ts';
import { showTable } from './table.ts';

test('selects rows by the beginnings of their names', () => {
  const way = (): Promise<number> => Promise.resolve(1);
  const features = ['produce', 'consume', 'commit'].map((name): Feature => ({
    name,
    unit: 'record',
    count: 1,
    ways: { HTTP: way, CLI: way },
  }));
  const selected = selectRows(features, ['prod', 'consume/H']);
  expect(selected.map(({ name, ways }) => [name, ...Object.keys(ways)])).toEqual([
    ['produce', 'HTTP', 'CLI'],
    ['consume', 'HTTP'],
  ]);
  expect(() => selectRows(features, ['produce/text'])).toThrow('produce/text');
});

test('compares each interface with the best that uses the cluster, at the large size', () => {
  const common = { feature: 'produce', unit: 'record', count: 1000 };
  const text = showTable([
    { ...common, way: 'library', smallMs: 3, largeMs: 20 },
    { ...common, way: 'HTTP', smallMs: 1, largeMs: 50 },
    { ...common, way: 'embedded', smallMs: 1, largeMs: 10 },
  ]);
  expect(text.split('\n').slice(2)).toEqual([
    '| `produce`: 1,000 × record | library | 3.00 | 2.00 | 1.0 |',
    '|  | HTTP | 1.00 | 5.00 | 2.5 |',
    '|  | embedded | 1.00 | 1.00 | 0.50 |',
  ]);
});
