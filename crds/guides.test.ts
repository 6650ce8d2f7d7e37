/** What the guides and the chart print for Kubernetes can be pasted. */
import { expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { parse, parseAllDocuments } from 'yaml';
import { DEFINITIONS } from '../e2e/crd/definitions.ts';
import { spec } from './schema.ts';
import { problemsIn } from './testing/validation.ts';
import type { Schema } from './testing/validation.ts';
import { topicSpec } from './topicSchema.ts';
import { userSpec } from './userSchema.ts';

const SCHEMAS: Readonly<Record<string, unknown>> = {
  WalrusCluster: spec,
  WalrusTopic: topicSpec,
  WalrusUser: userSpec,
};

function shell(script: string): string {
  return execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
}

function excerpt(file: string, pattern: RegExp): string {
  return pattern.exec(fs.readFileSync(file, 'utf8'))?.[1] ?? '';
}

test('the CRDs stay separate documents when `helm show crds` concatenates them', () => {
  const documents = parseAllDocuments(shell('cat helm/walrus/crds/*'));
  expect(documents.map(({ errors }) => errors.length)).toEqual(DEFINITIONS.map(() => 0));
});

test("the here-document in the chart's notes ends before the next command", () => {
  const script = excerpt('helm/walrus/templates/NOTES.txt', /Create a cluster:([^{]+)/);
  const applied = shell(`kubectl() { [ "$1" = wait ] || cat; }${script}`);
  expect(parse(applied)).toEqual(
    parse(fs.readFileSync('crds/examples/walrus-cluster.yaml', 'utf8')),
  );
});

test.each([
  'kubernetes',
  'kubernetes-external-access',
  'kubernetes-policies',
  'kubernetes-scaling',
  'kubernetes-topics-users',
  'ingress',
  'monitoring',
])('the manifests and patches in docs/%s.md match the CRDs', (page) => {
  const examples = /(?<=```yaml\n)[^`]+|(?<=<<YAML\n)[^`]+(?=\nYAML)|(?<= -p ')[^']+/g;
  const objects = [...fs.readFileSync(`docs/${page}.md`, 'utf8').matchAll(examples)]
    .map(([text]) => ({ kind: 'WalrusCluster', ...(parse(text) as { spec?: object }) }))
    .filter((object) => object.kind in SCHEMAS && object.spec !== undefined);
  expect(objects).not.toEqual([]);
  expect(
    objects.flatMap((each) => problemsIn(SCHEMAS[each.kind] as Schema, each.spec, 'spec')),
  ).toEqual([]);
});
