/** What the guides and the chart print for Kubernetes can be pasted. */
import { expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { parse, parseAllDocuments } from 'yaml';
import { DEFINITIONS } from '../e2e/crd/definitions.ts';
import { CONDITION_REASONS } from '../operator/api/conditions.ts';
import { MIRROR_REASONS } from '../operator/api/mirrorReasons.ts';
import { TOPIC_REASONS } from '../operator/api/topicReasons.ts';
import { spec } from '../operator/api/schemas/schema.ts';
import { problemsIn } from './testing/validation.ts';
import type { Schema } from './testing/validation.ts';
import { topicSpec } from '../operator/api/schemas/topicSchema.ts';
import { userSpec } from '../operator/api/schemas/userSchema.ts';

const SCHEMAS: Readonly<Record<string, unknown>> = {
  WalrusCluster: spec,
  WalrusTopic: topicSpec,
  WalrusUser: userSpec,
};

function shell(script: string): string {
  return execFileSync('sh', ['-ec', script], { encoding: 'utf8', maxBuffer: 2 ** 26 });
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

test('no documented command depends on the order of the containers', () => {
  const lines = shell(
    'cat README.md docs/*.md docs/reference/*.md docs/internals/*.md helm/walrus/README.md helm/walrus/templates/NOTES.txt',
  ).split('\n');
  const commands = lines.flatMap((line) => line.match(/kubectl [^`]*/g) ?? []);
  const usesFirst = (command: string): boolean =>
    command.includes('containers[0]') ||
    (/ (exec|logs) /.test(command) && !command.includes(' -c '));
  expect(commands.filter(usesFirst)).toEqual([]);
});

test("Argo CD's health check covers every kind, and names only reasons that exist", () => {
  const { data } = parse(fs.readFileSync('helm/argocd-health.yaml', 'utf8')) as { data: object };
  const kinds = Object.keys(data).map((key) => key.split('_')[1]);
  expect(kinds.sort()).toEqual(DEFINITIONS.map(({ kind }) => kind).sort());
  const named = Object.values(data)
    .join()
    .match(/\b[A-Z]\w+(?= = ")/g)!;
  const reasons = { ...CONDITION_REASONS.Ready, ...TOPIC_REASONS, ...MIRROR_REASONS };
  expect(named.filter((reason) => !(reason in reasons))).toEqual([]);
});

test.each([
  'kubernetes',
  'kubernetes-cloud',
  'kubernetes-runbook',
  'kubernetes-security',
  'kubernetes-topics-users',
  'monitoring',
])('the manifests and patches in docs/%s.md match the CRDs', (page) => {
  const examples = /(?<=```yaml\n)[^`]+|(?<=<<YAML\n)[^`]+(?=\nYAML)|(?<= -p ')[^']+/g;
  const objects = [...fs.readFileSync(`docs/${page}.md`, 'utf8').matchAll(examples)]
    .flatMap(([text]) => text.split('\n---\n'))
    .map((text) => ({ kind: 'WalrusCluster', ...(parse(text) as { spec?: object }) }))
    .filter((object) => object.kind in SCHEMAS && object.spec !== undefined);
  expect(objects).not.toEqual([]);
  expect(
    objects.flatMap((each) => problemsIn(SCHEMAS[each.kind] as Schema, each.spec, 'spec')),
  ).toEqual([]);
});
