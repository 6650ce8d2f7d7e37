/** Planted bugs of mirroring, in the workers and in the nodes. */
import type { PlantedBug } from './types.ts';

const GATE = 'node/segments/lead/mirrorGate.ts';
const APPENDER = 'node/log/append/appender.ts';
const OFFSETS = 'node/state/mirrors/copiedOffsets.ts';
const BATCHES = 'mirror/batches.ts';
const HUNT = { focus: 'troubledMirror', seeds: 20 } as const;

export const MIRROR_BUGS: readonly PlantedBug[] = [
  {
    name: 'TailCheckedBeforeQueue',
    rule: 'M1',
    what: 'a mirrored batch is compared with the tail when it arrives, not when it is appended',
    foundBy: ['MirrorSameRecords'],
    ...HUNT,
    changes: [
      { file: GATE, find: 'if (baseOffset !== tail)', replace: 'if (false)' },
      {
        file: APPENDER,
        find: 'const admitted = admitMirrored(',
        replace:
          'const led = this.#context.segments.leaders().findLast(({ segment }) => ' +
          'segment.topic === request.topic && segment.partition === request.partition); if (led' +
          ' && led.tail !== Number(new DataView(batches.buffer, ' +
          "batches.byteOffset).getBigInt64(0))) throw new WalrusError('CONFLICT', 'Not the " +
          "tail'); const admitted = admitMirrored(",
      },
    ],
  },
  {
    name: 'CutFetchIsGap',
    rule: 'M1',
    what: 'a worker takes what a truncated fetch left out for a gap',
    foundBy: ['MirrorSameRecords'],
    ...HUNT,
    changes: [
      {
        file: BATCHES,
        find: 'return runs.finish();',
        replace:
          'if (runs.nextOffset > fromOffset) runs.nextOffset = fetched.lastStableOffset; return' +
          ' runs.finish();',
      },
    ],
  },
  {
    name: 'EarlierAbortIgnored',
    rule: 'M2',
    what: 'a worker ignores an aborted transaction that began before its fetch',
    foundBy: ['MirrorCommittedOnly'],
    ...HUNT,
    changes: [
      {
        file: BATCHES,
        find: 'new Aborts(fetched.aborted)',
        replace: 'new Aborts(fetched.aborted.filter((each) => each.firstOffset >= fromOffset))',
      },
    ],
  },
  {
    name: 'ProducerIdsMirrored',
    rule: 'M2',
    what: "mirrored batches keep the source's producer ids",
    foundBy: ['MirrorCommittedOnly'],
    ...HUNT,
    changes: [
      { file: BATCHES, find: 'if (!hasProducer && (', replace: 'if ((' },
      { file: 'protocol/mirroredBatch.ts', find: 'producerIdOf(batch) !== -1', replace: 'false' },
    ],
  },
  {
    name: 'ReadOnlyInFrontEnd',
    rule: 'M3',
    what: 'a mirrored topic rejects Produce requests, but not PUT',
    foundBy: ['MirrorExclusive'],
    ...HUNT,
    changes: [
      { file: GATE, find: 'return readOnly(segment.topic);', replace: 'return null;' },
      {
        file: APPENDER,
        find: 'admitted = admitBatches(',
        replace:
          "if (this.#router.knownTopic(request.topic)?.mirror?.state === 'Mirroring') throw new" +
          " WalrusError('TOPIC_READ_ONLY', 'A mirror'); admitted = admitBatches(",
      },
    ],
  },
  {
    name: 'LateWorkerAccepted',
    rule: 'M3',
    what: "a promoted partition still takes a worker's batch at its tail",
    foundBy: ['MirrorExclusive'],
    ...HUNT,
    changes: [
      {
        file: GATE,
        find: "return conflict('it is not being mirrored');",
        replace:
          "return topic?.mirror?.state === 'Promoted' && baseOffsetOf(batch) === tail ? null : " +
          "conflict('it is not being mirrored');",
      },
    ],
  },
  {
    name: 'RestartSkipsValidation',
    rule: 'M4',
    what: 'a worker validates a tail only against a leader that was elected after its start',
    foundBy: ['MirrorOneHistory'],
    ...HUNT,
    changes: [
      {
        file: 'mirror/worker/partitionCopier.ts',
        find: 'await history.divergence(led, tail)',
        replace:
          '(this.firstEpoch ??= led.leaderEpoch) === led.leaderEpoch ? null : await ' +
          'history.divergence(led, tail)',
      },
    ],
  },
  {
    name: 'OtherEpochAccepted',
    rule: 'M4',
    what: 'a segment takes a batch of another source epoch',
    foundBy: ['MirrorOneHistory'],
    ...HUNT,
    changes: [{ file: GATE, find: 'epoch === mirror.sourceEpoch', replace: 'true' }],
  },
  {
    name: 'OffsetsPublishedEarly',
    rule: 'M5',
    what: 'group offsets are copied before the records that the source had at their commit',
    foundBy: ['MirrorOffsets'],
    ...HUNT,
    changes: [
      {
        file: 'mirror/worker/offsetCopier.ts',
        find: 'if (awaited !== undefined)',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'OffsetKeepsSourceEpoch',
    rule: 'M5',
    what: "a copied offset has the source's leader epoch",
    foundBy: ['MirrorOffsets'],
    ...HUNT,
    changes: [
      {
        file: OFFSETS,
        find: 'leaderEpoch: -1,',
        replace: 'leaderEpoch: state.topics.get(topic).partitions[partition].mirror.sourceEpoch,',
      },
    ],
  },
  {
    name: 'UsedGroupOverwritten',
    rule: 'M6',
    what: 'the metadata trusts workers not to copy the offsets of a group that was used here',
    foundBy: ['MirrorGroupKept'],
    ...HUNT,
    changes: [{ file: OFFSETS, find: 'if (use !== null)', replace: 'if (false)' }],
  },
  {
    name: 'FailoverSkipsNothing',
    rule: 'M7',
    what: 'after a failover, a partition continues where its copy ends',
    foundBy: ['MirrorFailover'],
    ...HUNT,
    changes: [
      { file: 'node/state/mirrors/seals.ts', find: 'beyondSource(topic, end);', replace: 'end;' },
    ],
  },
  {
    name: 'RepeatedPromotionTrusted',
    rule: 'M8',
    what: '`promote` succeeds for a promoted topic without looking at the source',
    foundBy: ['MirrorPromotion'],
    ...HUNT,
    knownSeed: 1,
    changes: [
      {
        file: 'mirror/promotion/round.ts',
        find: 'return this.#confirm(listed);',
        replace:
          'return { topic, obstacles: [], groups: (this.#baseline.groups.byTopic.get(topic) ?? []).map((each) => each.group).sort(), isFinal: true };',
      },
    ],
  },
  {
    name: 'HiddenGroupLeftBehind',
    rule: 'M8',
    what: 'a group that the source denies counts as one without offsets',
    foundBy: ['MirrorPromotion', 'MirrorVerify', 'MirrorStatus'],
    ...HUNT,
    knownSeed: 5,
    changes: [
      {
        file: 'mirror/groups/reading.ts',
        find: 'failures.set(group.group, result);',
        replace: 'answered.add(group.group);',
      },
    ],
  },
  {
    name: 'DeletedGroupKept',
    rule: 'M8',
    what: 'copied offsets stay after the source has deleted them',
    foundBy: ['MirrorPromotion', 'MirrorStatus'],
    ...HUNT,
    knownSeed: 1,
    changes: [
      {
        file: 'node/state/mirrors/alterMirrors.ts',
        find: "if (change.type === 'DropOffsets')",
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'PartialReadingIsFresh',
    rule: 'M8',
    what: 'offsets count as fresh although a group could not be read',
    foundBy: ['MirrorStatus'],
    ...HUNT,
    knownSeed: 3,
    changes: [
      {
        file: 'mirror/worker/offsetCopier.ts',
        find: "if (gap === '')",
        replace: 'if (true)',
      },
    ],
  },
  {
    name: 'VerifyIgnoresLag',
    rule: 'M8',
    what: '`verify` takes what the source has gained since a cutover for lag',
    foundBy: ['MirrorVerify'],
    ...HUNT,
    knownSeed: 1,
    changes: [{ file: 'mirror/verify/verifyTopics.ts', find: 'records.lag > 0', replace: 'false' }],
  },
  {
    name: 'VerifyIgnoresGroups',
    rule: 'M8',
    what: '`verify` compares only records',
    foundBy: ['MirrorVerify'],
    ...HUNT,
    knownSeed: 1,
    changes: [
      {
        file: 'mirror/verify/verifyTopics.ts',
        find: '...offsets.differences,',
        replace: '',
      },
    ],
  },
  {
    name: 'DeletedTopicReturns',
    rule: 'M9',
    what: 'the deletion of a promoted topic is not remembered',
    foundBy: ['MirrorStaysDeleted'],
    ...HUNT,
    knownSeed: 2,
    changes: [
      {
        file: 'node/state/mirrors/missingTopics.ts',
        find: 'isMirrored(mirror) ||',
        replace: 'true ||',
      },
    ],
  },
];
