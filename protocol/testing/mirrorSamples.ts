/** Random requests and responses of mirrors, for apis.test.ts. */
import * as fc from 'fast-check';
import { WalrusError } from '../../base/errors.ts';
import {
  aMirrorChange,
  aSource,
  aSourceEpoch,
  aTopicMirror,
  anUncopiedTopic,
} from '../../base/testing/mirrorArbitraries.ts';
import { offset } from '../../base/units.ts';

const count = fc.nat(Number.MAX_SAFE_INTEGER);
const u32 = fc.nat(2 ** 32 - 1);
const text = fc.string({ unit: 'grapheme' });
const name = fc.stringMatching(/^[a-z0-9_-]{1,20}$/);
const bytes = fc.uint8Array({ maxLength: 200 });
const empty = fc.constant({});
const list = <T>(value: fc.Arbitrary<T>) => fc.array(value, { maxLength: 4 });

export const MIRROR_SAMPLES = {
  CreateMirror: [
    fc.record({
      name,
      partitions: u32,
      configs: fc.record({ retentionMs: count }),
      source: aSource,
    }),
    fc.record({ topicId: count }),
  ],
  AppendMirrored: [
    fc.record({ topic: name, partition: u32, topicId: count, timeoutMs: u32, batches: bytes }),
    empty,
  ],
  AlterMirrors: [
    fc.record({ changes: list(aMirrorChange) }),
    fc.record({
      index: count,
      rejected: list(
        fc.record({ change: u32, error: text.map((why) => new WalrusError('FENCED', why)) }),
      ),
    }),
  ],
  ListMirrors: [
    empty,
    fc.record({
      nowMs: count,
      topics: list(
        fc.record({ topic: name, topicId: count, partitionCount: u32, mirror: aTopicMirror }),
      ),
      featureLevel: u32,
      uncopied: list(anUncopiedTopic),
      deleted: list(fc.record({ topic: name, source: aSource })),
    }),
  ],
  DescribeMirror: [
    fc.record({ topic: name, topicId: count, partitions: fc.option(list(u32)) }),
    fc.record({
      partitions: list(
        fc.record({
          partition: u32,
          endOffset: fc.option(count.map(offset)),
          sourceEpoch: aSourceEpoch,
          sourceStart: count,
          isCutOver: fc.boolean(),
        }),
      ),
    }),
  ],
  ExportQueue: [
    fc.record({ group: name, topic: name, skip: u32 }),
    fc.record({ changedAt: count, total: u32, parts: list(bytes) }),
  ],
  ImportQueue: [fc.record({ group: name, topic: name, topicId: count, part: bytes }), empty],
  ListMirroredOffsets: [
    fc.record({ topic: fc.option(name), fromGroup: text }),
    fc.record({
      groups: list(
        fc.record({
          group: text,
          topic: name,
          isQueue: fc.boolean(),
          offsets: list(
            fc.record({ partition: u32, offset: count, metadata: text, isCopied: fc.boolean() }),
          ),
        }),
      ),
      nextGroup: fc.option(text),
    }),
  ],
} satisfies Record<string, [unknown, unknown]>;
