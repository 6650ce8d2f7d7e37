/**
 * Whole operators where others have a say in their objects: an admission hook that changes them, or
 * one whose words change.
 */
import { expect, test } from '@jest/globals';
import { KubeError } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
/** With a back-off of up to a minute, and a resync within 15 s. */
const PASSES_MAX = 60;

/** As a policy engine that gives each container a variable. */
function withProxy(object: Stored): Stored {
  if (object['kind'] !== 'StatefulSet') return object;
  const { template, ...spec } = object['spec'] as {
    template: { spec: { containers: { env: object[] }[] } };
  };
  const containers = template.spec.containers.map((container) => {
    const others = container.env.filter(
      (variable) => !('name' in variable && variable.name === 'HTTP_PROXY'),
    );
    return { ...container, env: [...others, { name: 'HTTP_PROXY', value: 'proxy:3128' }] };
  });
  const changed = { ...template, spec: { ...template.spec, containers } };
  return { ...object, spec: { ...spec, template: changed } };
}

test('a mutating webhook blocks no change, and causes no extra writes', async () => {
  const world = new World();
  world.server.onAdmission = withProxy;
  world.startOperator('a');
  world.apply(NAME, {});
  await world.settle(NAME, 5 * MINUTE_MS);
  world.apply(NAME, { image: 'better' });
  await world.settle(NAME, 5 * MINUTE_MS);
  await world.run(MINUTE_MS);
  const before = world.writes.length;
  await world.run(5 * MINUTE_MS);
  expect(world.writes.slice(before)).toEqual([]);
  const set = world.server.find('StatefulSet', NAMESPACE, NAME);
  expect(JSON.stringify(set)).toContain('HTTP_PROXY');
  expect(world.breaches).toEqual([]);
});

test('a rejection whose message varies is not retried more often', async () => {
  const world = new World();
  const watch = world.server.onRequest;
  let port = 40_000;
  world.server.onRequest = (asked) => {
    watch(asked);
    if (asked.resource !== 'services' || asked.verb !== 'patch') return;
    port += 1;
    throw new KubeError(500, '', `failed calling webhook: read tcp 10.0.0.5:${port}: reset`);
  };
  world.startOperator('a');
  world.apply(NAME, {});
  await world.run(MINUTE_MS);
  const before = world.passes.length;
  await world.run(10 * MINUTE_MS);
  expect(world.passes.length - before).toBeLessThan(PASSES_MAX);
});
