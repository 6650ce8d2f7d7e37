/**
 * Operators whose CustomResourceDefinition is missing or old: `helm install --skip-crds`, `helm
 * upgrade`.
 */
import { describe, expect, test } from '@jest/globals';
import { customResourceDefinition } from '../../crds/crd.ts';
import type { LogFields } from '../../base/system/log.ts';
import { PLURAL } from '../api/walrusCluster.ts';
import { KubeError } from '../kube/api.ts';
import type { Json } from '../kube/api.ts';
import type { Operator } from '../controller/operator.ts';
import { World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
const INSTALL = 'helm show crds CHART | kubectl apply --server-side --force-conflicts -f -';

function stateOf({ isSynced, isLeading, problems }: Operator): unknown {
  return { isSynced, isLeading, problems };
}

/** As the API server publishes it, without some fields. */
function published(...without: readonly string[]): Json {
  const { spec } = customResourceDefinition() as {
    spec: { versions: readonly [{ schema: { openAPIV3Schema: object } }] };
  };
  const schema = structuredClone(spec.versions[0].schema.openAPIV3Schema) as Schema;
  for (const field of without) {
    const names = field.split('.');
    const last = names.pop() ?? '';
    const parent = names.reduce<Schema | undefined>((at, name) => at?.properties?.[name], schema);
    expect(parent?.properties).toHaveProperty(last);
    delete parent?.properties?.[last];
  }
  return { components: { schemas: { 'io.walrus.v1alpha1.WalrusCluster': schema } } };
}

interface Schema {
  readonly properties?: Record<string, Schema>;
}

describe('without the WalrusCluster CRD', () => {
  test('the operator reports the missing CRD, and waits until it is installed', async () => {
    const world = new World();
    const watch = world.server.onRequest;
    let isInstalled = false;
    world.server.onRequest = (asked) => {
      watch(asked);
      if (asked.resource === PLURAL && !isInstalled)
        throw new KubeError(404, '', `GET ${asked.path}: HTTP status 404`);
    };
    const log: (LogFields | undefined)[] = [];
    world.logger = {
      log: (level, _message, fields) => {
        if (level !== 'debug') log.push(fields);
      },
    };
    const { operator } = world.startOperator('first');
    await world.run(10 * MINUTE_MS);
    const missing = `The CustomResourceDefinition walrusclusters.walrus.io is missing. Install it (${INSTALL}): the operator continues as soon as it is there`;
    expect(stateOf(operator)).toEqual({ isSynced: false, isLeading: false, problems: [missing] });
    // Once, however often it has looked.
    expect(log.filter((fields) => fields?.['reason'] === missing)).toHaveLength(1);
    isInstalled = true;
    await world.run(5000);
    expect(stateOf(operator)).toEqual({ isSynced: true, isLeading: true, problems: [] });
    world.apply(NAME, {});
    await world.settle(NAME, 5 * MINUTE_MS);
    isInstalled = false;
    await world.run(10 * MINUTE_MS);
    expect(stateOf(operator)).toEqual({ isSynced: false, isLeading: false, problems: [missing] });
    expect(world.breaches).toEqual([]);
  });
});

describe('with an outdated WalrusCluster CRD', () => {
  const lacks =
    'The CustomResourceDefinition walrusclusters.walrus.io is older than this operator, and lacks';

  test('the operator waits for a new CRD if fields that it writes are missing', async () => {
    const world = new World();
    world.server.definition = published('spec.upgrade', 'status.operation.blockedBy');
    const { operator } = world.startOperator('first');
    world.apply(NAME, {});
    await world.run(MINUTE_MS);
    const fields = 'spec.upgrade, status.operation.blockedBy';
    const problem = `${lacks} ${fields}. Apply the one of this version (${INSTALL}): the operator continues as soon as it is there`;
    expect(stateOf(operator)).toEqual({ isSynced: false, isLeading: false, problems: [problem] });
    expect(world.writes).toEqual([]);
    world.server.definition = published();
    await world.settle(NAME, 5 * MINUTE_MS);
    expect(stateOf(operator)).toEqual({ isSynced: true, isLeading: true, problems: [] });
    expect(world.breaches).toEqual([]);
  });

  test('the operator logs the missing fields once and keeps working if they are only settings', async () => {
    const world = new World();
    const log: (LogFields | undefined)[] = [];
    world.logger = { log: (_level, _message, fields) => void log.push(fields) };
    world.server.definition = published('spec.monitoring', 'spec.config.logLevel');
    const { operator } = world.startOperator('first');
    world.apply(NAME, {});
    await world.settle(NAME, 5 * MINUTE_MS);
    expect(operator.problems).toEqual([]);
    const reason = `${lacks} spec.config.logLevel, spec.monitoring. Apply the one of this version (${INSTALL})`;
    expect(log.filter((fields) => fields?.['reason'] === reason)).toHaveLength(1);
    expect(world.breaches).toEqual([]);
  });
});
