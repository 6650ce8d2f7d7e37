import { expect, test } from '@jest/globals';
import { isPassword } from '../../protocol/scram.ts';
import { aclsToSend, userToSend } from './access.ts';
import type { AclOptions, NewUser } from './access.ts';
import { systemWorld } from '../io/system.ts';

const RULE: AclOptions = {
  principal: 'alice',
  resource: 'topic',
  name: 'orders',
  operation: 'Read',
};

test('userToSend() creates new verifiers for the password each time', () => {
  const world = systemWorld();
  const { scram } = world;
  const user = userToSend(world, { name: 'alice', password: 'pässword ' });
  const fits = (password: string) => [
    isPassword(scram!, 'SCRAM-SHA-256', password, user.sha256),
    isPassword(scram!, 'SCRAM-SHA-512', password, user.sha512),
  ];
  expect([fits('pässword '), fits('pässword')]).toEqual([
    [true, true],
    [false, false],
  ]);
  const salts = [user, userToSend(world, { name: 'alice', password: 'pässword ' })];
  expect(salts[0]?.sha256.salt).not.toEqual(salts[1]?.sha256.salt);
});

test.each<[unknown, string]>([
  [{ name: 'alice', password: '' }, 'a string that is not empty'],
  [{ name: 'alice' }, 'Option "password" of upsertUser() is missing'],
  [{ name: '*', password: 'x' }, '* stands for all users'],
  [{ name: 'alice', pasword: 'x' }, 'did you mean "password"?'],
])('upsertUser() rejects %j', (user, message) => {
  expect(() => userToSend(systemWorld(), user as NewUser)).toThrow(message);
});

test('aclsToSend() fills in defaults', () => {
  const cluster: AclOptions = { principal: '*', resource: 'cluster', operation: 'Describe' };
  const usual = { pattern: 'literal', effect: 'allow' };
  expect(aclsToSend({ add: [RULE, cluster] })).toEqual({
    add: [
      { ...RULE, ...usual },
      { ...cluster, ...usual, name: '*' },
    ],
    remove: [],
  });
});

test.each<[object, string]>([
  [{ add: RULE }, 'must be a list of ACLs'],
  [{ add: [{ ...RULE, operation: 'read' }] }, 'must be one of "All", "Read"'],
  [{ add: [{ ...RULE, name: undefined }] }, 'no topic has a name like ""'],
  [{ remove: [{ ...RULE, resource: 'cluster' }] }, 'the cluster has no name but *'],
])('alterAcls() rejects %j', (changes, message) => {
  expect(() => aclsToSend(changes)).toThrow(message);
});
