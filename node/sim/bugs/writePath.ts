/** Planted bugs of the write path (W1-W6): acknowledging, the lease, the ensemble, idempotence. */
import {
  LOSS,
  NOT_DURABLE,
  RECEIVER,
  LEADER,
  LEASE_NOT_CHECKED,
  MANAGER,
  WITHOUT_LEASE,
  WITHOUT_SEAL_ASSERTION,
  WITHOUT_SUSPENSION,
  WITHOUT_TAIL_ASSERTION,
} from './barriers.ts';
import type { PlantedBug } from './types.ts';

export const WRITE_PATH_BUGS: readonly PlantedBug[] = [
  {
    name: 'AckBeforeFsync',
    focus: 'powerFailureAtAcknowledgement',
    rule: 'W3',
    what: 'the leader and the members count written but unsynced records as durable',
    foundBy: NOT_DURABLE,
    seeds: 20,
    changes: [
      {
        file: LEADER,
        find: 'const tails: Offset[] = [this.#replica.durableTail];',
        replace: 'const tails: Offset[] = [this.#replica.tail];',
      },
      {
        file: 'node/replication/memberAnswers.ts',
        find: 'status, tail, durableTail, highWatermark',
        replace: 'status, tail, durableTail: tail, highWatermark',
      },
      {
        file: RECEIVER,
        find: 'if (hosted.replica.durableTail < hosted.replica.tail || hosted.isAckDue) return;',
        replace: 'if (hosted.isAckDue) return;',
      },
    ],
  },
  {
    name: 'CommitWithoutQuorum',
    focus: 'lostAppends',
    rule: 'W5',
    what: 'a record is committed with W - 1 durable replicas',
    foundBy: LOSS,
    seeds: 100,
    knownSeed: 1,
    changes: [
      {
        file: LEADER,
        find: 'const reached = this.#reachedBy(this.segment.ackQuorum);',
        replace: 'const reached = this.#reachedBy(Math.max(1, this.segment.ackQuorum - 1));',
      },
      WITHOUT_SEAL_ASSERTION,
    ],
  },
  {
    name: 'AnswerCountsForAll',
    focus: 'lostAppends',
    rule: 'W5',
    what: "a member's response acknowledges everything that was sent to it",
    foundBy: LOSS,
    seeds: 130,
    changes: [
      {
        file: 'node/replication/follower.ts',
        find: 'if (ack.durableTail > this.durableTail) this.durableTail = ack.durableTail;',
        replace:
          "const held = ack.status === 'OK' || ack.status === 'UNREAD' ? this.nextOffset : ack.durableTail;\n" +
          '    if (held > this.durableTail) this.durableTail = held;',
      },
    ],
  },
  {
    name: 'LeaseIgnored',
    focus: 'zombie',
    rule: 'write lease',
    what: 'a leader still acknowledges after its session has expired',
    foundBy: ['LeaseHeld'],
    seeds: 40,
    knownSeed: 2,
    changes: [WITHOUT_LEASE],
  },
  {
    name: 'RestartedLeaderResumes',
    focus: 'powerFailureAtAcknowledgement',
    rule: 'W1',
    what: 'a restarted node resumes the segments that it led',
    foundBy: LOSS,
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/state/queries.ts',
        find: 'segment.leaderBootEpoch === self.bootEpoch',
        replace: 'segment.leaderBootEpoch <= self.bootEpoch',
      },
      {
        file: 'node/controller/liveness/failureDetector.ts',
        find: '&& leaderBootEpoch === disk.bootEpoch;',
        replace: '&& leaderBootEpoch <= disk.bootEpoch;',
      },
      {
        file: MANAGER,
        find: 'if (this.#isStopped || this.#options.host.replica(segmentId) !== undefined) return;',
        replace: 'if (this.#isStopped) return;',
      },
      {
        file: MANAGER,
        find: 'this.#options.host.createForLeader(current, producers)',
        replace:
          '(this.#options.host.replica(segmentId) ?? this.#options.host.createForLeader(current, producers))',
      },
      {
        file: LEADER,
        find: "assert(replica.tail === segment.baseOffset, 'A leader begins with an empty segment (W1)');",
        replace: '',
      },
      WITHOUT_TAIL_ASSERTION,
      WITHOUT_SEAL_ASSERTION,
    ],
  },
  {
    name: 'EnsembleChanges',
    focus: 'replacedWitness',
    rule: 'W6',
    what: 'a new disk replaces a lost one in open segments',
    foundBy: LOSS,
    seeds: 120,
    knownSeed: 2,
    changes: [
      {
        file: 'node/state/handlers/registerNode.ts',
        find: "return accept({ type: 'Node', nodeId: node.nodeId });",
        replace:
          '  for (const found of [...state.segments.values()]) {\n' +
          "    if (found.state !== 'OPEN') continue;\n" +
          '    const ensemble = found.ensemble.map((place) => place.nodeId === node.nodeId ? { nodeId: node.nodeId, diskId: node.diskId } : place);\n' +
          '    state.putSegment({ ...found, ensemble });\n' +
          '  }\n' +
          "  return accept({ type: 'Node', nodeId: node.nodeId });",
      },
      {
        file: 'node/state/transitions.ts',
        find: 'assert(isSame, `Segment ${before.segmentId}: the ensemble of an open segment must not change`);',
        replace: '',
      },
      WITHOUT_TAIL_ASSERTION,
      WITHOUT_SEAL_ASSERTION,
    ],
  },
  {
    name: 'ProducersForgotten',
    rule: 'idempotence',
    what: 'a new leader starts without the producer state',
    foundBy: ['ProducerKnown', 'ProducerOrder'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/segments/lead/producerLoader.ts',
        find: 'const unfolded: SegmentRecord[] = [];',
        replace:
          'const unfolded: SegmentRecord[] = [];\n    if (segment.segmentId > 0) return new ProducerStates();',
      },
    ],
  },
  {
    name: 'OwnFenceSkipped',
    focus: 'fenceLeader',
    rule: 'W4',
    what: 'a fenced leader still appends to its own replica',
    foundBy: LOSS,
    seeds: 100,
    knownSeed: 1,
    changes: [
      {
        file: LEADER,
        find: 'return this.#replica.append(batch, { token: this.segment.token, epoch: 0, isChecked: true });',
        replace:
          'return this.#replica.append(batch, { token: this.segment.token, epoch: this.#replica.fenceEpoch, isChecked: true });',
      },
      WITHOUT_LEASE,
      LEASE_NOT_CHECKED,
      WITHOUT_SUSPENSION,
      WITHOUT_SEAL_ASSERTION,
    ],
  },
  {
    name: 'LeaseNeverRederived',
    focus: 'zombie',
    rule: 'write lease',
    what: 'a lease, once granted, never expires',
    foundBy: ['LeaseHeld'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/segments/heartbeat.ts',
        find: 'this.#freshUntilMs = Math.max(this.#freshUntilMs, untilMs);',
        replace: 'this.#freshUntilMs = untilMs > 0 ? Number.POSITIVE_INFINITY : untilMs;',
      },
    ],
  },
  {
    name: 'DirectoryNotSynced',
    focus: 'powerFailureAtAcknowledgement',
    rule: 'W3',
    what: 'data is acknowledged in a file whose directory entry is not synced',
    foundBy: [...NOT_DURABLE, 'CopiesWhole'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/storage/space/arenaSet.ts',
        find: "{ kind: 'syncDirectory', path: STORAGE_DIRECTORY },",
        replace: '',
      },
      {
        file: 'node/storage/start/storageStart.ts', // the sync of names at the start, which covers the first file
        find: 'disk.syncDirectory(STORAGE_DIRECTORY);',
        replace: '',
      },
    ],
  },
  {
    name: 'WritesOnTheLoop',
    rule: 'disk queue',
    what: 'a node runs its group commits on the event loop',
    foundBy: ['LoopNeverWaits'],
    seeds: 5,
    changes: [
      {
        file: 'node/walrusNode.ts',
        find: 'const queue = disk.openQueue(clock);',
        replace: 'const queue = undefined;',
      },
    ],
  },
  {
    name: 'ReadsOnTheLoop',
    rule: 'disk queue',
    what: 'a node reads old records without loading them first',
    foundBy: ['LoopNeverWaits'],
    seeds: 20,
    changes: [
      {
        file: 'node/storage/space/arenaSet.ts',
        find: 'if (!this.guard.hasJustLoaded({ address, end })) return false;',
        replace: '',
      },
    ],
  },
  {
    name: 'RetriesForgotten',
    rule: 'idempotence',
    what: 'a new leader knows only the last batch of each producer',
    foundBy: ['Progress', 'ProducerOrder'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/replication/producerEntry.ts',
        find: 'lastTimestampMs, batches };',
        replace: 'lastTimestampMs, batches: batches.slice(-1) };',
      },
    ],
  },
  {
    name: 'SegmentNotFolded',
    focus: 'lostSnapshots',
    rule: 'idempotence',
    what: 'a new leader rebuilds the producer state without the segments that have no producer snapshot',
    // A producer whose last sequences are forgotten is refused for ever.
    foundBy: ['ProducerKnown', 'ProducerOrder', 'Progress'],
    seeds: 60,
    knownSeed: 2,
    changes: [
      {
        file: 'node/segments/lead/producerLoader.ts',
        find: 'for (const previous of unfolded.reverse()) await this.#fold(previous, states);',
        replace: '',
      },
    ],
  },
  {
    name: 'ReplayPointIsTheEnd',
    focus: 'powerFailureAtAcknowledgement',
    rule: 'idempotence',
    what: 'a new leader takes the state of a replay point, without the batches after it',
    foundBy: ['ProducerKnown', 'ProducerOrder', 'Progress'],
    seeds: 250,
    knownSeed: 125,
    changes: [
      {
        file: 'node/replication/producerFolds.ts',
        find: 'let at = point?.offset ?? replica.baseOffset;',
        replace: 'let at = point ? getEnd() : replica.baseOffset;',
      },
    ],
  },
  {
    name: 'RetryUnderNewId',
    rule: 'client',
    what: 'the client library retries under a new producer id',
    foundBy: ['ProducerOrder', 'OffsetNeverReused'],
    seeds: 60,
    knownSeed: 8,
    changes: [
      {
        file: 'protocol/producerPipeline.ts',
        find: 'if (this.#mustRenew) this.#renew();',
        replace: "if (this.#mustRenew || this.#state === 'Settling') this.#renew();",
      },
      {
        file: 'protocol/producerPipeline.ts',
        find: 'if (entry.isInDoubt) this.#settle(entry, this.#givenUp(entry), null);',
        replace: '',
      },
    ],
  },
  {
    name: 'ForgottenTakenForLost',
    rule: 'client',
    what: 'the client library sends a batch under a new id because the log has forgotten it',
    focus: 'lateProposals',
    foundBy: ['OffsetNeverReused', 'ProducerOrder'],
    seeds: 40,
    knownSeed: 1,
    changes: [
      {
        file: 'protocol/producerPipeline.ts',
        find: 'entry.isMisplaced = true;',
        replace:
          'if (this.#mayBeForgotten(entry)) [entry.isInDoubt, this.#mustRenew] = [false, true];',
      },
      { file: 'protocol/producerPipeline.ts', find: 'this.#settleProven();', replace: '' },
    ],
  },
  {
    name: 'ProofTooFar',
    rule: 'client',
    what: 'an acknowledged batch also counts as the proof of later ones',
    focus: 'lateProposals',
    foundBy: ['OffsetNeverReused', 'AcknowledgedNotLost'],
    seeds: 30,
    knownSeed: 3,
    changes: [
      {
        file: 'protocol/producerPipeline.ts',
        find: 'this.#queue.slice(0, Math.max(0, last))',
        replace: 'last < 0 ? [] : [...this.#queue]',
      },
    ],
  },
];
