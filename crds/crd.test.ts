import { describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { CREATIONS } from '../e2e/crd/cases.ts';
import { DEFINITIONS } from '../e2e/crd/definitions.ts';
import { resolveConfig } from '../node/config/config.ts';
import { SETTING_NAMES } from '../node/config/settings.ts';
import { CONDITION_TYPES } from '../operator/api/conditions.ts';
import { environmentOf } from '../operator/desired/environment.ts';
import { certificateFlags, firstStage } from '../operator/desired/security.ts';
import { ModelCluster } from '../operator/plan/testing/model.ts';
import { CONFIG_RULES } from '../operator/api/schemas/nodeSettings.ts';
import { referenceDocument } from './reference.ts';
import { spec } from '../operator/api/schemas/schema.ts';
import { status } from '../operator/api/schemas/statusSchema.ts';
import { topicSpec, topicStatus } from '../operator/api/schemas/topicSchema.ts';
import { userSpec, userStatus } from '../operator/api/schemas/userSchema.ts';
import { settingEdges } from './testing/settingEdges.ts';
import { problemsIn } from './testing/validation.ts';
import type { Schema } from './testing/validation.ts';
import { mirrorSpec, mirrorStatus } from '../operator/api/schemas/mirrorSchema.ts';

interface Example {
  readonly kind: string;
  readonly spec: Readonly<Record<string, unknown>>;
}

const ROOT = path.resolve(__dirname, '..');
const EXAMPLES = fs.readdirSync(path.join(ROOT, 'crds', 'examples'));
const { cluster: CLUSTER } = new ModelCluster(3).observe();

/** Every schema within a schema, with its path. */
function* within(schema: Schema, at: string): Generator<readonly [string, Schema]> {
  yield [at, schema];
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    yield* within(property, `${at}.${name}`);
  }
  if (schema.items !== undefined) yield* within(schema.items, `${at}[]`);
  if (schema.additionalProperties !== undefined) {
    yield* within(schema.additionalProperties, `${at}.*`);
  }
}

/** Literal types, known in every field; here any schema is walked. */
const SCHEMAS = Object.entries({
  spec,
  status,
  topicSpec,
  topicStatus,
  userSpec,
  userStatus,
  mirrorSpec,
  mirrorStatus,
}).map(([name, schema]) => [name, schema as unknown as Schema] as const);

describe('the CustomResourceDefinitions', () => {
  test.each(['crds', 'helm/walrus/crds'])('match %s: run `npm run crds`', (folder) => {
    for (const { kind, definition } of DEFINITIONS) {
      const file = `${kind.toLowerCase()}s.walrus.io.yaml`;
      const text = fs.readFileSync(path.join(ROOT, folder, file), 'utf8');
      expect(parse(text)).toEqual(definition);
    }
  });

  test("are not in the operator's manifest, whose deletion would delete every cluster", () => {
    const made = fs.readFileSync(
      path.join(ROOT, 'helm', 'walrus-operator-without-crds.yaml'),
      'utf8',
    );
    const kinds = parseAllDocuments(made).map((each) => each.get('kind'));
    expect(kinds).toContain('Deployment');
    expect(kinds).not.toContain('CustomResourceDefinition');
  });

  test('docs/reference/kubernetes-reference.md is generated from them: run `npm run crds`', () => {
    const file = path.join(ROOT, 'docs', 'reference', 'kubernetes-reference.md');
    expect(fs.readFileSync(file, 'utf8')).toBe(referenceDocument());
  });

  test('the reference has the rules and values of list items', () => {
    expect(referenceDocument()).toContain('- `spec.listeners.external[]`: port cannot be');
    expect(referenceDocument()).toMatch(/`rules\[\]\.operations` \| array of .*`Read`/);
  });

  test('bound every list, map, number and string of a spec', () => {
    const bounds: Readonly<Record<string, readonly string[]>> = {
      array: ['maxItems'],
      string: ['maxLength', 'enum'],
      integer: ['maximum', 'enum', 'minimum'],
    };
    const specs = SCHEMAS.filter(([name]) => /spec$/i.test(name));
    for (const [at, schema] of specs.flatMap(([name, root]) => [...within(root, name)])) {
      const wanted = bounds[schema.type ?? ''] ?? [];
      if (schema.additionalProperties !== undefined) wanted.concat('maxProperties');
      const has = wanted.length === 0 || wanted.some((bound) => schema[bound] !== undefined);
      expect([at, has]).toEqual([at, true]);
    }
  });

  test('describe every field, for `kubectl explain`', () => {
    const schemas = SCHEMAS.flatMap(([name, schema]) => [...within(schema, name)]);
    const fields = schemas.filter(([at]) => /\.\w+$/.test(at));
    const bare = fields.filter(([, { description = '' }]) => !/\.$/.test(String(description)));
    expect(bare.map(([at]) => at)).toEqual([]);
    expect(fields.length).toBeGreaterThan(80);
  });

  test('have only node settings under `config`', () => {
    const unknown = Object.keys(spec.properties.config.properties).filter(
      (name) => !(SETTING_NAMES as readonly string[]).includes(name),
    );
    expect(unknown).toEqual([]);
  });

  test('agree with the nodes on the boundary values that e2e/crd sends to an API server', () => {
    for (const { spec: given, isTaken } of settingEdges()) {
      expect([given, problemsOf(given).length === 0]).toEqual([given, isTaken]);
    }
    for (const { spec: given, refusal } of CREATIONS) {
      if (refusal === undefined) expect([given, problemsOf(given)]).toEqual([given, []]);
    }
  });

  test.each(CONFIG_RULES)("include the nodes' cross-setting rule: $message", (rule) => {
    const refused = CREATIONS.filter(({ refusal }) => rule.message.startsWith(refusal ?? '-'));
    expect(refused.length).toBeGreaterThan(0);
    for (const { spec: given } of refused) expect(problemsOf(given)).toHaveLength(1);
  });

  test.each(EXAMPLES)('have %s in crds/examples, and docs/kubernetes.md mentions it', (name) => {
    const text = fs.readFileSync(path.join(ROOT, 'crds', 'examples', name), 'utf8');
    for (const document of parseAllDocuments(text)) {
      const example = document.toJS() as Example;
      if (example.kind === 'HorizontalPodAutoscaler') continue; // its schema is Kubernetes's own
      const schema =
        { WalrusTopic: topicSpec, WalrusUser: userSpec, WalrusMirror: mirrorSpec }[example.kind] ??
        spec;
      // A literal type, as above.
      expect(problemsIn(schema as unknown as Schema, example.spec, 'spec')).toEqual([]);
      const wrong = { ...example.spec, replicas: 100, drain: '1s' };
      expect(problemsIn(schema as unknown as Schema, wrong, 'spec')).toHaveLength(2);
      if (example.kind === 'WalrusCluster') expect(problemsOf(example.spec)).toEqual([]);
    }
    const manual = fs.readFileSync(path.join(ROOT, 'docs', 'kubernetes.md'), 'utf8');
    expect(manual).toContain(`\`${name}\``);
  });
});

/** What a node says of the environment that it gets for a spec. */
function problemsOf(given: object): readonly string[] {
  const { replicas, storage, placement, drainTimeout, networkPolicy, paused } = CLUSTER.spec;
  const defaults = { replicas, storage, placement, drainTimeout, networkPolicy, paused };
  const cluster = { ...CLUSTER, spec: { ...defaults, ...given } };
  const variables = environmentOf(cluster);
  const argv = certificateFlags(cluster, firstStage(cluster));
  const env = Object.fromEntries(variables.map(({ name, value = '1' }) => [name, value]));
  const { POD_NAME, ...settings } = env;
  expect(POD_NAME).toBeDefined();
  return resolveConfig({ argv, env: settings }).errors.map(({ message }) => message);
}

test('the status has room for every condition that the operator writes', () => {
  const { maxItems } = status.properties.conditions as Schema;
  expect(CONDITION_TYPES.length).toBeLessThanOrEqual(Number(maxItems));
});
