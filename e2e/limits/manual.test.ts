/**
 * docs/reference/limits.md, and the bounds in docs/internals/metadata-format.md, agree with the
 * code.
 */
import { expect, test } from '@jest/globals';
import fs from 'node:fs';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import { limitUsageOf } from '../../node/services/admin/limitUsage.ts';
import * as bounds from '../../node/state/limits.ts';
import { MutableMetadata } from '../../node/state/mutableMetadata.ts';
import { LIMITS } from '../../protocol/admin/limits.ts';
import type { LimitName } from '../../protocol/admin/limits.ts';

const manual = fs.readFileSync('docs/reference/limits.md', 'utf8');
const [, allBounds = ''] = fs
  .readFileSync('docs/internals/metadata-format.md', 'utf8')
  .split('## Bounds');

test('the manual lists exactly the bounds of the metadata, with their values', () => {
  const rows = [...allBounds.matchAll(/\| ([\d,]+) .*\| `(\w+)` \|$/gm)];
  const actual = Object.entries(bounds).map(([name, bound]) => {
    const value =
      typeof bound === 'number'
        ? bound
        : bound({ featureLevel: Infinity, heapBytes: 0, nodes: new Map() });
    return [value.toLocaleString('en-US'), name].join(' ');
  });
  expect(new Set(rows.map((row) => row.slice(1).join(' ')))).toEqual(new Set(actual));
});

test('the limits on single values are among those bounds', () => {
  const [, section = ''] = manual.split('## Limits on single values');
  const limits = section.replace(' (seven days)', '').match(/(?<=^- ).*/gm) ?? [];
  expect(limits).not.toEqual([]);
  expect(limits.filter((limit) => !allBounds.includes(`| ${limit} |`))).toEqual([]);
});

test('the manual has the maximum and the effect that doctor reports', () => {
  const metadata = new MutableMetadata();
  metadata.featureLevel = FEATURE_LEVEL_MAX;
  for (const [name, { max }] of Object.entries(limitUsageOf(metadata))) {
    const { unit, effect } = LIMITS[name as LimitName];
    expect(manual).toContain(
      `| \`${name}\` | ${max.toLocaleString('en-US')} ${unit} | ${effect} |`,
    );
  }
});
