/** Each way in which a node closes a Kafka connection, at each stage of it (docs/adr/0340). */
import { describe, expect, jest, test } from '@jest/globals';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { KIB, MIB, nodeId } from '../../../base/units.ts';
import { SILENT_MS_MAX } from '../../../protocol/dialect.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { OAUTHBEARER, bearerMessage } from '../../../protocol/oauthBearer.ts';
import { Authenticator } from '../../security/authenticator.ts';
import { Principal } from '../../security/principal.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { ServerLimits } from '../../server/serverContext.ts';
import { fetchFrom, produceOf } from '../../testing/ordersRequests.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { SERVED } from './handlers.ts';
import { HANDSHAKE_GRACE_MS } from './handshake.ts';

const { ApiVersions, Fetch, Metadata, Produce, SaslAuthenticate, SaslHandshake } = KAFKA_APIS;
const TOKEN_MS = 100_000;

async function started(limits: Partial<ServerLimits> = {}) {
  jest.restoreAllMocks();
  const verifyToken = () => Promise.resolve({ user: 'corp:cy', groups: [], lifetimeMs: TOKEN_MS });
  const node = await new SecuredNode('off', { limits, verifyToken }).start();
  await node.cluster.run(1000);
  const server = [...node.clients.servers.values()][0]!;
  const accept = jest.spyOn(server, 'accept');
  async function connect() {
    const client = node.kafka('somebody');
    await node.cluster.run(10);
    const [stream] = accept.mock.lastCall!;
    const closes: string[] = [];
    for (const how of ['end', 'destroy', 'reset'] as const) {
      const close = stream[how]!.bind(stream);
      stream[how] = () => {
        closes.push(how);
        close();
      };
    }
    const served = (call: Promise<unknown>) =>
      node.wait(
        call.then(
          () => true,
          () => false,
        ),
      );
    const authenticate = (authBytes = bearerMessage('t')) =>
      node.wait(client.call(SaslAuthenticate, 2, { authBytes }));
    return {
      client,
      authenticate,
      versions: () => served(client.call(ApiVersions, 0, {})),
      handshake: () => served(client.call(SaslHandshake, 1, { mechanism: OAUTHBEARER })),
      metadata: () => served(client.call(Metadata, 1, { topics: [] })),
      closeAfter: (ms: number) => node.cluster.run(ms).then(() => closes[0]),
    };
  }
  return { node, server, connect, health: node.cluster.machines[0]!.parts!.health };
}

type World = Awaited<ReturnType<typeof started>>;

/** Each returns once the node has begun to send its clients away. */
const SEND_AWAY: Record<string, (world: World) => Promise<void>> = {
  stopping: ({ node, server }) => {
    void server.drain(10_000);
    return node.cluster.run(1);
  },
  'cut off': ({ node, health }) => {
    jest.spyOn(health, 'isCutOff', 'get').mockReturnValue(true);
    return node.cluster.run(1100);
  },
  degraded: ({ node, health }) => {
    const { session } = node.cluster.machines[0]!.parts!;
    jest.spyOn(health, 'isDegraded').mockReturnValue(true);
    jest.spyOn(session, 'stayingNodeIds', 'get').mockReturnValue(new Set([nodeId(2)]));
    return node.cluster.run(1100);
  },
  'cut off and starved': async ({ node, health }) => {
    const process = node.cluster.machines[0]!.process!;
    jest.spyOn(health, 'isCutOff', 'get').mockReturnValue(true);
    process.pause();
    await node.cluster.run(1600);
    process.resume();
  },
};

describe.each(Object.entries(SEND_AWAY))('a node that is %s', (_, sendAway) => {
  test('resets connections without an ordinary response, and ends the others', async () => {
    const world = await started();
    const idle = await world.connect();
    const eager = await world.connect();
    const used = await world.connect();
    for (const each of [idle, eager, used]) await each.versions();
    await used.metadata();
    await sendAway(world);
    expect(await eager.metadata()).toBe(false);
    expect(await eager.closeAfter(0)).toBe('reset');
    expect(await used.closeAfter(0)).toBe('end');
    expect(await idle.closeAfter(HANDSHAKE_GRACE_MS)).toBe('reset');
  });

  test('completes logins first, unless they take too long', async () => {
    const world = await started();
    const early = await world.connect();
    const begun = await world.connect();
    const stuck = await world.connect();
    await early.versions();
    for (const each of [begun, stuck]) await each.handshake();
    await sendAway(world);
    expect(await early.handshake()).toBe(true);
    for (const each of [early, begun]) {
      expect(await each.authenticate()).toMatchObject({ errorCode: 0 });
      expect(await each.closeAfter(0)).toBe('end');
    }
    expect(await stuck.closeAfter(HANDSHAKE_GRACE_MS)).toBe('reset');
  });
});

test('a stop waits for a login, but not for a connection that has long been idle', async () => {
  const { node, server, connect } = await started();
  const idle = await connect();
  const login = await connect();
  await idle.versions();
  await node.cluster.run(HANDSHAKE_GRACE_MS);
  await login.handshake();
  const onDrained = jest.fn();
  void server.drain(10_000).then(onDrained);
  expect(await idle.closeAfter(500)).toBe('reset');
  expect(onDrained).not.toHaveBeenCalled();
  expect((await login.authenticate(encodeUtf8('wrong'))).errorCode).not.toBe(0);
  expect(await login.closeAfter(20)).toBe('end');
  expect(onDrained).toHaveBeenCalled();
});

test('a stopped node resets silent connections and unanswered first requests', async () => {
  const { node, server, connect } = await started();
  const silent = await connect();
  const waiting = await connect();
  waiting.client.send(Fetch, 11, fetchFrom(0));
  await node.cluster.run(10);
  server.stop();
  expect([await silent.closeAfter(0), await waiting.closeAfter(0)]).toEqual(['reset', 'reset']);
});

test('a cut-off node resets a connection whose first request it cannot answer', async () => {
  const world = await started();
  jest.spyOn(SERVED.get(Produce.key)!, 'serve').mockReturnValue(new Promise(() => undefined));
  const { client, closeAfter } = await world.connect();
  client.send(Produce, 9, { ...produceOf(100), acks: -1 });
  await SEND_AWAY['cut off']!(world);
  expect(await closeAfter(2000)).toBe('reset');
});

test('a token that expires during a reauthentication lets only that complete', async () => {
  const { node, connect } = await started();
  const renewing = await connect();
  const other = await connect();
  for (const each of [renewing, other]) await each.handshake().then(() => each.authenticate());
  await node.cluster.run(TOKEN_MS - 500);
  for (const each of [renewing, other]) await each.handshake();
  await node.cluster.run(1000);
  expect(await renewing.authenticate()).toMatchObject({ errorCode: 0 });
  expect([await renewing.metadata(), await other.metadata()]).toEqual([false, false]);
});

test('the connection limit resets both a displaced and a rejected connection', async () => {
  const { connect } = await started({ maxConnections: 2 });
  const silent = await connect();
  expect(await (await connect()).metadata()).toBe(true);
  const rejected = await connect();
  await rejected.versions();
  expect([await silent.closeAfter(0), await rejected.closeAfter(0)]).toEqual(['reset', 'reset']);
});

test('a connection that stays silent, or never logs in, is reset', async () => {
  const { connect } = await started();
  jest.spyOn(Authenticator.prototype, 'isOwed', 'get').mockReturnValue(true);
  const silent = await connect();
  const anonymous = await connect();
  await anonymous.versions();
  expect(await anonymous.closeAfter(60_000)).toBe('reset');
  expect(await silent.closeAfter(SILENT_MS_MAX)).toBe('reset');
});

test.each([
  ['overload', 'OVERLOADED', 'reset'],
  ['uncertainty', 'METADATA_UNAVAILABLE', 'reset'],
  ['missingLogin', 'AUTHENTICATION_FAILED', 'end'],
] as const)('a first request that meets %s (%s) closes with: %s', async (check, code, how) => {
  const { versions, metadata, closeAfter } = await (await started()).connect();
  jest.spyOn(Principal.prototype, check).mockReturnValue(new WalrusError(code, 'rejected'));
  expect([await versions(), await metadata(), await closeAfter(0)]).toEqual([true, false, how]);
});

test('a wrong TLS setting gets the orderly end by which clients recognize it', async () => {
  const { node, connect } = await started();
  const { versions, closeAfter } = await node.withExpiredCertificate(connect);
  expect([await versions(), await closeAfter(0)]).toEqual([false, 'end']);
});

test('a connection that stalls in its first response is reset', async () => {
  const limits = { maxNodeInFlightBytes: MIB, maxConnectionInFlightBytes: MIB };
  const { node, server, connect } = await started(limits);
  server.shared.memory.context.freeDiskBytes = () => 0; // so that nothing is spilled
  await node.wait(node.kafka().call(Produce, 9, produceOf(600 * KIB)));
  const stalled = [await connect(), await connect(), await connect()] as const;
  for (const { client } of stalled) {
    client.stream.pause();
    client.send(Fetch, 11, fetchFrom(0));
    await node.cluster.run(10);
  }
  await node.cluster.run(30_000);
  await node.wait(node.kafka().call(Fetch, 11, fetchFrom(0)));
  const closes = [];
  for (const each of stalled) closes.push(await each.closeAfter(0));
  expect(new Set(closes.filter(Boolean))).toEqual(new Set(['reset']));
});
