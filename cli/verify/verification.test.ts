import { expect, test } from '@jest/globals';
import { WalrusError } from '../../client/index.ts';
import type { SegmentDescription } from '../../client/index.ts';
import { nodeId, offset, segmentId } from '../../base/units.ts';
import type { VerifySegmentResponse } from '../../protocol/client/verifySegment.ts';
import { Verification } from './verification.ts';
import type { Asked, BadCopy } from './verification.ts';

const PIECE_RECORDS = 5;
const SEGMENT_RECORDS = 10;

function diskOf(node: number): string {
  return String(node).repeat(32);
}

function segment(id: number, state: 'SEALED' | 'OPEN'): SegmentDescription {
  const baseOffset = offset((id - 1) * SEGMENT_RECORDS);
  const endOffset = offset(baseOffset + SEGMENT_RECORDS);
  const places = [1, 2, 3].map((node) => ({ nodeId: nodeId(node), diskId: diskOf(node) }));
  return {
    segmentId: segmentId(id),
    state,
    baseOffset,
    endOffset: state === 'SEALED' ? endOffset : undefined,
    epoch: 0,
    leader: places[0]!,
    ensemble: places,
    damagedNodes: [],
    digest: undefined,
    isUnderReplicated: false,
    lossy: undefined,
    openedAtMs: 0,
    sealedAtMs: undefined,
  };
}

/** What a copy answers instead of a sound piece. */
type Script = (place: {
  readonly node: number;
  readonly segment: number;
  readonly from: number;
}) => Partial<VerifySegmentResponse> | WalrusError | undefined;

/** A cluster of three nodes with two sealed segments and an open one. */
function cluster(script: Script, downNode = 0): Asked & { readonly asked: string[] } {
  const asked: string[] = [];
  return {
    asked,
    listTopics: () => Promise.resolve([{ name: 't' }] as never),
    describeCluster: () =>
      Promise.resolve({
        raft: { leader: nodeId(1) },
        nodes: [1, 2, 3].map((id) => ({
          nodeId: id,
          diskId: diskOf(id),
          isAlive: id !== downNode,
        })),
      } as never),
    describeTopic: () =>
      Promise.resolve({
        partitions: [
          {
            partition: 0,
            segments: [segment(1, 'SEALED'), segment(2, 'SEALED'), segment(3, 'OPEN')],
          },
        ],
      } as never),
    offsetAt: () => Promise.resolve(offset(24)),
    verifySegment: (id, diskId, from) => {
      const node = Number(diskId[0]);
      asked.push(`${node}/${id}@${from}`);
      const said = script({ node, segment: id, from });
      if (said instanceof WalrusError) return Promise.reject(said);
      const nextOffset = offset(from + PIECE_RECORDS);
      return Promise.resolve({ state: 'SOUND', nextOffset, readBytes: 100, problem: '', ...said });
    },
  };
}

async function verify(admin: Asked): Promise<{ verification: Verification; found: BadCopy[] }> {
  const found: BadCopy[] = [];
  const verification = new Verification(admin, {
    bytesPerSecond: 1e9,
    signal: new AbortController().signal,
    onBadCopy: (copy) => found.push(copy),
  });
  await verification.run([]);
  return { verification, found };
}

test('every replica of every sealed segment is read to its end', async () => {
  const admin = cluster(() => undefined);
  const { verification, found } = await verify(admin);
  expect(admin.asked.sort()).toEqual(
    [1, 2, 3].flatMap((node) => ['1@0', '1@5', '2@10', '2@15'].map((at) => `${node}/${at}`)),
  );
  expect(verification.totals).toEqual({
    topics: 1,
    segments: 2,
    copies: 6,
    bytes: 1200,
    openSegments: 1,
    openRecords: 4,
  });
  expect([found, [...verification.unchecked]]).toEqual([[], []]);
});

test('a damaged replica is reported, and the others are still read', async () => {
  const damage = { state: 'DAMAGED', problem: 'a checksum is wrong' } as const;
  const admin = cluster(({ node, from }) => (node === 2 && from === 5 ? damage : undefined));
  const { verification, found } = await verify(admin);
  const place = { topic: 't', partition: 0, segmentId: 1, nodeId: 2 };
  expect(found).toEqual([{ ...place, ...damage, otherCopies: 2 }]);
  expect(verification.totals.copies).toBe(6);
});

test('a missing replica is counted separately', async () => {
  const admin = cluster(({ segment: id }) => (id === 1 ? { state: 'GONE' } : undefined));
  const { verification, found } = await verify(admin);
  expect([verification.totals.copies, verification.goneCopies, found]).toEqual([3, 3, []]);
});

test('an unresponsive node is queried once, and a dead one never', async () => {
  const failure = new WalrusError('TIMED_OUT', 'no answer');
  const admin = cluster(({ node }) => (node === 3 ? failure : undefined), 2);
  const { verification } = await verify(admin);
  expect(admin.asked.filter((at) => !at.startsWith('1/'))).toHaveLength(1);
  expect([...verification.unchecked.values()].sort((a, b) => a.nodeId - b.nodeId)).toEqual([
    { nodeId: 2, diskId: diskOf(2), why: 'it is down', copies: 2 },
    { nodeId: 3, diskId: diskOf(3), why: 'no answer', copies: 2 },
  ]);
});
