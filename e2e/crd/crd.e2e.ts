/**
 * The definitions on a real API server: each rule of them, for what it takes and for what it
 * refuses. Needs no nodes.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import path from 'node:path';
import { KIND } from '../../operator/api/walrusCluster.ts';
import { suiteCluster } from '../kube/cluster.ts';
import type { KubeCluster } from '../kube/cluster.ts';
import { CommandError } from '../../scripts/tools/commands.ts';
import { isDefinitionOurs, removeDefinition } from '../kube/definition.ts';
import { ROOT } from '../kube/root.ts';
import type { Fields } from './cases.ts';
import { DEFINITIONS, objectOf } from './definitions.ts';

const NAMESPACE = 'crd-e2e';
const FILES = ['-f', path.join(ROOT, 'helm', 'walrus', 'crds')];

describe('the API server', () => {
  let cluster: KubeCluster;
  let isOurs = false;
  let changed = 0;

  beforeAll(async () => {
    cluster = await suiteCluster();
    isOurs = await isDefinitionOurs(cluster);
    if (!isOurs)
      throw new Error('E2E_KUBECONFIG has Walrus: run without e2e/crd, which changes it');
    await cluster.kubectl(['apply', '--server-side', ...FILES]);
    await cluster.kubectl(['wait', '--for=condition=Established', ...FILES, '--timeout=60s']);
    await cluster.apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } }]);
  });

  afterAll(async () => {
    if (!isOurs) return;
    await cluster.kubectl(['delete', 'namespace', NAMESPACE, '--wait', '--timeout=120s']);
    // Others install it by the chart, which takes none that is there already.
    await removeDefinition(cluster);
  });

  /** @returns The refusal; '' when it is taken. */
  async function answerTo(args: readonly string[], object?: Fields): Promise<string> {
    const input = object === undefined ? undefined : JSON.stringify(object);
    try {
      await cluster.kubectl([...args, '-n', NAMESPACE], input);
      return '';
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      return error.message;
    }
  }

  test.each(['walrus-cluster', 'production', 'development', 'one-host', 'topics', 'users'])(
    'accepts the example %s',
    async (name) => {
      const file = path.join(ROOT, 'crds', 'examples', `${name}.yaml`);
      const args = ['create', '--dry-run=server', '--validate=strict', '-f', file];
      expect(await answerTo(args)).toBe('');
    },
  );

  describe.each(DEFINITIONS)('for $kind', ({ kind, creations, changes }) => {
    test.each(creations)('validates a new %j', async ({ name, spec, refusal }) => {
      const create = ['create', '--dry-run=server', '--validate=strict', '-f', '-'];
      const answer = await answerTo(create, objectOf(kind, spec, name));
      if (refusal === undefined) expect(answer).toBe('');
      else expect(answer).toContain(refusal);
    });

    test.each(changes)('validates the change %j', async ({ before, patch, refusal }) => {
      changed += 1;
      const name = `sea-${changed}`;
      expect(await answerTo(['create', '-f', '-'], objectOf(kind, before, name))).toBe('');
      const body = JSON.stringify({ spec: patch });
      const args = ['patch', kind, name, '--dry-run=server', '--type=merge', '-p', body];
      const answer = await answerTo(args);
      if (refusal === undefined) expect(answer).toBe('');
      else expect(answer).toContain(refusal);
    });
  });

  test('checks the scale subresource by the same rules', async () => {
    expect(await answerTo(['create', '-f', '-'], objectOf(KIND, { replicas: 3 }, 'scaled'))).toBe(
      '',
    );
    expect(await answerTo(['scale', 'wc/scaled', '--replicas=2'])).toContain('replicas must be 1');
    expect(await answerTo(['scale', 'wc/scaled', '--replicas=5'])).toBe('');
  });
});
