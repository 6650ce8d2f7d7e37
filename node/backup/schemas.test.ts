/** Backups and restores carry the schema registry. */
import { expect, test } from '@jest/globals';
import type { SubjectChange } from '../state/schemas/fields.ts';
import { contentFor } from '../state/testing/schemaCommands.ts';
import { LASTING } from '../testing/tiering/backupFixtures.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { restore } from '../testing/tiering/topicRestores.ts';

const MONEY = { name: 'Money', subject: 'money', version: 1 };

async function alter(world: TieredCluster, subject: string, change: SubjectChange): Promise<void> {
  const readAt = world.metadata.lastApplied;
  await world.propose({ type: 'AlterSubject', subject, owner: '', readAt, change });
}

function register(
  world: TieredCluster,
  subject: string,
  ...content: Parameters<typeof contentFor>
) {
  return alter(world, subject, { type: 'Register', content: contentFor(...content) });
}

async function remove(world: TieredCluster, ...subjects: string[]): Promise<void> {
  for (const subject of subjects)
    for (const isPermanent of [false, true])
      await alter(world, subject, { type: 'Delete', version: null, isPermanent });
}

/** Each as `version:id`, in brackets if it is soft-deleted. */
function versionsOf({ metadata }: TieredCluster, subject: string): string[] {
  return metadata.schemas
    .versionsOf(subject)
    .map(({ version, id, isDeleted }) => (isDeleted ? `(${version}:${id})` : `${version}:${id}`));
}

async function startWithSchemas() {
  const world = await new TieredCluster({ nodeCount: 1, tiering: LASTING }).start();
  const topic = await world.topic({});
  const subject = `${topic}-value`;
  await register(world, 'money', 1);
  await register(world, subject, 2, [MONEY]);
  await world.fill(topic, 2);
  await world.backUp();
  return { world, topic, subject };
}

test('a restore to an earlier time has deleted and later schemas, and skips ids', async () => {
  const { world, subject } = await startWithSchemas();
  const timeMs = world.wallMs;
  await world.run(1000);
  await remove(world, subject);
  await register(world, 'later', 3);
  await world.backUp();
  const restored = await world.restored({}, timeMs);
  expect([subject, 'later'].map((each) => versionsOf(restored, each))).toEqual([['1:2'], ['1:3']]);
  await register(restored, 'new', 4);
  expect(restored.metadata.schemas.versionsOf('new')[0]?.id).toBeGreaterThan(1_000_003);
});

test('two restores of one backup assign different ids', async () => {
  const { world } = await startWithSchemas();
  const first = (await world.restored()).metadata.schemas.nextId;
  const second = (await world.restored()).metadata.schemas.nextId;
  expect(Math.abs(first - second)).toBeGreaterThan(1000);
});

test('a topic comes back with the subjects of its record names', async () => {
  const { world, topic } = await startWithSchemas();
  await register(world, 'shop.Paid', 3);
  await register(world, `${topic}-shop.Paid`, 4);
  await world.backUp();
  await remove(world, 'shop.Paid');
  await restore(world, { topic, as: 'copy' });
  const { schemas } = world.metadata;
  expect(schemas.versionsOf('copy-shop.Paid')).toMatchObject([{ isDeleted: false }]);
  expect(schemas.versionsOf('shop.Paid')).toMatchObject([{ isDeleted: true }]);
});

test('a topic comes back with its deleted schemas and their references', async () => {
  const { world, topic, subject } = await startWithSchemas();
  await world.deleteTopic(topic);
  await remove(world, subject, 'money');
  await restore(world, { topic });
  expect([subject, 'money'].map((each) => versionsOf(world, each))).toEqual([['1:2'], ['1:1']]);
});

test("a copy's readers get the ids through its own subject", async () => {
  const { world, topic, subject } = await startWithSchemas();
  await restore(world, { topic, as: 'copy' });
  expect([subject, 'copy-value'].map((each) => versionsOf(world, each))).toEqual([
    ['1:2'],
    ['1:2'],
  ]);
});

test('subjects that are in use again keep their latest version', async () => {
  const { world, topic, subject } = await startWithSchemas();
  await world.deleteTopic(topic);
  await remove(world, subject, 'money');
  await register(world, 'money', 3);
  await register(world, subject, 4);
  await restore(world, { topic });
  expect(versionsOf(world, subject)).toEqual(['1:4', '(2:2)']);
  expect(versionsOf(world, 'money')).toEqual(['1:3', '(2:1)']);
  expect(world.metadata.schemas.schema(2).references).toEqual([{ ...MONEY, version: 2 }]);
});
