/** Which topics are backed up, before and after feature level 10. */
import { expect, jest, test } from '@jest/globals';
import { isBackedUp } from '../../base/configs/tieringConfigs.ts';
import type { ConfigChanges } from '../../base/configs/storedConfigs.ts';
import { topicsNotBackedUp } from '../../doctor/findings/backup.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { checkChanges } from '../services/admin/configChanges.ts';
import { raiseFeatureLevel } from '../state/handlers/raiseFeatureLevel.ts';
import { MutableMetadata } from '../state/mutableMetadata.ts';
import { topicConfigsOf } from '../state/queries.ts';
import { enableTiering } from '../state/tiering/configs.ts';
import { LASTING } from '../testing/tiering/backupFixtures.ts';
import { EVICTED, TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { restore } from '../testing/tiering/topicRestores.ts';

const UNTIERED = { 'remote.storage.enable': 'false' };

function start(): Promise<TieredCluster> {
  return new TieredCluster({ nodeCount: 1, tiering: LASTING }).start();
}

test('remote.storage.enable=false keeps the backup, and evicts nothing', async () => {
  const world = await start();
  const topic = await world.topic({ ...EVICTED, ...UNTIERED });
  await world.fill(topic, 20);
  expect((await world.backUp()).excludedTopics).toEqual([]);
  await world.run(5000);
  expect(world.localStart(topic)).toBe(0);
  await (await world.restored()).checkLog(topic, world.written.get(topic));
  const { name } = await restore(world, { topic, as: 'copy' });
  expect(isBackedUp(topicConfigsOf(world.metadata, name))).toBe(true);
});

test('backup.enable=false uploads nothing, outlasts AlterConfigs, and doctor names it', async () => {
  const world = await start();
  const topic = await world.topic({ ...EVICTED, 'backup.enable': 'false' });
  const configs = [{ name: 'segment.entries', value: '4' }];
  const resources = [{ resourceType: 2, resourceName: topic, configs }];
  expect(await world.via()(KAFKA_APIS.AlterConfigs, 2, { resources })).toMatchObject({
    responses: [{ errorCode: 0 }],
  });
  await world.fill(topic, 20);
  await world.run(10_000);
  expect([...world.keysIn('topics'), ...world.keysIn('tails')]).toEqual([]);
  expect(topicsNotBackedUp({ tiering: world.status })).toMatchObject([
    { what: `1 topic is not backed up: ${topic}` },
  ]);
});

test('a config that the choice of the backup would void is rejected', async () => {
  const world = await start();
  const name = await world.topic({});
  const { admin } = world.library({});
  const alter = (configs: Record<string, string>): Promise<unknown> =>
    world.wait(admin.alterTopic(name, { configs }));
  const deletion = { ...UNTIERED, 'remote.log.delete.on.disable': 'true' };
  await expect(alter(deletion)).rejects.toThrow('also set backup.enable=false');
  await alter({ ...deletion, 'backup.enable': 'false' });
  await expect(alter({ 'remote.storage.enable': 'true' })).rejects.toThrow(
    'also set backup.enable=true',
  );
});

test('a topic from a backup below level 10 stays opted out', async () => {
  const world = await start();
  const topic = await world.topic(EVICTED);
  await world.fill(topic, 8);
  await world.backUp();
  // As a snapshot of level 9 has it.
  world.metadata.featureLevel = 9;
  const raise = jest.spyOn(world.metadata, 'raiseFeatureLevel').mockReturnValue();
  world.metadata.topicDefaults = { 'remote.storage.enable': 'true' };
  await world.alter(topic, UNTIERED);
  await world.backUp();
  expect(topicConfigsOf(world.metadata, topic)).not.toHaveProperty(['backup.enable']);
  await world.deleteTopic(topic);
  raise.mockRestore();
  await world.until(() => world.metadata.featureLevel >= 10);
  const { name } = await restore(world, { topic });
  expect(topicConfigsOf(world.metadata, name)['backup.enable']).toBe('false');
});

const CHOICES = [{}, UNTIERED, { 'remote.storage.enable': 'true' }];

test.each(CHOICES)('level 10 starts and ends no uploads, with the defaults %j', (defaults) => {
  const state = new MutableMetadata();
  state.featureLevel = 9;
  state.topicDefaults = defaults;
  enableTiering(state);
  const replication = { replicas: 1, ackQuorum: 1 };
  for (const [topicId, settings] of CHOICES.entries()) {
    const name = `t${topicId}`;
    state.putTopic({
      name,
      topicId,
      replication,
      createdAtMs: 0,
      configs: settings,
      partitions: [],
    });
  }
  const backedUp = (): boolean[] =>
    [...state.topics.keys()].map((name) => isBackedUp(topicConfigsOf(state, name)));
  const expected = [defaults !== UNTIERED, false, true];
  expect(backedUp()).toEqual(expected);
  expect(state.topicDefaults).not.toHaveProperty(['backup.enable']);
  raiseFeatureLevel(state, { type: 'RaiseFeatureLevel', level: 10, boots: [] });
  expect(backedUp()).toEqual(expected);
  const choices = [...state.topics.keys()].map(
    (name) => topicConfigsOf(state, name)['backup.enable'],
  );
  expect(choices).toEqual(expected.map(String));
});

test.each(['false', null])('no node of level 9 is sent backup.enable=%s', (value) => {
  const changes: ConfigChanges = { 'backup.enable': value };
  expect(() => checkChanges(changes, {}, 9)).toThrow('needs feature level 10');
});
