/**
 * The definitions on the oldest Kubernetes that Walrus runs on: each rule of them, as crd.e2e.ts
 * asks the newest. Needs Go, once.
 */
import { beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs/promises';
import path from 'node:path';
import { ROOT } from '../kube/root.ts';
import { DEFINITIONS, objectOf } from './definitions.ts';
import { askOldest, oldestVersion } from './oldestServer.ts';
import type { Refusals } from './oldestServer.ts';

const BUILD_MS_MAX = 900_000;

async function read(...names: readonly string[]): Promise<string> {
  return fs.readFile(path.join(ROOT, ...names), 'utf8');
}

test('the oldest version is the one that the chart and the manual name', async () => {
  const version = await oldestVersion();
  expect(await read('helm', 'walrus', 'Chart.yaml')).toContain(`kubeVersion: '>=${version}.0-0'`);
  expect(await read('docs', 'kubernetes.md')).toContain(`Kubernetes ${version} or newer`);
});

describe.each(DEFINITIONS)(
  'the API server of the oldest Kubernetes, for $kind',
  ({ kind, definition, creations, changes }) => {
    const cases = [...creations, ...changes].map((asked, index) => [asked, index] as const);
    let refusals: Refusals;

    beforeAll(async () => {
      refusals = await askOldest(definition, [
        ...creations.map(({ spec, name }) => ({ object: objectOf(kind, spec, name) })),
        ...changes.map(({ before, patch }) => ({
          object: objectOf(kind, before),
          patch: { spec: patch },
        })),
      ]);
    }, BUILD_MS_MAX);

    test('accepts the CRD', () => {
      expect(refusals.definition).toEqual([]);
    });

    test.each(cases)('validates %j', ({ refusal }, index) => {
      const answer = refusals.writes[index];
      expect(answer).toEqual(refusal === undefined ? [] : expect.anything());
      expect(answer?.join('\n')).toContain(refusal ?? '');
    });
  },
);
