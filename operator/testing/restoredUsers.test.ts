/** Whole operators, and users whose Secrets are lost while their cluster still has them. */
import { expect, test } from '@jest/globals';
import { USER_KIND } from '../api/walrusUser.ts';
import { PASS_MS, TeamWorld } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const RESTORE = {
  objectStore: { location: 's3://bucket/sea', secretName: 'keys' },
  restore: { from: 's3://bucket/sea' },
};
const OLD = 'only its hash is in the backup';

/** @param origins - Whether the password of each user was generated; null: the backup is older. */
async function restore(origins: Record<string, boolean | null>): Promise<TeamWorld> {
  const world = new TeamWorld();
  const data = { AWS_ACCESS_KEY_ID: btoa('id'), AWS_SECRET_ACCESS_KEY: btoa('key') };
  world.server.put({ kind: 'Secret', metadata: { namespace: NAMESPACE, name: 'keys' }, data });
  for (const [name, isGenerated] of Object.entries(origins)) {
    world.access.passwords.set(name, OLD);
    if (isGenerated !== null) world.nodes.generated.set(name, isGenerated);
  }
  world.startOperator('a');
  world.apply('sea', RESTORE);
  await world.settle('sea', 600_000);
  for (const name of Object.keys(origins)) await world.declare(USER_KIND, `${NAMESPACE}/${name}`);
  return world;
}

/** As the reason of its condition, the password that works, and its recorded origin. */
function describeUser(world: TeamWorld, name: string): unknown[] {
  const password = world.access.passwords.get(name);
  const isInSecret = password === world.passwordIn(NAMESPACE, `sea-user-${name}`);
  const [reason] = world.says(USER_KIND, `${NAMESPACE}/${name}`).split(' ');
  return [reason, isInSecret ? 'in its Secret' : password, world.nodes.generated.get(name)];
}

async function choose(world: TeamWorld, name: string, choice: string): Promise<void> {
  const metadata = { namespace: NAMESPACE, name, annotations: { 'walrus.io/password': choice } };
  world.server.put({ kind: USER_KIND, metadata });
  await world.run(PASS_MS);
}

test('after a restore, a generated user gets a Secret, and an adopted one keeps its password', async () => {
  const world = await restore({ generated: true, adopted: false });
  expect(describeUser(world, 'generated')).toEqual(['AsDeclared', 'in its Secret', true]);
  expect(describeUser(world, 'adopted')).toEqual(['PasswordKept', OLD, false]);
  await world.declare(USER_KIND, `${NAMESPACE}/new`);
  expect(describeUser(world, 'new')).toEqual(['AsDeclared', 'in its Secret', true]);
});

test('a user from an older backup is not ready until an annotation decides', async () => {
  const world = await restore({ billing: null, legacy: null });
  expect(describeUser(world, 'billing')).toEqual(['SecretUnusable', OLD, undefined]);
  await choose(world, 'billing', 'generate');
  expect(world.says(USER_KIND, `${NAMESPACE}/billing`)).toContain('must be Generate or Keep');
  await choose(world, 'billing', 'Generate');
  await choose(world, 'legacy', 'Keep');
  expect(describeUser(world, 'billing')).toEqual(['AsDeclared', 'in its Secret', true]);
  expect(describeUser(world, 'legacy')).toEqual(['PasswordKept', OLD, false]);
});

test('the origins of existing users are recorded once an upgrade is final', async () => {
  const world = await TeamWorld.open();
  world.access.passwords.set('adopted', OLD);
  for (const name of ['adopted', 'made']) await world.declare(USER_KIND, `${NAMESPACE}/${name}`);
  const password = world.access.passwords.get('made');
  world.nodes.generated.clear();
  await world.run(3 * PASS_MS);
  expect(Object.fromEntries(world.nodes.generated)).toEqual({ adopted: false, made: true });
  expect(world.access.passwords.get('made')).toBe(password);
});
