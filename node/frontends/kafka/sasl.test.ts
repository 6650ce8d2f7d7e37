/** Kafka clients that authenticate. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { isSignedBy, provePassword, startScram } from '../../../protocol/scram.ts';
import { ANN, MECHANISM, SecuredNode, math } from '../../testing/securedNode.ts';
import type { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { SeededRandom, randomBytes } from '../../../base/system/random.ts';
import { encodeRequest, readResponse } from '../../../protocol/kafka/clientFrames.ts';
import { connectFrames } from '../../sim/connectFrames.ts';
import { encodeBareToken } from './requests.ts';

const { ApiVersions, DeleteTopics, Metadata, SaslAuthenticate, SaslHandshake } = KAFKA_APIS;

describe('a Kafka client with a password', () => {
  let node: SecuredNode;
  beforeAll(async () => {
    node = await new SecuredNode('on').start();
    node.allow(ANN.name, [{ operation: 'Describe', resource: 'topic', name: 'orders' }]);
  });

  const say = (client: SimKafkaClient, authBytes: Uint8Array) =>
    node.wait(client.call(SaslAuthenticate, 2, { authBytes }));
  const seesOrders = async (client: SimKafkaClient) => {
    const answer = await node.wait(client.call(Metadata, 1, { topics: [{ name: 'orders' }] }));
    return answer.topics[0]?.errorCode === KAFKA_ERROR.NONE;
  };

  test("authenticates with SCRAM, and gets its user's permissions", async () => {
    const client = node.kafka();
    expect(await seesOrders(client)).toBe(false);
    const { mechanisms } = await node.wait(client.call(SaslHandshake, 1, { mechanism: MECHANISM }));
    expect(mechanisms).toEqual(['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN']);
    const start = startScram(ANN.name, 'nonce');
    const challenge = await say(client, start.message);
    const proof = provePassword(math, MECHANISM, { start, password: 'right' }, challenge.authBytes);
    const last = await say(client, proof.message);
    expect([last.errorCode, isSignedBy(proof, last.authBytes)]).toEqual([0, true]);
    expect(await seesOrders(client)).toBe(true);
  });

  test.each([
    ['right', true, KAFKA_ERROR.NONE],
    ['wrong', true, KAFKA_ERROR.SASL_AUTHENTICATION_FAILED],
    ['right', false, KAFKA_ERROR.SASL_AUTHENTICATION_FAILED],
    ['right\0more', true, KAFKA_ERROR.SASL_AUTHENTICATION_FAILED],
  ])('sends the %s password with PLAIN, with TLS: %s', async (password, isEncrypted, expected) => {
    const client = node.kafka(isEncrypted ? 'somebody' : undefined);
    await node.wait(client.call(SaslHandshake, 1, { mechanism: 'PLAIN' }));
    const { errorCode } = await say(client, encodeUtf8(`\0${ANN.name}\0${password}`));
    expect([errorCode, await seesOrders(client)]).toEqual([expected, expected === 0]);
  });

  test.each([
    ['', KAFKA_ERROR.NONE],
    [ANN.name, KAFKA_ERROR.NONE],
    ['bob', KAFKA_ERROR.SASL_AUTHENTICATION_FAILED],
  ])('cannot impersonate "%s"', async (actsFor, expected) => {
    const client = node.kafka('somebody');
    await node.wait(client.call(SaslHandshake, 1, { mechanism: 'PLAIN' }));
    const { errorCode } = await say(client, encodeUtf8(`${actsFor}\0${ANN.name}\0right`));
    expect(errorCode).toBe(expected);
  });

  test('does not learn the name of a topic from its id', async () => {
    const known = await node.wait(node.kafka('root').call(Metadata, 12, { topics: null }));
    const topics = [{ name: null, topicId: known.topics[0]!.topicId }];
    const client = node.kafka();
    const seen = await node.wait(client.call(Metadata, 12, { topics }));
    const deleted = await node.wait(client.call(DeleteTopics, 6, { topics }));
    const refusal = { name: null, errorCode: KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED };
    expect([seen.topics, deleted.responses]).toMatchObject([[refusal], [refusal]]);
    expect(deleted.responses[0]!.errorMessage).toBeNull();
  });

  test('is offered the old handshake, without which librdkafka does not authenticate', async () => {
    const client = node.kafka();
    const { apiKeys } = await node.wait(client.call(ApiVersions, 0, {}));
    const offered = apiKeys.find(({ apiKey }) => apiKey === SaslHandshake.key);
    expect(offered).toMatchObject({ minVersion: 0, maxVersion: 1 });
  });

  /** After SaslHandshake 0. The function sends a frame, and returns the next one or null. */
  const bareClient = async (mechanism: string) => {
    node.clients.tls = { certificateName: null };
    let next = Promise.withResolvers<Uint8Array | null>();
    const stream = connectFrames(node.clients.streams, 'node-1:9091', {
      isBigEndian: true,
      onFrame: (frame) => next.resolve(frame),
      onClose: () => next.resolve(null),
    });
    const send = (frame: Uint8Array) => {
      next = Promise.withResolvers();
      stream.write(frame);
      return node.wait(next.promise);
    };
    await send(encodeRequest(SaslHandshake, { version: 0, correlationId: 1 }, { mechanism }));
    return send;
  };

  test.each(['PLAIN', MECHANISM])(
    'sends bare %s tokens after SaslHandshake 0',
    async (mechanism) => {
      const send = await bareClient(mechanism);
      if (mechanism === 'PLAIN') {
        expect(await send(encodeBareToken(encodeUtf8('\0ann\0right')))).toHaveLength(0);
      } else {
        const start = startScram(ANN.name, 'nonce');
        const challenge = await send(encodeBareToken(start.message));
        const proof = provePassword(math, MECHANISM, { start, password: 'right' }, challenge!);
        expect(isSignedBy(proof, (await send(encodeBareToken(proof.message)))!)).toBe(true);
      }
      const header = { version: 1, correlationId: 2 };
      const frame = await send(encodeRequest(Metadata, header, { topics: [{ name: 'orders' }] }));
      expect(readResponse(Metadata, 1, frame!).response).toMatchObject({
        topics: [{ errorCode: 0 }],
      });
    },
  );

  test.each(['PLAIN', MECHANISM])('is disconnected for a bad bare %s token', async (mechanism) => {
    const random = new SeededRandom(1);
    const noise = Array.from({ length: 30 }, (_, length) => randomBytes(random, length));
    for (const token of [encodeUtf8('\0ann\0wrong'), ...noise]) {
      const send = await bareClient(mechanism);
      expect(await send(encodeBareToken(token))).toBeNull();
    }
  });

  test('must name a supported mechanism before it authenticates', async () => {
    const client = node.kafka();
    const early = await say(client, new Uint8Array(1));
    expect(early.errorCode).toBe(KAFKA_ERROR.ILLEGAL_SASL_STATE);
    const answer = await node.wait(client.call(SaslHandshake, 1, { mechanism: 'GSSAPI' }));
    expect(answer.errorCode).toBe(KAFKA_ERROR.UNSUPPORTED_SASL_MECHANISM);
  });
});
