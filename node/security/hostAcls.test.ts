import { beforeAll, expect, test } from '@jest/globals';
import { ByteReader } from '../../base/binary/bytes.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { BodyWriter } from '../../protocol/client/codec.ts';
import { deadLetterUserOf } from '../coordinators/groups/groupSettings.ts';
import { HttpCluster, basic } from '../testing/httpCluster.ts';
import { SecuredNode } from '../testing/securedNode.ts';
import { decodeSnapshot, encodeSnapshot } from '../state/codec/snapshotCodec.ts';
import { onGroup, onTopic } from './guard.ts';

const READ = { resource: 'topic', name: 'orders', operation: 'Read' } as const;
const RULE = { ...READ, principal: 'ann', pattern: 'literal', effect: 'allow' } as const;
const RULES = [
  { ...RULE, principal: '*', effect: 'deny', host: '10.0.0.7' },
  { ...RULE, host: '10.0.0.0/8' },
  { ...RULE, host: '::/0' },
  { ...RULE, principal: 'bob' },
] as const;

let node: SecuredNode;
beforeAll(async () => {
  node = await new SecuredNode('on').start();
  const { admin } = node.library({}, 'root');
  await node.wait(admin.alterAcls({ add: [...RULES, { ...RULE, host: '*' }] }));
  await node.wait(admin.alterAcls({ remove: [RULE] }));
  await node.wait(admin.alterClientQuotas({ clientId: 'app' }, { requestsPerSecond: 5 }));
});

test.each([
  ['ann', '10.1.2.3', true],
  ['ann', '10.0.0.7', false],
  ['ann', '11.0.0.1', false],
  ['ann', '0:0:0:0:0:0:0:1', true],
  ['bob', '11.0.0.1', true],
  ['bob', undefined, false],
])('%s from %s may read, also after a snapshot: %s', (user, host, isAllowed) => {
  for (const { rules } of [node.metadata, decodeSnapshot(encodeSnapshot(node.metadata))])
    expect(rules.allows({ user, host, groups: [] }, READ)).toBe(isAllowed);
});

test('hosts and client ids are listed, and a snapshot keeps the quotas', async () => {
  const { admin } = node.library({}, 'root');
  expect(await node.wait(admin.listAcls())).toEqual(RULES);
  expect(await node.wait(admin.listUserQuotas())).toEqual([]);
  expect(await node.wait(admin.listClientQuotas())).toEqual([
    { clientId: 'app', quotas: { requestsPerSecond: 5 } },
  ]);
  expect(decodeSnapshot(encodeSnapshot(node.metadata)).userLimits).toEqual(
    node.metadata.userLimits,
  );
});

test('an earlier client never takes a host ACL for a general one', () => {
  const writer = new BodyWriter();
  APIS.ListRules.writeResponse(writer, { rules: RULES }, 1);
  expect(APIS.ListRules.readResponse(new ByteReader(writer.finish(), 'ACLs'), 1).rules).toEqual([
    RULES[3],
  ]);
  expect(() => APIS.AlterRules.writeRequest(writer, { add: RULES, remove: [] }, 0)).toThrow(
    'must not be dropped',
  );
});

test('hosts and client ids are rejected while an earlier release may run', async () => {
  const old = await new SecuredNode('on').start();
  Object.defineProperty(old.metadata, 'featureLevel', { get: () => 5, set: () => undefined });
  await expect(old.wait(old.admin.alterRules({ add: RULES, remove: [] }))).rejects.toThrow(
    'feature level 6',
  );
  await expect(
    old.wait(old.admin.alterUserLimits({ principal: '', clientId: 'a', changes: {} })),
  ).rejects.toThrow('feature level 6');
  expect(old.metadata.rules.size).toBe(0);
});

test("dead letters keep the first worker's host for as long as it may read and write", async () => {
  const http = await new HttpCluster('on').start();
  http.allow('ann', [
    READ,
    onGroup('Read', 'g'),
    onGroup('AlterConfigs', 'g'),
    onTopic('Create', 'dead'),
    onTopic('Write', 'dead'),
  ]);
  await http.ok('POST /topics', { name: 'dead' }, basic('ann'));
  await http.ok('POST /queues/g/receive', { topic: 'orders' }, basic('ann'));
  const configs = { 'errors.deadletterqueue.topic.name': 'dead' };
  const configureFrom = async (host: string) => {
    await http.ok('PATCH /queues/g', { configs }, { ...basic('ann'), host });
    return deadLetterUserOf(http.metadata, 'g')?.host;
  };
  expect(await configureFrom('10.0.0.1')).toBe('10.0.0.1');
  expect(await configureFrom('10.0.0.2')).toBe('10.0.0.1');
  http.metadata.addRule({ ...RULE, effect: 'deny', host: '10.0.0.1' });
  expect(await configureFrom('10.0.0.2')).toBe('10.0.0.2');
  http.metadata.addRule({ ...RULE, ...onTopic('Write', 'dead'), effect: 'deny', host: '10.0.0.2' });
  expect(await configureFrom('10.0.0.3')).toBe('10.0.0.3');
});
