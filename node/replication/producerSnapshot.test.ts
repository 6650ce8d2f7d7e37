import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { fromHex } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { offset } from '../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from './producerSnapshot.ts';
import { ProducerStates } from './producerStates.ts';
import { ProducerTable } from './producerTable.ts';

/** Written by release 0.2.0. The sequence of producer 9 wraps. */
const RELEASED = fromHex(
  '010000000000000000020000000900000000000000010002000000feffff7f000000000a000000000000' +
    '0001000000020000000d00000000000000040000000000000000000100000000000000000000000f0000' +
    '0000000000',
);

test('a snapshot of version 1 is understood', () => {
  const states = ProducerStates.decode(ProducerStates.decode(RELEASED).encode());
  const retry = { producerId: 9, producerEpoch: 1, baseSequence: 2 ** 31 - 2, recordsCount: 3 };
  expect(states.check(retry)).toEqual({ type: 'Duplicate', baseOffset: 10 });
});

test('version 3 is read and written as release 0.4.0 did', () => {
  const bytes = fromHex(
    '0354d6666c000000000000000001000000000000000100000021f4e5cf8b010000000000000000000002' +
      '0000006680c6a47e8d030008000000000000006580c6a47e8d03000900000000000000020000006580c6' +
      'a47e8d0300010000006680c6a47e8d030001000000186580c6a47e8d03000b00000000000000020a0002' +
      '0402001e6680c6a47e8d03000a00000000000000000a0002140210020c02040200',
  );
  const a = 1_000_000_000_000_101;
  const b = 1_000_000_000_000_102;
  expect(decodeSnapshot(bytes).transactions).toEqual({
    open: [
      { producerId: b, firstOffset: 8 },
      { producerId: a, firstOffset: 9 },
    ],
    ended: [a, b].map((producerId) => ({ producerId, number: 1 })),
  });
  const retry = { producerId: a, producerEpoch: 1, baseSequence: 1, recordsCount: 1 };
  expect(ProducerStates.decode(bytes).check(retry)).toEqual({ type: 'Duplicate', baseOffset: 11 });
  expect(encodeSnapshot(decodeSnapshot(bytes))).toEqual(bytes);
});

test('decodeSnapshot() rejects version 2 with any byte changed or cut off', () => {
  const bytes = ProducerStates.decode(RELEASED).encode();
  for (const [at, byte] of bytes.entries()) {
    expect(() => decodeSnapshot(bytes.with(at, byte ^ 0x10))).toThrow(/producer snapshot/);
    expect(() => decodeSnapshot(bytes.subarray(0, at))).toThrow(/producer snapshot/);
  }
});

test('decodeSnapshot() fails only with a WalrusError on a damaged version 1', async () => {
  const isHandled = (at: number, byte: number): boolean => {
    try {
      return decodeSnapshot(RELEASED.with(at, byte)).table.entries().length === 2;
    } catch (error) {
      return isWalrusError(error);
    }
  };
  await fc.assert(fc.property(fc.nat(RELEASED.length - 1), fc.nat(255), isHandled), {
    numRuns: 1000,
  });
});

test('a table behaves like a map', async () => {
  const batch = fc.record({
    baseSequence: fc.nat(),
    recordsCount: fc.integer({ min: 1 }),
    baseOffset: fc.maxSafeNat().map(offset),
  });
  const entry = fc.record({
    producerId: fc.oneof(fc.nat(10), fc.maxSafeNat()),
    epoch: fc.nat(0x7fff),
    lastTimestampMs: fc.integer({ min: -1, max: 2 ** 52 - 1 }),
    batches: fc.tuple(batch),
  });
  const merges = fc.array(fc.uniqueArray(entry, { selector: ({ producerId }) => producerId }));
  await fc.assert(
    fc.property(merges, fc.maxSafeNat(), (all, from) => {
      const table = all.reduce((soFar, entries) => soFar.with(entries), ProducerTable.EMPTY);
      const model = new Map(all.flat().map((each) => [each.producerId, each]));
      const ids = [0, 5, ...model.keys()];
      expect(ids.map((id) => table.get(id))).toEqual(ids.map((id) => model.get(id)));
      const kept = [...model.values()].filter(({ batches }) => batches[0].baseOffset >= from);
      kept.sort((a, b) => a.producerId - b.producerId);
      expect(table.since(from, () => undefined).entries()).toEqual(kept);
    }),
    { numRuns: 50 },
  );
});
