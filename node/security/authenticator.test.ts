/** What the audit log says about logins that fail. */
import { expect, test } from '@jest/globals';
import { SecuredNode } from '../testing/securedNode.ts';

const FAILED = { category: 'audit', event: 'sign-in', outcome: 'failed' };
const address = expect.any(String) as unknown;

async function started(): Promise<SecuredNode> {
  const stage = await new SecuredNode('on').start();
  stage.audit.length = 0;
  return stage;
}

test('a password in the place of the name does not get into the audit log', async () => {
  const stage = await started();
  const swapped = await stage.wait(stage.text(null).ask('AUTH right ann'));
  expect(await stage.wait(stage.text(null).ask('AUTH ann wrong'))).toBe(swapped);
  await expect(stage.authenticate(stage.binary(), 'right', 'ann')).rejects.toThrow(
    'Cannot authenticate',
  );
  expect(stage.audit).toEqual([
    { ...FAILED, what: 'password', address },
    { ...FAILED, what: 'password', address, user: 'ann' },
    { ...FAILED, what: 'SCRAM-SHA-256', address },
  ]);
});

test('a rejected certificate counts as a failed login, and a plaintext connection does not', async () => {
  const stage = await started();
  await stage.withExpiredCertificate(async () => {
    await stage.wait(stage.text().ask('METRICS'));
    await stage.wait(stage.text(null).ask('METRICS'));
  });
  const reason = expect.stringContaining('it has expired') as unknown;
  expect(stage.audit).toEqual([{ ...FAILED, what: 'certificate', address, reason }]);
});
