/** A decision holds only for the user, operation and resource that it was made for. */
import { describe, expect, test } from '@jest/globals';
import type { Access, Acl } from '../../base/access/access.ts';
import { WalrusError } from '../../base/errors.ts';
import type { LogFields } from '../../base/system/log.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import type { MetadataService } from '../metadata/types.ts';
import { NO_METRICS } from '../metrics/metrics.ts';
import { TestCluster } from '../state/testing/fixture.ts';
import { AuditLog } from './auditLog.ts';
import { type AccessOptions, Authorizer, callerOf } from './authorizer.ts';
import { Guard, onCluster, onGroup, onTopic } from './guard.ts';
import type { Principal } from './principal.ts';

const READ = onTopic('Read', 'orders');

function open(mode: AccessOptions['mode'], ...acls: (Access & Partial<Acl>)[]) {
  const { state } = new TestCluster(1);
  for (const acl of acls)
    state.addAcl({ principal: 'ann', pattern: 'literal', effect: 'allow', ...acl });
  const audited: LogFields[] = [];
  const logger = {
    log: (_level: string, _message: string, fields = {}) => void audited.push(fields),
  };
  const guard = new Guard(
    new Authorizer({
      access: { mode, superUsers: [] },
      metadata: { state } as unknown as MetadataService,
      metrics: NO_METRICS,
      audit: new AuditLog(logger, new ManualClock()),
    }),
  );
  const caller = { ...callerOf({ remoteAddress: '10.0.0.1:1', security: null }), user: 'ann' };
  const none = (): null => null;
  const checks = { missingLogin: none, overload: none, uncertainty: none };
  const ann = { caller, requestNames: {}, ...checks } as unknown as Principal;
  const denialOf = (...needs: Access[]) => guard.denial(ann, 'Fetch', needs)?.message ?? null;
  return { guard, caller, ann, audited, denialOf, state };
}

describe('a remembered decision', () => {
  test.each([
    [[onTopic('Read', 'other')]],
    [[onTopic('Write', 'orders')]],
    [[onGroup('Read', 'orders')]],
    [[READ, onTopic('Read', 'other')]],
  ])('does not cover %j', (needs) => {
    const { denialOf } = open('on', READ);
    expect(denialOf(READ)).toBeNull();
    expect(denialOf(...needs)).toMatch(/not authorized/);
  });

  test('does not cover the next user of the connection', () => {
    const { caller, denialOf } = open('on', READ);
    expect(denialOf(READ)).toBeNull();
    caller.user = 'bob';
    expect(denialOf(READ)).toMatch(/bob is not authorized/);
  });
});

test('Create on the cluster allows creating topics, and nothing else on them', () => {
  const { denialOf } = open('on', { ...onCluster('Create'), name: '*' });
  expect(denialOf(onTopic('Create', 'orders'))).toBeNull();
  expect(denialOf(READ)).toMatch(/not authorized/);
});

test('a range of hosts allows no other host, and no unknown one', () => {
  const { guard, ann } = open('on', { ...READ, host: '10.0.0.0/8' });
  const hosts = ['10.0.0.1', '0.10.0.1', '4.0.0.1', 'unknown'];
  const permitted = hosts.map((host) => guard.permitsFrom(ann, host, READ));
  expect(permitted).toEqual([true, false, false, false]);
});

test('the advice is the missing ACL, unless a deny would override it', () => {
  const { denialOf } = open('on', { ...READ, effect: 'deny' });
  expect(denialOf(onCluster('Alter'))).toMatch(/walrus acl allow ann --alter --cluster$/);
  expect(denialOf(onGroup('Read', 'g'), READ)).toMatch(/a deny ACL applies/);
});

test("a team's user is sent to its WalrusUser, since the operator reverts other ACLs", () => {
  const { denialOf, state } = open('on');
  state.teams = [{ name: 'shop', prefixes: ['an'] }];
  expect(denialOf(READ)).toMatch(/; add it to spec.rules of its WalrusUser/);
});

test.each([
  ['on', 'refused', false],
  ['log', 'only logged', true],
] as const)('with access control %s, a denial is audited as %s', (mode, outcome, isServed) => {
  const { guard, ann, audited, denialOf } = open(mode);
  expect([denialOf(READ) === null, guard.permits(ann, READ)]).toEqual([isServed, isServed]);
  expect(audited).toMatchObject([{ event: 'refusal', user: 'ann', outcome }]);
});

test('a change that fails is audited with its error', async () => {
  const { guard, ann, audited } = open('on', READ);
  const change = () => Promise.reject(new WalrusError('CONFLICT', 'It has changed'));
  await expect(guard.authorizeChange(ann, 'ResetQueue', READ)(change)).rejects.toThrow('changed');
  expect(audited).toMatchObject([{ event: 'change', outcome: 'CONFLICT' }]);
});

test('a request that is still waiting when its user is deleted is denied', () => {
  const { caller, denialOf } = open('on', READ);
  const account = { name: 'ann', createdAt: 1, isRevoked: true, onRevoked: new Set() };
  Object.assign(caller, { account });
  expect(denialOf(READ)).toContain('the user has been deleted');
});
