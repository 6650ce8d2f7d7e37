/** Node settings that stand for Kafka's broker configs: their effect, and how tools see them. */
import { expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { ApiVersions, DescribeConfigs, IncrementalAlterConfigs, JoinGroup } = KAFKA_APIS;
const QUICK = { groupInitialDelayMs: 0, groupMinSessionMs: 100 };

test.each([
  [{}, 6000, false],
  [QUICK, 100, true],
])('with %j, sessions begin at %i ms; immediate join: %s', async (limits, minMs, isImmediate) => {
  const world = new ConfiguredCluster(1, { limits });
  await world.start();
  const join = (sessionTimeoutMs: number) =>
    world.connect(0).call(JoinGroup, 3, {
      groupId: 'g',
      sessionTimeoutMs,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: new Uint8Array(0) }],
    });
  expect((await world.wait(join(minMs - 1))).errorCode).toBe(K.INVALID_SESSION_TIMEOUT);
  let hasJoined = false;
  const joining = join(minMs).finally(() => (hasJoined = true));
  await world.run(200);
  expect(hasJoined).toBe(isImmediate);
  expect((await world.wait(joining)).errorCode).toBe(K.NONE);
});

test('tools find metadata.version, and the broker configs that apply', async () => {
  const world = new ConfiguredCluster(1, { limits: { ...QUICK, transactionMaxTimeoutMs: 5000 } });
  await world.start();
  const call = world.via();
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  expect((await call(ApiVersions, 3, software)).finalizedFeatures).toContainEqual({
    name: 'metadata.version',
    minVersionLevel: 25,
    maxVersionLevel: 25,
  });
  const described = async () => {
    const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: null }];
    const { results } = await call(DescribeConfigs, 4, { resources });
    return Object.fromEntries(results[0]!.configs.map(({ name, value }) => [name, value]));
  };
  expect(await described()).toMatchObject({
    'group.initial.rebalance.delay.ms': '0',
    'group.min.session.timeout.ms': '100',
    'log.retention.hours': '-1',
    'transaction.max.timeout.ms': '5000',
  });
  const configs = [{ name: 'log.retention.ms', value: '5400000', configOperation: 0 }];
  await call(IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: 4, resourceName: '', configs }],
  });
  expect(await described()).toMatchObject({ 'log.retention.hours': '2' });
});
