import { expect, test } from '@jest/globals';
import { concatBytes } from '../../base/binary/bytes.ts';
import { logIndex, nodeId, offset, segmentId } from '../../base/units.ts';
import { fuzz } from '../../protocol/testing/fuzz.ts';
import {
  decodeChecked,
  decodeVersioned,
  encodeChecked,
  encodeVersioned,
} from '../tiering/layout.ts';
import { MANIFEST, TAIL_INDEX, cutKey, cutsIn } from './cutLayout.ts';
import type { Manifest } from './cutLayout.ts';

const SAMPLE: Manifest = {
  after: logIndex(7),
  entries: [{ index: logIndex(9), command: Uint8Array.of(1, 2) }],
  tails: [
    {
      folder: '0a'.repeat(8),
      cut: 9,
      nodeId: 1,
      number: 0,
      indexAt: 70,
      indexBytes: 41,
      indexCrc: 5,
    },
  ],
  spans: [{ segmentId: segmentId(3), to: offset(4), sizeBytes: 70, firstCut: 9, lastCut: 9 }],
  owed: [
    { segmentId: segmentId(3), producerId: 8, producerEpoch: 1, number: 2, isCommitted: true },
  ],
  incomplete: [segmentId(4)],
  silentNodes: [nodeId(2)],
};

test('a manifest is read back, and every changed or missing byte is noticed', () => {
  const bytes = concatBytes(encodeChecked(MANIFEST, SAMPLE));
  expect(decodeChecked(MANIFEST, bytes, 'manifest')).toEqual(SAMPLE);
  for (const [at, byte] of bytes.entries()) {
    for (const wrong of [bytes.with(at, byte ^ 1), bytes.subarray(0, at)])
      expect(() => decodeChecked(MANIFEST, wrong, 'manifest')).toThrow(/checksum/);
  }
});

test('behind the checksum, the decoders of manifests and tails survive damage', () => {
  const range = { segmentId: segmentId(3), from: offset(0), to: offset(4) };
  const index = encodeVersioned(TAIL_INDEX, [{ ...range, position: 0, sizeBytes: 70, crc: 5 }]);
  const manifest = encodeVersioned(MANIFEST, SAMPLE);
  const results = [
    fuzz(1, [index], (bytes) => decodeVersioned(TAIL_INDEX, bytes, 'index')),
    fuzz(2, [manifest], (bytes) => decodeVersioned(MANIFEST, bytes, 'manifest')),
  ];
  expect(results.flatMap(({ accepted, refused }) => [accepted, refused])).not.toContain(0);
});

test('cutsIn() orders by index, and skips other objects', () => {
  const cuts = [
    { index: 9, atMs: 200, grade: 'whole' },
    { index: 10, atMs: 100, grade: 'lagging' },
  ] as const;
  const keys = cuts.map((cut) => cutKey('c', { index: 1, atMs: 1 }, cut)).reverse();
  expect(cutsIn([...keys, `${keys[0]}.bak`, 'c/cuts/notes'])).toEqual(cuts);
});
