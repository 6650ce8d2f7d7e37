/** Whole operators delete a topic or a user only as its last object asked, whatever fails. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { KIND } from '../api/walrusCluster.ts';
import { TOPIC_KIND, TOPIC_PLURAL } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { FINALIZER } from '../controller/finalizers.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const MINUTE_MS = 60_000;
const NAME = 'shop-orders';
const KINDS = [TOPIC_KIND, USER_KIND];
const RETAIN = { deletionPolicy: 'Retain' };
const KEPT = { topics: [NAME], users: [NAME], objects: [] };
const DELETED = { topics: [], users: [], objects: [] };

/** A topic and a user of one name, both with `deletionPolicy: Delete`. */
class DeletionWorld {
  readonly world: TeamWorld;
  readonly namespace: string;

  private constructor(world: TeamWorld, namespace: string) {
    this.world = world;
    this.namespace = namespace;
  }

  static async open(namespace: string): Promise<DeletionWorld> {
    const trial = new DeletionWorld(await TeamWorld.open(), namespace);
    await trial.declare(TOPIC_KIND);
    await trial.declare(USER_KIND, allow(`Read Topic ${NAME}`));
    await trial.world.run(PASS_MS);
    return trial;
  }

  declare(kind: string, spec: object = {}): Promise<string> {
    return this.world.declare(kind, `${this.namespace}/${NAME}`, spec);
  }

  async undeclare(): Promise<void> {
    for (const kind of KINDS) this.world.server.delete(kind, this.namespace, NAME);
    await this.world.run(PASS_MS);
  }

  async restart(): Promise<void> {
    this.world.first?.process.kill();
    this.world.first = this.world.startOperator(`after-${this.world.scheduler.nowMs}`);
    await this.world.run(MINUTE_MS);
  }

  finalizersOf(kind: string): unknown {
    return this.world.server.find(kind, this.namespace, NAME)?.metadata['finalizers'];
  }

  /** What is left after a long time. */
  async outcome(): Promise<object> {
    const { world } = this;
    await world.run(15 * MINUTE_MS);
    const objects = KINDS.filter((kind) => world.server.find(kind, this.namespace, NAME) !== null);
    return { topics: world.topicNames, users: world.userNames, objects };
  }
}

describe.each([NAMESPACE, 'shop'])('objects in %s', (namespace) => {
  test('that are deleted while no operator runs wait for the next one', async () => {
    const trial = await DeletionWorld.open(namespace);
    trial.world.first?.process.kill();
    await trial.undeclare();
    expect(await trial.outcome()).toEqual({ ...KEPT, objects: KINDS });
    await trial.restart();
    expect(await trial.outcome()).toEqual(DELETED);
    expect(trial.world.steps.filter((step) => step === 'TopicDeleted')).toHaveLength(1);
  });

  test.each([
    ['their definitions', KINDS],
    ["the cluster's definition", [KIND]],
    ["the cluster's namespace", [NAMESPACE]],
  ])('that go with %s delete nothing, also once it is back', async (_, terminating) => {
    const trial = await DeletionWorld.open(namespace);
    for (const each of terminating) trial.world.server.terminating.add(each);
    await trial.undeclare();
    trial.world.server.terminating.clear();
    await trial.restart();
    expect(await trial.outcome()).toEqual(KEPT);
    expect(trial.world.rules).toEqual([`${NAME} Read ${NAME}`]);
  });

  test('that return after their definitions continue with their topic and user', async () => {
    const trial = await DeletionWorld.open(namespace);
    const password = trial.world.access.passwords.get(NAME);
    for (const kind of KINDS) trial.world.server.terminating.add(kind);
    await trial.undeclare();
    trial.world.server.terminating.clear();
    expect(await trial.declare(TOPIC_KIND)).toBe('AsDeclared');
    expect(await trial.declare(USER_KIND)).toMatch(/^(AsDeclared|PasswordKept)/);
    expect(trial.world.access.passwords.get(NAME)).toBe(password);
    await trial.undeclare();
    expect(await trial.outcome()).toEqual(DELETED);
  });

  test('lose their finalizers with their cluster, so that they block nothing', async () => {
    const trial = await DeletionWorld.open(namespace);
    expect(KINDS.map((kind) => trial.finalizersOf(kind))).toEqual([[FINALIZER], [FINALIZER]]);
    trial.world.server.delete(KIND, NAMESPACE, 'sea');
    await trial.world.run(PASS_MS);
    expect(KINDS.map((kind) => trial.finalizersOf(kind))).toEqual([[], []]);
  });

  test('wait while it cannot be found out whether the namespace is being deleted', async () => {
    const trial = await DeletionWorld.open(namespace);
    trial.world.refuse(({ resource }) => resource === 'namespaces', 500);
    await trial.undeclare();
    expect(await trial.outcome()).toMatchObject({ topics: [NAME], objects: KINDS });
    trial.world.refuse(() => false);
    expect(await trial.outcome()).toEqual(DELETED);
  });
});

test("the deletion of a team's namespace deletes what its objects say", async () => {
  const trial = await DeletionWorld.open('shop');
  trial.world.server.terminating.add('shop');
  await trial.undeclare();
  expect(await trial.outcome()).toEqual(DELETED);
});

test('objects lose their finalizers once the pods of a namespace that is being deleted are gone', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  const { server } = trial.world;
  server.terminating.add(NAMESPACE);
  trial.world.refuse(({ resource, verb }) => resource === 'statefulsets' && verb === 'create');
  server.remove('StatefulSet', NAMESPACE, 'sea');
  await trial.world.run(MINUTE_MS);
  expect(KINDS.map((kind) => trial.finalizersOf(kind))).toEqual([[], []]);
});

test('only an object that says Delete has the finalizer', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  for (const kind of KINDS) await trial.declare(kind, RETAIN);
  expect(KINDS.map((kind) => trial.finalizersOf(kind))).toEqual([[], []]);
});

test('a finalizer that `kubectl replace` has dropped returns, beside those of others', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  const metadata = { namespace: NAMESPACE, name: NAME, finalizers: ['theirs'] };
  for (const kind of KINDS) trial.world.server.put({ kind, metadata });
  await trial.world.run(PASS_MS);
  for (const kind of KINDS) expect(trial.finalizersOf(kind)).toEqual(['theirs', FINALIZER]);
  await trial.undeclare();
  expect(await trial.outcome()).toEqual({ ...DELETED, objects: KINDS });
  for (const kind of KINDS) expect(trial.finalizersOf(kind)).toEqual(['theirs']);
});

test('a change to Retain that no operator saw keeps the topic and the user', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  trial.world.first?.process.kill();
  for (const kind of KINDS) await trial.declare(kind, RETAIN);
  await trial.undeclare();
  await trial.restart();
  expect(await trial.outcome()).toEqual(KEPT);
});

test('objects whose finalizers were removed by hand delete nothing', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  for (const kind of KINDS) trial.world.server.remove(kind, NAMESPACE, NAME);
  await trial.restart();
  expect(await trial.outcome()).toEqual(KEPT);
});

test('a deletion waits for a paused cluster, and a change to Retain ends it', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  trial.world.apply('sea', { paused: true });
  await trial.undeclare();
  expect(trial.world.says(TOPIC_KIND, `${NAMESPACE}/${NAME}`)).toMatch(/^ClusterPaused .*Retain/);
  const spec = { cluster: 'sea', ...RETAIN };
  trial.world.server.put({
    kind: TOPIC_KIND,
    metadata: { namespace: NAMESPACE, name: NAME },
    spec,
  });
  expect(await trial.outcome()).toEqual({ ...KEPT, objects: [USER_KIND] });
  trial.world.apply('sea', { paused: false });
  expect(await trial.outcome()).toEqual({ ...DELETED, topics: [NAME] });
});

test('a deletion waits until the nodes answer', async () => {
  const trial = await DeletionWorld.open('shop');
  trial.world.topics.isSilent = true;
  await trial.undeclare();
  expect(await trial.outcome()).toMatchObject({ topics: [NAME], objects: [TOPIC_KIND] });
  trial.world.topics.isSilent = false;
  expect(await trial.outcome()).toEqual(DELETED);
});

test('a paused topic outlives its object', async () => {
  const trial = await DeletionWorld.open('shop');
  trial.world.apply('sea', { pausedTopics: [NAME] });
  await trial.undeclare();
  trial.world.apply('sea', { pausedTopics: [] });
  expect(await trial.outcome()).toEqual({ ...DELETED, topics: [NAME] });
});

test.each([403, 404, 500])('a list that fails with %i deletes nothing', async (status) => {
  const trial = await DeletionWorld.open('shop');
  trial.world.refuse(({ resource }) => resource === TOPIC_PLURAL, status);
  await trial.restart();
  expect(await trial.outcome()).toEqual({ ...KEPT, objects: KINDS });
});

test('a deletion whose answer is lost is recorded once', async () => {
  const trial = await DeletionWorld.open('shop');
  trial.world.topics.lostAnswer = new WalrusError('TIMED_OUT', 'no answer');
  await trial.undeclare();
  expect(await trial.outcome()).toEqual(DELETED);
  expect(trial.world.steps.filter((step) => step !== 'UserDeleted')).toEqual(['TopicDeleted']);
});

test('a topic that has taken the name since stays, and is no step of the operator', async () => {
  const trial = await DeletionWorld.open(NAMESPACE);
  trial.world.first?.process.kill();
  await trial.undeclare();
  trial.world.topics.create(trial.world.nodes, NAME);
  await trial.restart();
  expect(await trial.outcome()).toEqual({ ...DELETED, topics: [NAME] });
  expect(trial.world.steps).not.toContain('TopicDeleted');
});
