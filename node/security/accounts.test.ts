/** Connections of users who are deleted, recreated, or get a new password. */
import { describe, expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { logIndex } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { provePassword, startScram } from '../../protocol/scram.ts';
import { PROTECTIONS } from '../state/accessMode.ts';
import type { MetadataChange } from '../state/change.ts';
import { MutableMetadata } from '../state/mutableMetadata.ts';
import { ANN, MECHANISM, SecuredNode, math } from '../testing/securedNode.ts';
import { Accounts } from './accounts.ts';

const DESCRIBE = { name: 'DescribeTopic', request: { topic: 'orders' } } as const;
const MINUTE_MS = 60_000;
const RULE = {
  principal: 'ann',
  resource: 'topic',
  pattern: 'literal',
  name: 'orders',
  operation: 'Write',
  effect: 'allow',
} as const;

async function started(options?: ConstructorParameters<typeof SecuredNode>[1]) {
  const node = await new SecuredNode('on', options).start();
  await node.wait(node.admin.alterAcls({ add: [RULE], remove: [] }));
  return node;
}

/** Connects as ann in each protocol. The function says which of the connections are served. */
async function connections(node: SecuredNode, password = 'right') {
  const binary = node.binary();
  const kafka = node.kafka();
  const text = node.text(null);
  await node.authenticate(binary, 'ann', password);
  await node.wait(node.sasl(kafka, 'PLAIN', { password }));
  await node.wait(text.ask(`AUTH ann ${password}`));
  const served = async () => {
    const seen = kafka.call(KAFKA_APIS.Metadata, 1, { topics: [{ name: 'orders' }] });
    return [
      await node.wait(
        seen.then(
          ({ topics }) => topics[0]?.errorCode === 0,
          () => false,
        ),
      ),
      (await node.outcome(binary, DESCRIBE)) === 'served',
      (await node.wait(text.ask('PUT orders x'))) === 'OK',
    ];
  };
  expect(await served()).toEqual([true, true, true]);
  return served;
}

function openConnections(node: SecuredNode): number {
  const [server] = node.clients.servers.values();
  return Object.values(server!.connectionCounts()).reduce((sum, count) => sum + count);
}

async function recreate(node: SecuredNode): Promise<void> {
  await node.deleteUser('ann');
  await node.putUser('ann', 'new');
}

describe('a connection of a deleted user stays shut out', () => {
  test.each(['idle', 'busy'])('if it is %s until the name is recreated', async (state) => {
    const node = await started();
    const served = await connections(node);
    await node.deleteUser('ann');
    if (state === 'busy') expect(await served()).toEqual([false, false, false]);
    await node.putUser('ann', 'new');
    await connections(node, 'new');
    expect(await served()).toEqual([false, false, false]);
  });

  test('if its node learns of both changes from one snapshot', async () => {
    const node = await started({
      nodeCount: 2,
      raft: { segmentBytes: 4096, snapshotThresholdEntries: 10 },
    });
    const served = await connections(node);
    const { address, parts } = node.cluster.machines[1]!;
    const seen = new Set<string>();
    parts!.metadata.onApplied(({ isRestored }) => {
      if (isRestored) seen.add('snapshot');
      if (!parts!.metadata.state.users.has('ann')) seen.add('deletion');
    });
    node.cluster.network.isolate(address);
    await recreate(node);
    // More entries than the log keeps below a snapshot.
    const others = Array.from({ length: 1200 }, (_, i) => ({ ...ANN, name: `other-${i}` }));
    await node.wait(Promise.all(others.map((user) => node.admin.putUser(user))));
    await node.run(3000);
    node.cluster.network.heal();
    await node.run(5000);
    expect([...seen]).toEqual(['snapshot']);
    expect(await served()).toEqual([false, false, false]);
    await connections(node, 'new');
  });

  test('if it is in the middle of SCRAM', async () => {
    const node = await started();
    const client = node.binary();
    const say = (message: Uint8Array) =>
      node.wait(client.call(APIS.Authenticate, { mechanism: MECHANISM, message }));
    const start = startScram('ann', 'nonce');
    const { message } = await say(start.message);
    await recreate(node);
    const proof = provePassword(math, MECHANISM, { start, password: 'right' }, message);
    await expect(say(proof.message)).rejects.toThrow('Cannot check the password');
    expect(await node.outcome(client, DESCRIBE)).toBe('NOT_AUTHORIZED');
  });

  test('if its password waits to be checked', async () => {
    const node = await started();
    for (let i = 0; i < 10; i += 1) void node.text(null).ask('AUTH ann wrong');
    await node.run(30);
    const reply = node.text(null).ask('AUTH ann right');
    await node.run(30);
    await recreate(node);
    expect(await node.wait(reply)).toMatch(/^ERR Cannot check the password/);
  });
});

test.each(['off', 'log', 'on'] as const)(
  "with access control %s, a deleted user's idle connections close at once",
  async (mode) => {
    const node = await new SecuredNode(mode).start();
    if (mode === 'on') await node.wait(node.admin.alterAcls({ add: [RULE], remove: [] }));
    const served = await connections(node);
    const before = openConnections(node);
    await node.deleteUser('bob');
    await node.run(100);
    expect(openConnections(node)).toBe(before);
    await node.deleteUser('ann');
    await node.run(100);
    expect(openConnections(node)).toBe(before - 3);
    expect(await served()).toEqual([false, false, false]);
  },
);

test.each([0, 4])(
  'connections end 10 to 15 minutes after their password is replaced at the age of %d minutes',
  async (minutes) => {
    const node = await started();
    const old = await connections(node);
    await node.run(minutes * MINUTE_MS);
    await node.putUser('ann', 'new');
    const current = await connections(node, 'new');
    await node.run(10 * MINUTE_MS);
    expect(await old()).toEqual([true, true, true]);
    await node.run(5 * MINUTE_MS);
    expect(await old()).toEqual([false, false, false]);
    await node.run(MINUTE_MS);
    expect(await current()).toEqual([true, true, true]);
  },
);

test('a node serves nobody once its metadata has a protection that it lacks', async () => {
  const node = await started({ security: { ownAccess: { mode: 0, mayWeaken: false } } });
  const served = await connections(node);
  Object.assign(node.metadata, { accessMode: PROTECTIONS.acls });
  expect(await served()).toEqual([false, false, false]);
});

test('a record outlasts a password function that fails for a while', async () => {
  const node = await started();
  let failuresLeft = 3;
  const password = (): string => {
    if (failuresLeft === 0) return 'right';
    failuresLeft -= 1;
    throw new Error('The secret store is down');
  };
  const client = node.library({ user: 'ann', password });
  const producer = await node.wait(client.producer({ topic: 'orders' }));
  expect(await node.wait(producer.deliver({ value: 'a' }))).toMatchObject({ offset: 0 });
  client.abort();
});

test.each([
  [new Error('down'), 'Cannot get a password: down', false],
  [new WalrusError('INVALID_CONFIG', 'unset'), 'there is no password: unset', true],
])('a password function that keeps throwing %s is reported', async (error, message, isFinal) => {
  const node = await started();
  let callsCount = 0;
  const password = (): Promise<string> => {
    callsCount += 1;
    return Promise.reject(error);
  };
  const client = node.library({ user: 'ann', password });
  await expect(node.wait(client.admin.listTopics())).rejects.toThrow(message);
  expect(callsCount === 1).toBe(isFinal);
  client.abort();
});

test('a client that has the password of the recreated user continues', async () => {
  const node = await started();
  let password = 'right';
  const client = node.library({ user: 'ann', password: () => password });
  const producer = await node.wait(client.producer({ topic: 'orders' }));
  await node.wait(producer.deliver({ value: 'a' }));
  await recreate(node);
  password = 'new';
  expect(await node.wait(producer.deliver({ value: 'b' }))).toMatchObject({ offset: 1 });
  client.abort();
});

test.each([
  [2, 'log', '-ann +ann', true],
  [2, 'log', '+ann -bob', false],
  [2, 'snapshot', '-ann +ann', true],
  [2, 'snapshot', '+ann', false],
  [2, 'snapshot', '-bob', false],
  [3, 'snapshot', '-ann +ann', true],
  [3, 'snapshot', '+ann -bob', false],
])('at level %d, a %s with %s revokes ann: %s', (level, source, steps, isRevoked) => {
  const metadata = new MutableMetadata();
  metadata.featureLevel = level;
  metadata.lastApplied = logIndex(1);
  metadata.putUser(ANN);
  const listeners: ((change: MetadataChange) => void)[] = [];
  const account = new Accounts({
    state: metadata,
    onApplied: (each) => void listeners.push(each),
  }).of('ann');
  for (const step of steps.split(' ')) {
    metadata.lastApplied = logIndex(metadata.lastApplied + 1);
    if (step === '+ann') metadata.putUser(ANN);
    else metadata.removeUser(step.slice(1));
    if (source === 'log') listeners[0]!(metadata.changeAt(metadata.lastApplied));
  }
  if (source === 'snapshot') listeners[0]!(metadata.changeAt(metadata.lastApplied, true));
  expect(account?.isRevoked).toBe(isRevoked);
});
