/** The chart's own cluster is closed, and one field opens it, although its nodes remember that. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { OPEN, TestedCluster } from './testedCluster.ts';

let sea: TestedCluster;

beforeAll(async () => {
  sea = await TestedCluster.open('trial-e2e', 'sea');
  // With spec.image, the operator must learn the nodes' version from them.
  const spec = { ...sea.smallSpec, security: undefined, replicas: 1, drainTimeout: '5s' };
  const cluster = JSON.stringify({ enabled: true, name: sea.name, spec });
  await sea.helmInstall(['--set-json', `cluster=${cluster}`]);
  await sea.ready();
});

afterAll(async () => {
  await sea.remove();
});

test('`helm test` writes and reads as the first user', async () => {
  await sea.kubectl(['wait', 'wuser/sea-app', '--for=condition=Ready', '--timeout=60s']);
  const tested = await sea.helm(['test', 'walrus', '--logs', '--timeout=120s']);
  expect(tested).toMatch(/POD LOGS: sea-test[^]*^hello from helm test$/m);
  await expect(sea.walrus(['topic', 'list'])).rejects.toThrow('requires TLS');
});

test('accessControl: Disabled opens the client port, and the status says so', async () => {
  await sea.walrusInPod(['topic', 'create', 'orders']);
  await sea.patch(OPEN);
  await sea.becomes('PortsClosed', 'ClientPortOpen');
  await sea.ready();
  expect(await sea.walrus(['topic', 'list'])).toContain('orders');
  const reason = ['get', 'wuser/sea-app', '-o=jsonpath={.status.conditions[0].reason}'];
  await sea.until('its ACLs are reported', 60_000, async () => {
    return (await sea.kubectl(reason)) === 'NotEnforced';
  });
});

test('without that field it stays open and asks for the mode, and Enforced closes it', async () => {
  await sea.patch({ security: null });
  await sea.says('ConfigurationValid', /add to spec.security: accessControl: Disabled/);
  expect(await sea.walrus(['topic', 'list'])).toContain('orders');
  await sea.patch({ security: { accessControl: 'Enforced' } });
  await sea.becomes('PortsClosed', 'AllClosed');
  await sea.ready();
  await sea.kubectl(['wait', 'wuser/sea-app', '--for=condition=Ready', '--timeout=60s']);
  await expect(sea.walrus(['topic', 'list'])).rejects.toThrow('requires TLS');
});
