/** Which nodes exchange messages, by their secrets. */
import { createHmac } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { BufferPool } from '../../base/binary/bufferPool.ts';
import { concatBytes, decodeUtf8Lossy, encodeUtf8 } from '../../base/binary/bytes.ts';
import { SILENT } from '../../base/system/log.ts';
import type { ByteStream, Network } from '../../base/system/network.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { MIB, nodeId } from '../../base/units.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { FakeNetwork } from '../testing/fakeNetwork.ts';
import { StreamPeerTransport } from './peerTransport.ts';

interface Setup {
  readonly tokens?: readonly string[];
  readonly isRequired?: boolean;
  readonly clusterId?: string;
}

const SECURED: Setup = { tokens: ['secret-one'], isRequired: true };
const IGNORED = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };

async function startPair(setups: readonly [Setup, Setup]) {
  const clock = new ManualClock();
  const network = new FakeNetwork(clock);
  /** What the connecting sides have written. */
  const written: Uint8Array[] = [];
  const tapped: Network = {
    listen: (host, port, accept) => network.listen(host, port, accept),
    connect(address, handlers): ByteStream {
      const stream = network.connect(address, handlers);
      const write = stream.write.bind(stream);
      stream.write = (bytes) => {
        written.push(bytes.slice());
        write(bytes);
      };
      return stream;
    },
  };
  const start = async (id: number, setup: Setup) => {
    const { isRequired = false, clusterId = 'c'.repeat(32) } = setup;
    const address = `node${id}:6000`;
    const state = { ...setup, received: [] as string[], mismatchCount: 0 };
    const transport = new StreamPeerTransport({
      network: tapped,
      clock,
      random: new SeededRandom(id),
      logger: SILENT,
      buffers: new BufferPool({ maxFreeBytes: MIB, spoils: true }),
      local: () => ({ clusterId, nodeId: nodeId(id), address, softwareVersion: SOFTWARE_VERSION }),
      secrets: setup.tokens && {
        isRequired,
        list: () => state.tokens ?? [],
        sign: (key, data) => createHmac('sha256', key).update(data).digest(),
      },
    });
    transport.setMembership({
      clusterId: () => clusterId,
      standing: () => ({ hasQuorum: true, hasMostNodes: true }),
      onMismatch: () => (state.mismatchCount += 1),
    });
    transport.onMessage((_from, message) => state.received.push(decodeUtf8Lossy(message)));
    await transport.listen(`node${id}`, 6000);
    return Object.assign(state, { transport, address });
  };
  const a = await start(1, setups[0]);
  const b = await start(2, setups[1]);
  /** Whether a message arrives from a to b, and from b to a. */
  const exchange = (): boolean[] => {
    a.transport.send(b.address, [encodeUtf8('from a')]);
    b.transport.send(a.address, [encodeUtf8('from b')]);
    clock.advance(100);
    return [b, a].map(({ received }) => received.splice(0).length > 0);
  };
  return { a, b, clock, network, written, exchange };
}

test.each<[string, Setup, boolean]>([
  ['the same token', SECURED, true],
  ['the same token, which it does not require', { tokens: ['secret-one'] }, true],
  ['one token in common', { ...SECURED, tokens: ['secret-two', 'secret-one'] }, true],
  ['another token', { tokens: ['secret-two'] }, false],
  ['an unreadable token', { tokens: [] }, false],
  ['no token', {}, false],
])('a secured node and one with %s', async (_name, other, isAdmitted) => {
  const { a, b, exchange } = await startPair([SECURED, other]);
  expect(exchange()).toEqual([isAdmitted, isAdmitted]);
  const code = isAdmitted ? undefined : 'AUTHENTICATION_FAILED';
  expect([a.transport.problemOf(b.address)?.code, b.transport.problemOf(a.address)?.code]).toEqual([
    code,
    code,
  ]);
});

test('a token can be given to one node at a time, while it is not required', async () => {
  const { exchange } = await startPair([{ tokens: ['secret-one'] }, {}]);
  expect(exchange()).toEqual([true, true]);
});

test('a new token closes no proven connection', async () => {
  const { a, network, exchange } = await startPair([SECURED, SECURED]);
  exchange();
  Object.assign(a, { tokens: ['secret-two'] });
  a.transport.dropForeignPeers();
  expect([...exchange(), network.connectCount]).toEqual([true, true, 2]);
});

test.each([
  [{}, 0],
  [SECURED, 2],
])('another generation counts only with a proof: %j', async (other, count) => {
  const { a, exchange } = await startPair([SECURED, { ...other, clusterId: 'd'.repeat(32) }]);
  expect([...exchange(), a.mismatchCount]).toEqual([false, false, count]);
});

test('a recorded connection has no secret, and cannot be replayed', async () => {
  const { a, b, clock, network, written } = await startPair([SECURED, SECURED]);
  b.transport.send(a.address, [encodeUtf8('once')]);
  clock.advance(100);
  const recorded = concatBytes(written);
  expect(decodeUtf8Lossy(recorded)).not.toContain('secret-one');
  const stream = network.connect(a.address, { ...IGNORED, onOpen: () => stream.write(recorded) });
  clock.advance(100);
  expect(a.received).toEqual(['once']);
});
