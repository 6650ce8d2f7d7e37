import { describe, expect, test } from '@jest/globals';
import { BufferPool } from '../../base/binary/bufferPool.ts';
import { SeededRandom } from '../../base/system/random.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { MIB, nodeId } from '../../base/units.ts';
import { LARGE_MESSAGE_BYTES, encodePeerFrame } from '../../protocol/peer/envelope.ts';
import { decodeReceipt, encodeReceipt } from '../../protocol/peer/receipt.ts';
import { FakeNetwork } from '../testing/fakeNetwork.ts';
import { StreamPeerTransport } from './peerTransport.ts';
import { ReceiptWatch, STUCK_MS } from './receipts.ts';

const STEP_MS = 100;
const SMALL = new Uint8Array(10).fill(1);
const LARGE = new Uint8Array(LARGE_MESSAGE_BYTES).fill(1);

/** Node 1 sends to node 2, which is heard all the time. */
async function startPair() {
  const clock = new ManualClock();
  const network = new FakeNetwork(clock);
  const state = { receivedCount: 0, warnings: [] as string[] };
  const start = async (id: number): Promise<StreamPeerTransport> => {
    const local = { clusterId: '', nodeId: nodeId(id), address: `n${id}:1`, softwareVersion: '1' };
    const transport = new StreamPeerTransport({
      network,
      clock,
      random: new SeededRandom(id),
      logger: {
        log: (level, message) => {
          if (id === 1 && level === 'warn') state.warnings.push(message);
        },
      },
      buffers: new BufferPool({ maxFreeBytes: MIB, spoils: true }),
      local: () => local,
    });
    transport.setMembership({
      clusterId: () => '',
      standing: () => ({ hasQuorum: true, hasMostNodes: true }),
      onMismatch: () => undefined,
    });
    await transport.listen(`n${id}`, 1);
    return transport;
  };
  const sender = await start(1);
  const receiver = await start(2);
  receiver.onMessage(() => (state.receivedCount += 1));
  const run = (forMs: number, eachStep = (): unknown => undefined): void => {
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      eachStep();
      receiver.send('n1:1', [SMALL]);
      clock.advance(STEP_MS);
    }
  };
  const outgoing = () => network.streams.filter(({ remoteAddress }) => remoteAddress === 'n2:1');
  return { clock, state, sender, receiver, run, outgoing };
}

describe.each<[string, (sender: StreamPeerTransport) => boolean]>([
  ['usual', (sender) => sender.send('n2:1', [SMALL])],
  ['urgent', (sender) => sender.sendUrgent('n2:1', [SMALL])],
  ['large', (sender) => sender.send('n2:1', [LARGE])],
])('the connection for %s messages', (_, send) => {
  test('is replaced if it is stuck, although the peer is heard', async () => {
    const { state, sender, run, outgoing } = await startPair();
    send(sender);
    run(10_000);
    outgoing()[0]!.isFrozen = true;
    send(sender);
    run(3400);
    expect(outgoing()[0]!.isClosed).toBe(false);
    run(STUCK_MS - 3400);
    send(sender);
    run(STEP_MS);
    expect(state.receivedCount).toBe(2);
    expect(state.warnings).toEqual(['A connection is stuck: connecting again']);
  });

  test('is kept while it delivers, and while it is idle', async () => {
    const { state, sender, run, outgoing } = await startPair();
    for (const pauseMs of [100, 400, 500, 900, 5000, 60_000]) {
      send(sender);
      run(pauseMs);
    }
    expect([state.receivedCount, outgoing().length, state.warnings]).toEqual([6, 1, []]);
  });
});

test('a malformed receipt closes the connection', async () => {
  const { state, sender, run, outgoing } = await startPair();
  sender.send('n2:1', [SMALL]);
  run(STEP_MS);
  for (const part of encodePeerFrame([SMALL])) outgoing()[0]!.deliver(part);
  expect([outgoing()[0]!.isClosed, state.warnings]).toEqual([true, ['A peer cannot be reached']]);
});

test('a stopped transport leaves no timer', async () => {
  const { clock, sender, receiver, run } = await startPair();
  run(700, () => sender.send('n2:1', [SMALL]));
  await Promise.all([sender.stop(), receiver.stop()]);
  clock.advance(1);
  expect(clock.timerCount).toBe(0);
});

test('a message that takes a minute is not stuck until its bytes stop arriving', () => {
  const clock = new ManualClock();
  let stuckCount = 0;
  const watch = new ReceiptWatch({ clock, graceMs: () => 0 }, () => (stuckCount += 1));
  watch.start();
  watch.noteSent(64 * MIB);
  for (let second = 1; second <= 60; second += 1) {
    clock.advance(1000);
    watch.noteReceipt(second * MIB);
  }
  expect(stuckCount).toBe(0);
  clock.advance(STUCK_MS);
  expect(stuckCount).toBe(1);
});

test('a receipt has exactly its kind and a count', () => {
  const receipt = encodeReceipt(2 ** 40 + 1);
  expect([...receipt]).toEqual([7, 1, 0, 0, 0, 0, 1, 0, 0]);
  expect(decodeReceipt(receipt)).toBe(2 ** 40 + 1);
  for (const bytes of [[], [7], [...receipt, 0], [6, ...receipt.subarray(1)]])
    expect(() => decodeReceipt(Uint8Array.from(bytes))).toThrow(/receipt/);
});
