/** Scenarios in which a client authenticates, as a user with the scenario's name. */
import { pbkdf2Sync } from 'node:crypto';
import type { Request } from '../wire.ts';
import { observeProgram } from './clientScenarios.ts';
import type { Scenario } from './scenario.ts';
import { scripted } from './session.ts';
import type { Session } from './session.ts';

type Credential = NonNullable<Request<'AlterUserScramCredentials'>['upsertions']>[number];

const SCRAM_SHA_256 = 1;
const ITERATIONS = 4096;
/** At this rate, one fetch of 1 MiB is throttled for longer than the session timeout. */
const QUOTA_BYTES_PER_SECOND = 65_536;

export const USER_SCENARIOS: readonly Scenario[] = [
  scripted('confluent-throttled-member', throttledMember),
  scripted('confluent-recreated-user', recreatedUser),
];

/** A user's credential, as AlterUserScramCredentials takes it. */
export function credentialOf(name: string, password: string): Credential {
  const salt = Buffer.from('sixteen bytes...');
  const saltedPassword = pbkdf2Sync(password, salt, ITERATIONS, 32, 'sha256');
  return { name, mechanism: SCRAM_SHA_256, iterations: ITERATIONS, salt, saltedPassword };
}

/** @param password - null deletes the user. */
async function setPassword(session: Session, password: string | null): Promise<void> {
  const credentials = [credentialOf(session.prefix, password ?? '')];
  const request = password === null ? { deletions: credentials } : { upsertions: credentials };
  await session.observe('AlterUserScramCredentials', request, { shown: { password } });
  await session.settle();
}

async function runAs(
  { target, prefix }: Session,
  scenario: string,
  password: string,
): Promise<void> {
  await observeProgram(target, 'confluent', [target.saslAddress, scenario, prefix, password]);
}

async function recreatedUser(session: Session): Promise<void> {
  for (const current of ['old', null, 'new']) {
    await setPassword(session, current);
    for (const password of ['old', 'new']) await runAs(session, 'recreated-user', password);
  }
}

async function throttledMember(session: Session): Promise<void> {
  const entity = [{ entityType: 'user', entityName: session.prefix }];
  const ops = [{ key: 'consumer_byte_rate', value: QUOTA_BYTES_PER_SECOND }];
  await session.observe('AlterClientQuotas', { entries: [{ entity, ops }] });
  await setPassword(session, 'secret');
  await runAs(session, 'throttled-member', 'secret');
}
