/** Users, as Kafka's admin clients manage them. */
import { beforeEach, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { decodeSnapshot, encodeSnapshot } from '../../state/codec/snapshotCodec.ts';
import { SecuredNode, math } from '../../testing/securedNode.ts';

const { AlterUserScramCredentials: Alter, DescribeUserScramCredentials: Describe } = KAFKA_APIS;
const SALTED = { salt: encodeUtf8('salt'), iterations: 4097 };
const [SHA256, SHA512] = (['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const).map((name, index) => ({
  name: 'carl',
  mechanism: index + 1,
  ...SALTED,
  saltedPassword: math.pbkdf2(name, encodeUtf8('right'), SALTED),
})) as [object, object];
const WRONG = K.SASL_AUTHENTICATION_FAILED;

let node: SecuredNode;
beforeEach(async () => {
  node = await new SecuredNode('on').start();
});

async function alter(...requests: SentBy<typeof Alter>[]): Promise<number[]> {
  const calls = requests.map((request) => node.kafka('root').call(Alter, 0, request));
  const responses = await node.wait(Promise.all(calls));
  return responses.flatMap(({ results }) => results.map(({ errorCode }) => errorCode));
}

async function describeUsers(...names: string[]) {
  const users = names.map((name) => ({ name }));
  return (await node.wait(node.kafka('root').call(Describe, 0, { users }))).results;
}

function logins() {
  const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN'] as const;
  return node.wait(
    Promise.all(mechanisms.map((each) => node.sasl(node.kafka('app'), each, { user: 'carl' }))),
  );
}

test('mechanisms are set and deleted one at a time', async () => {
  expect(await alter({ upsertions: [SHA512] })).toEqual([0]);
  expect(await logins()).toEqual([WRONG, 0, 0]);
  expect((await describeUsers('carl'))[0]!.credentialInfos).toEqual([
    { mechanism: 2, iterations: 4097 },
  ]);
  expect(decodeSnapshot(encodeSnapshot(node.metadata)).users).toEqual(node.metadata.users);
  expect(await alter({ upsertions: [SHA256] })).toEqual([0]);
  expect(await logins()).toEqual([0, 0, 0]);
  expect(await alter({ deletions: [SHA512] })).toEqual([0]);
  expect(await logins()).toEqual([0, WRONG, 0]);
  expect(await alter({ deletions: [SHA512] })).toEqual([K.RESOURCE_NOT_FOUND]);
  expect(await alter({ deletions: [SHA256] })).toEqual([0]);
  expect(await logins()).toEqual([WRONG, WRONG, WRONG]);
  expect(await describeUsers()).toMatchObject([{ user: 'ann' }, { user: 'bob' }]);
  expect(await describeUsers('carl', 'ann', 'ann')).toMatchObject([
    { errorCode: K.RESOURCE_NOT_FOUND },
    { errorCode: K.DUPLICATE_RESOURCE },
  ]);
});

test('a new password for one mechanism ends the old one for the other', async () => {
  await node.putUser('carl', 'old');
  expect(await alter({ upsertions: [SHA512] })).toEqual([0]);
  const withOld = await node.wait(
    Promise.all(
      (['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN'] as const).map((each) =>
        node.sasl(node.kafka('app'), each, { user: 'carl', password: 'old' }),
      ),
    ),
  );
  expect([withOld, await logins()]).toEqual([
    [WRONG, WRONG, WRONG],
    [WRONG, 0, 0],
  ]);
  // Kafka's tools change the two in separate requests.
  expect(await alter({ upsertions: [SHA256] })).toEqual([0]);
  expect(await logins()).toEqual([0, 0, 0]);
});

test('concurrent changes of one user both take effect', async () => {
  expect(await alter({ upsertions: [SHA256] }, { upsertions: [SHA512] })).toEqual([0, 0]);
  expect(await logins()).toEqual([0, 0, 0]);
});

test.each([
  [{ iterations: 4095 }, K.UNACCEPTABLE_CREDENTIAL],
  [{ iterations: 16_385 }, K.UNACCEPTABLE_CREDENTIAL],
  [{ salt: new Uint8Array(0) }, K.UNACCEPTABLE_CREDENTIAL],
  [{ saltedPassword: new Uint8Array(1) }, K.UNACCEPTABLE_CREDENTIAL],
  [{ mechanism: 0 }, K.UNSUPPORTED_SASL_MECHANISM],
  [{ mechanism: 1 }, K.DUPLICATE_RESOURCE],
])('%j fails all changes of its user, and no others', async (change, errorCode) => {
  const upsertions = [{ ...SHA256, name: 'dora' }, { ...SHA512, name: 'dora', ...change }, SHA256];
  expect(await alter({ upsertions })).toEqual([errorCode, 0]);
  expect([...node.metadata.users.keys()]).toEqual(['ann', 'bob', 'carl']);
});

test('below feature level 3, a user needs both mechanisms', async () => {
  node.metadata.featureLevel = 2;
  expect(await alter({ upsertions: [SHA512] })).toEqual([K.UNSUPPORTED_VERSION]);
  expect(await alter({ upsertions: [SHA256, SHA512] })).toEqual([0]);
});
