/** A long poll that outlasts the right to read returns no records. */
import { describe, expect, test } from '@jest/globals';
import { isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { SecuredNode } from '../testing/securedNode.ts';
import { onGroup, onTopic } from './guard.ts';

const NEEDS = [onTopic('Read', 'orders'), onGroup('Read', 'g')];
const WAIT = { maxWaitMs: 10_000, minBytes: 1, maxBytes: 10_000 };
const QUEUE = { group: 'g', topic: 'orders', maxRecords: 1, mayCreate: true };

type Outcome = 'records' | 'denied' | 'other';

function binaryOutcome(hasRecords: Promise<boolean>): Promise<Outcome> {
  return hasRecords.then(
    (isFilled) => (isFilled ? 'records' : 'other'),
    (error: unknown) => (isWalrusError(error, 'NOT_AUTHORIZED') ? 'denied' : 'other'),
  );
}

function kafkaOutcome(partition?: { errorCode: number; records: Uint8Array | null }): Outcome {
  if ((partition?.records?.length ?? 0) > 0) return 'records';
  const { TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED } = KAFKA_ERROR;
  const denials: unknown[] = [TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED];
  return denials.includes(partition?.errorCode) ? 'denied' : 'other';
}

const POLLS: Record<string, (node: SecuredNode) => Promise<Outcome>> = {
  Fetch: (node) => {
    const partitions = [{ topic: 'orders', partition: 0, offset: offset(0) }];
    const response = node.binary('ann').call(APIS.Fetch, { ...WAIT, partitions });
    return binaryOutcome(
      response.then(
        ({ results: [result] }) => !isWalrusError(result) && result!.batches.length > 0,
      ),
    );
  },
  Receive: (node) => {
    const response = node.binary('ann').call(APIS.Receive, { ...QUEUE, maxWaitMs: WAIT.maxWaitMs });
    return binaryOutcome(response.then(({ deliveries }) => deliveries.length > 0));
  },
  "Kafka's Fetch": async (node) => {
    const topics = [{ topic: 'orders', partitions: [{ partitionMaxBytes: 10_000 }] }];
    const { responses } = await node.kafka('ann').call(KAFKA_APIS.Fetch, 11, { ...WAIT, topics });
    return kafkaOutcome(responses[0]?.partitions[0]);
  },
  "Kafka's ShareFetch": async (node) => {
    const kafka = node.kafka('ann');
    const { topics } = await kafka.call(KAFKA_APIS.Metadata, 12, { topics: [{ name: 'orders' }] });
    const request = { ...WAIT, groupId: 'g', memberId: 'm', maxRecords: 1, topics };
    const { responses } = await kafka.call(KAFKA_APIS.ShareFetch, 2, request);
    return kafkaOutcome(responses[0]?.partitions[0]);
  },
};

describe.each(Object.entries(POLLS))('a waiting %s', (name, poll) => {
  async function outcomeAfter(
    change: (node: SecuredNode) => void,
  ): Promise<[Outcome, SecuredNode]> {
    const node = await new SecuredNode('on').start();
    node.allow('ann', NEEDS);
    const outcome = poll(node);
    await node.run(500);
    change(node);
    await node.wait(node.text('root').ask('PUT orders secret'));
    return [await node.wait(outcome), node];
  }
  const isQueue = /Receive|Share/.test(name);

  test('gets its records after an unrelated change of ACLs', async () => {
    const [outcome] = await outcomeAfter((node) =>
      node.allow('ann', [...NEEDS, onTopic('Read', 'other')]),
    );
    expect(outcome).toBe('records');
  });

  test.each(isQueue ? NEEDS : NEEDS.slice(0, 1))(
    'gets none after losing Read on its $resource, and locks no job',
    async (lost) => {
      const left = NEEDS.filter((need) => need !== lost);
      const [outcome, node] = await outcomeAfter((each) => each.allow('ann', left));
      expect(outcome).toBe('denied');
      const next = node.binary('root').call(APIS.Receive, { ...QUEUE, maxWaitMs: 1000 });
      expect((await node.wait(next)).deliveries).toMatchObject([
        { ranges: [{ deliveryCount: 1 }] },
      ]);
    },
  );
});
