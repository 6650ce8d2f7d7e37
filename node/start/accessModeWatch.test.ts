/** A secured cluster is not opened by a node or a restore that lacks its settings. */
import { expect, test } from '@jest/globals';
import type { OwnAccess } from '../config/accessMode.ts';
import type { Machine } from '../sim/simCluster.ts';
import { PROTECTIONS } from '../state/accessMode.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';

const SECURED = { mode: PROTECTIONS.acls | PROTECTIONS.authentication, mayWeaken: false };
const ONLY_ACLS = { mode: PROTECTIONS.acls, mayWeaken: false };
const OPEN = { mode: 0, mayWeaken: false };

/** Returns `serves`, or why the node has stopped. */
async function restart(world: TieredCluster, machine: Machine, access: OwnAccess): Promise<string> {
  if (machine.isRunning) world.cluster.kill(machine);
  machine.access = access;
  machine.failure = null;
  world.cluster.start(machine);
  await world.run(8000);
  return outcomeOf(machine);
}

function outcomeOf({ node, failure }: Machine): string {
  return failure?.message ?? (node?.isRegistered === true ? 'serves' : 'waits');
}

async function startSecured(nodeCount = 3): Promise<TieredCluster> {
  const world = new TieredCluster({ nodeCount });
  for (const machine of world.cluster.machines) machine.access = SECURED;
  await world.start();
  await world.until(() => world.metadata.accessMode === SECURED.mode);
  return world;
}

test('the mode is recorded only once every node has it, so a roll can be reversed', async () => {
  const world = await new TieredCluster().start();
  const modes = [];
  for (const [index, access] of [
    [1, SECURED],
    [1, OPEN],
    [1, SECURED],
    [2, ONLY_ACLS],
    [0, SECURED],
    [2, SECURED],
  ] as const) {
    expect(await restart(world, world.machine(index), access)).toBe('serves');
    modes.push(world.metadata.accessMode);
  }
  expect(modes).toEqual([0, 0, 0, 0, ONLY_ACLS.mode, SECURED.mode]);
});

test('a member that was down while the others were secured does not return weaker', async () => {
  const world = await new TieredCluster().start();
  const absent = world.machine(2);
  world.cluster.kill(absent);
  await restart(world, world.machine(0), SECURED);
  await world.run(20_000);
  expect(world.metadata.accessMode).toBe(0);
  await restart(world, world.machine(1), SECURED);
  await world.run(20_000);
  expect(await restart(world, absent, OPEN)).toMatch(/^The cluster enforces ACLs/);
  expect(await restart(world, absent, SECURED)).toBe('serves');
});

test('a cluster that requires TLS of clients does not get a plaintext port', async () => {
  const world = await startSecured(1);
  const node = world.machine(0);
  await restart(world, node, { ...SECURED, mode: SECURED.mode | PROTECTIONS.tls });
  expect(await restart(world, node, SECURED)).toMatch(/^The cluster requires TLS of clients/);
  expect(await restart(world, node, { ...SECURED, mayWeaken: true })).toBe('serves');
  expect(world.metadata.accessMode).toBe(SECURED.mode);
});

test('a weaker node does not start, even without a quorum, and changes nothing', async () => {
  const world = await startSecured();
  const node = world.machine(2);
  expect(await restart(world, node, ONLY_ACLS)).toBe(
    'The cluster requires authentication, and this node would not: start it with its security ' +
      'settings (--client-authentication required), or with --allow-weaker-access-control to open the cluster',
  );
  expect(world.metadata.accessMode).toBe(SECURED.mode);
  for (const index of [0, 1]) world.cluster.kill(world.machine(index));
  expect(await restart(world, node, OPEN)).toMatch(/^The cluster enforces ACLs and requires/);
});

test('a weaker node with a new disk stops when it learns the mode', async () => {
  const world = await startSecured();
  const node = world.machine(2);
  world.cluster.kill(node);
  node.disk.wipe();
  node.replaceDisk = true;
  expect(await restart(world, node, OPEN)).toMatch(/^The cluster enforces ACLs/);
  expect(world.metadata.accessMode).toBe(SECURED.mode);
  expect(await restart(world, node, SECURED)).toBe('serves');
});

test('one node that may weaken the cluster opens it for the others', async () => {
  const world = await startSecured();
  expect(await restart(world, world.machine(2), { ...OPEN, mayWeaken: true })).toBe('serves');
  expect(await restart(world, world.machine(1), OPEN)).toBe('serves');
  expect(await restart(world, world.machine(2), OPEN)).toBe('serves');
  expect(world.metadata.accessMode).toBe(0);
});

test.each([
  [SECURED, SECURED.mode],
  [{ ...OPEN, mayWeaken: true }, 0],
])('a restore fails without the settings, and continues with %j', async (access, mode) => {
  const world = await startSecured(1);
  await world.backUp();
  const copy = world.restoring({ nodeCount: 1 });
  const founder = copy.machine(0);
  expect(await restart(copy, founder, OPEN)).toMatch(/^The backup's cluster enforces ACLs/);
  expect(await restart(copy, founder, access)).toBe('serves');
  expect([copy.metadata.accessMode, copy.metadata.topics.has('orders')]).toEqual([mode, true]);
});
