/** PutUser, DeleteUser and AlterRules. */
import { describe, expect, test } from '@jest/globals';
import type { Acl, ScramVerifier } from '../../../base/access/access.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import { logIndex } from '../../../base/units.ts';
import type { Command, CommandOf } from '../commands.ts';
import { MAX_ACLS_PER_COMMAND, MAX_USERS } from '../limits.ts';
import { TestCluster, place, userRecord } from '../testing/fixture.ts';

const NOW = logIndex(1_000_000);
const RULE: Acl = {
  principal: 'alice',
  resource: 'topic',
  pattern: 'literal',
  name: 'orders',
  operation: 'Read',
  effect: 'allow',
};

function cluster(...commands: Command[]): TestCluster {
  const boots = [{ diskId: place(1).diskId, bootEpoch: 1 }];
  return new TestCluster(1).ok({ type: 'RaiseFeatureLevel', level: 2, boots }, ...commands);
}

function put(name: string, password = 1, since = NOW): CommandOf<'PutUser'> {
  return { type: 'PutUser', user: userRecord(name, password), unchangedSince: since };
}

function remove(name: string, since = NOW): CommandOf<'DeleteUser'> {
  return { type: 'DeleteUser', name, unchangedSince: since };
}

function alter(
  change: { readonly add?: readonly Acl[]; readonly remove?: readonly Acl[] },
  since = NOW,
): CommandOf<'AlterRules'> {
  return { type: 'AlterRules', add: [], remove: [], ...change, unchangedSince: since };
}

function withVerifier(change: Partial<ScramVerifier>): Command {
  const { user } = put('alice');
  return { ...put('alice'), user: { ...user, sha256: { ...user.sha256, ...change } } };
}

/** The last command of a cluster with two earlier ones has the index 5. */
const BEFORE = logIndex(3);

describe('a command about users and ACLs is rejected', () => {
  test.each<[string, ErrorCode, Command[], Command]>([
    ['for everybody as a user', 'INVALID_CONFIG', [], put('*')],
    ['for a user without a name', 'INVALID_CONFIG', [], put('')],
    ['for a name of 250 characters', 'INVALID_CONFIG', [], put('a'.repeat(250))],
    ['for a name that ends in a space', 'INVALID_CONFIG', [], put('alice ')],
    ['for a name with a line feed', 'INVALID_CONFIG', [], put('a\nb')],
    ['without a salt', 'INVALID_CONFIG', [], withVerifier({ salt: new Uint8Array() })],
    ['with a long salt', 'INVALID_CONFIG', [], withVerifier({ salt: new Uint8Array(65) })],
    ['that makes guessing cheap', 'INVALID_CONFIG', [], withVerifier({ iterations: 4095 })],
    ['that makes logins slow', 'INVALID_CONFIG', [], withVerifier({ iterations: 1e9 })],
    ['for deleting an unknown user', 'USER_NOT_FOUND', [put('alice')], remove('bob')],
    ['when an old password comes late', 'CONFLICT', [put('alice')], put('alice', 2, BEFORE)],
    ['when a deleted user comes late', 'CONFLICT', [put('a'), remove('a')], put('a', 1, BEFORE)],
    ['when a deletion comes late', 'CONFLICT', [put('alice')], remove('alice', BEFORE)],
    [
      'when a removed ACL comes late',
      'CONFLICT',
      [alter({ add: [RULE] }), alter({ remove: [RULE] })],
      alter({ add: [RULE] }, BEFORE),
    ],
    [
      'for too many ACLs at once',
      'TOO_LARGE',
      [],
      alter({ add: Array.from({ length: MAX_ACLS_PER_COMMAND + 1 }, () => RULE) }),
    ],
    ['for an invalid topic', 'INVALID_CONFIG', [], alter({ add: [{ ...RULE, name: 'a b' }] })],
    [
      'for a named cluster',
      'INVALID_CONFIG',
      [],
      alter({ add: [{ ...RULE, resource: 'cluster' }] }),
    ],
    [
      'for a topic to operate',
      'INVALID_CONFIG',
      [],
      alter({ add: [{ ...RULE, operation: 'Operate' }] }),
    ],
  ])('%s with %s', (_name, code, before, command) => {
    expect(cluster(...before).apply(command)).toMatchObject({ ok: false, code });
  });

  test('below feature level 2', () => {
    const result = new TestCluster(1).apply(put('alice'));
    expect(result).toMatchObject({ ok: false, code: 'FEATURE_UNAVAILABLE' });
  });

  test('when there are too many users, but each may still get another password', () => {
    const full = cluster();
    for (let i = 0; i < MAX_USERS; i += 1) full.ok(put(`user-${i}`));
    expect(full.apply(put('one-more'))).toMatchObject({ ok: false, code: 'LIMIT_REACHED' });
    full.ok(put('user-1', 2));
  });
});

test('a retry of an applied command changes nothing, however late it is', () => {
  const subject = cluster(put('alice'), alter({ add: [RULE] }));
  const before = subject.state.users.get('alice');
  subject.ok(put('alice', 1, BEFORE), alter({ add: [RULE] }, BEFORE));
  expect(subject.state.users.get('alice')).toBe(before);
  expect([...subject.state.acls]).toEqual([RULE]);
});

test('AlterRules replaces ACLs atomically, and keeps one that is both removed and added', () => {
  const denied: Acl = { ...RULE, effect: 'deny' };
  const subject = cluster(alter({ add: [RULE, denied] }));
  const other: Acl = { ...RULE, pattern: 'prefix' };
  subject.ok(alter({ remove: [RULE, denied], add: [denied, other] }));
  expect([...subject.state.acls]).toEqual([denied, other]);
});

test('the ACLs of a deleted user stay', () => {
  const subject = cluster(put('alice'), alter({ add: [RULE] }), remove('alice'));
  expect([subject.state.users.size, subject.state.acls.size]).toEqual([0, 1]);
});

test('a password counts as generated until it changes, and has no origin below level 11', () => {
  const boots = [{ diskId: place(1).diskId, bootEpoch: 1 }];
  const mark = { type: 'SetPasswordOrigin', name: 'alice', isGenerated: true } as const;
  const subject = cluster(put('alice'));
  const origins = [subject.state.users.get('alice')?.isPasswordGenerated];
  subject.ok({ type: 'RaiseFeatureLevel', level: 11, boots });
  for (const command of [mark, put('alice'), put('alice', 2)])
    origins.push(subject.ok(command).state.users.get('alice')?.isPasswordGenerated);
  expect(origins).toEqual([undefined, true, true, false]);
});
