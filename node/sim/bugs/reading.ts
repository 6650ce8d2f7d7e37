/** Planted bugs of reading: what readers get, and where they continue (P3, S1). */
import { HOST, LOSS, RECOVERY } from './barriers.ts';
import type { PlantedBug } from './types.ts';

const CURSORS = 'node/coordinators/cursors/sharedCursors.ts';

export const READING_BUGS: readonly PlantedBug[] = [
  {
    name: 'ReadsPastCommitted',
    focus: 'powerFailureAtAcknowledgement',
    rule: 'W5',
    what: 'a member serves uncommitted records',
    foundBy: ['OffsetNeverReused', 'CommittedReadsOnly'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: HOST,
        find: 'const bound = segment.endOffset ?? hosted.highWatermark;',
        replace: 'const bound = segment.endOffset ?? hosted.replica.tail;',
      },
    ],
  },
  {
    name: 'ReadsPastTheEnd',
    focus: 'lagAndLose',
    rule: 'S1',
    what: 'a member serves records beyond the end of a sealed segment',
    foundBy: ['OffsetNeverReused', 'CommittedReadsOnly'],
    seeds: 60,
    knownSeed: 7,
    changes: [
      {
        file: HOST,
        find: 'const bound = segment.endOffset ?? hosted.highWatermark;',
        replace:
          'const bound = segment.endOffset === null ? hosted.highWatermark : hosted.replica.tail;',
      },
    ],
  },
  {
    name: 'LowWatermark',
    rule: 'end',
    what: 'a node reports the high watermark that it knows, without confirming it with the leader',
    foundBy: ['HighWatermark'],
    seeds: 30,
    knownSeed: 2,
    changes: [
      {
        file: 'node/log/read/highWatermarks.ts',
        find: 'end: this.#confirmHere(name, sinceMs) }',
        replace: 'end: { highWatermark: this.known(name), logEndOffset: null } }',
      },
    ],
  },
  {
    name: 'JoinsConfirmationInFlight',
    focus: 'lateConfirmations',
    rule: 'end',
    what: 'a fetch shares a request for the high watermark that was sent before it arrived',
    foundBy: ['HighWatermark'],
    seeds: 60,
    changes: [
      {
        file: 'node/log/read/sharedConfirmations.ts',
        find: 'return this.#joinNext(address, segments, timeoutMs);',
        replace: 'return timeoutMs > 0 ? inFlight : this.#joinNext(address, segments, timeoutMs);',
      },
    ],
  },
  {
    name: 'OldNoticeConfirms',
    focus: 'lateConfirmations',
    rule: 'end',
    what: "a follower takes its leader's notice from before a fetch for a confirmation",
    foundBy: ['HighWatermark'],
    seeds: 30,
    changes: [
      { file: HOST, find: 'hosted.noticed.afterMs <= sinceMs', replace: 'sinceMs === Infinity' },
    ],
  },
  {
    name: 'FollowerSaysOutOfRange',
    rule: 'end',
    what: 'a lagging member rejects an offset beyond its own high watermark',
    foundBy: ['HighWatermark'],
    seeds: 30,
    knownSeed: 6,
    changes: [
      {
        file: 'node/log/read/localFetcher.ts',
        find: '// A lagging replica must not hold its readers back.',
        replace: 'if (at > found.highWatermark) return this.#outOfRange(wanted);',
      },
    ],
  },
  {
    name: 'SeekOutlivesReplica',
    focus: 'vanishingReplicas',
    rule: 'S3',
    what: 'a seek continues after a thread although its replica has lost its blocks',
    foundBy: ['Assertion'],
    seeds: 10,
    changes: [
      { file: 'node/storage/read/pageLoader.ts', find: ' || log.isDiscarded', replace: '' },
    ],
  },
  {
    name: 'SealedEndTakenForLast',
    rule: 'end',
    what: 'a node with stale metadata takes the end of a closed segment for the end of the partition',
    foundBy: ['HighWatermark'],
    seeds: 30,
    knownSeed: 4,
    changes: [
      {
        file: 'node/log/read/highWatermarks.ts',
        find: '!(end.isLast || isAfterBarrier)',
        replace: '(isAfterBarrier && timeoutMs < 0)',
      },
    ],
  },
  {
    name: 'StaleLease',
    rule: 'GET',
    what: 'a leader that was replaced while cut off, and does not know it yet, reports that there are no more records',
    focus: 'staleLeader',
    foundBy: ['SharedCursor'],
    seeds: 20,
    changes: [
      {
        file: 'node/segments/heartbeat.ts',
        find: 'if (this.isFresh) this.#renew(untilMs);',
        replace: 'if (!this.#isStopped) this.#renew(untilMs);',
      },
    ],
  },
  {
    name: 'LeaseWithoutQuorum',
    rule: 'GET',
    what: 'a metadata leader that is cut off still grants leases, while a new one declares their nodes dead',
    focus: 'staleLeader',
    foundBy: ['SharedCursor'],
    seeds: 60,
    knownSeed: 5,
    changes: [
      {
        file: 'node/controller/liveness/leases.ts',
        find: 'await (sharesHeartbeat ? metadata.barrier(HEARTBEAT_ROUND_MS) : this.#barrier.wait());',
        replace: 'await Promise.resolve();',
      },
    ],
  },
  {
    name: 'ExtensionNotInherited',
    rule: 'GET',
    what: "a new metadata leader does not wait for the former one's extended leases",
    focus: 'starvedCluster',
    foundBy: ['SharedCursor'],
    seeds: 60,
    knownSeed: 4,
    changes: [
      {
        file: 'node/controller/liveness/sessions.ts',
        find: 'const extendedMs = atMs + metadata.leaseExtensionMs;',
        replace: 'const extendedMs = atMs;',
      },
      {
        file: 'node/controller/liveness/sessions.ts',
        find: 'this.#begunMs + metadata.leaseExtensionMs;',
        replace: 'this.#begunMs;',
      },
    ],
  },
  {
    name: 'ReplacedUnaware',
    rule: 'GET',
    what: 'a live leader with a valid lease is replaced before it knows',
    focus: 'unfitLeader',
    foundBy: ['SharedCursor'],
    seeds: 20,
    changes: [
      {
        file: RECOVERY,
        find: 'while (this.#options.mayStillLead(segment, decidedIndex)) {',
        replace: 'while (this.#options.mayStillLead(segment, decidedIndex) && segment.epoch < 0) {',
      },
    ],
  },
  {
    name: 'EndNotLookedAt',
    rule: 'GET',
    what: 'a node reports that a topic has no more records without a look at one partition, whose new leader does not know its role yet',
    focus: 'lateSuccessor',
    foundBy: ['SharedCursor'],
    seeds: 90,
    knownSeed: 2,
    changes: [
      {
        file: CURSORS,
        find: 'if (handed.length > 0 || isEnd || failure !== null) return { handed, isEnd, failure };',
        replace:
          'if (failure === null) return { handed, isEnd: isEnd || handed.length === 0, failure };',
      },
    ],
  },
  {
    name: 'CursorNotDurable',
    rule: 'GET',
    what: "a new leader restarts the topic's shared cursor from 0",
    foundBy: ['SharedCursor'],
    seeds: 40,
    changes: [
      {
        file: 'node/coordinators/cursors/localCursors.ts',
        find: 'const startOffset = committedOffsetOf(router.metadata, SHARED_GROUP, name) ?? offset(0);',
        replace:
          'const startOffset = offset(committedOffsetOf(router.metadata, SHARED_GROUP, name) === -1 ? 1 : 0);',
      },
    ],
  },
  {
    name: 'CursorSkipsUnconfirmed',
    rule: 'GET',
    what: 'a shared cursor counts records as delivered once they are handed out',
    focus: 'lostDeliveries',
    foundBy: ['SharedCursor'],
    seeds: 40,
    changes: [
      {
        file: 'node/coordinators/cursors/partitionCursor.ts',
        find: 'const lowest = this.#inFlight.lowestBelow(this.#nextOffset);',
        replace:
          'const lowest = this.#inFlight.lowestBelow(this.#nextOffset);\n    if (lowest >= 0) return this.#nextOffset;',
      },
    ],
  },
  {
    name: 'CursorGoesAhead',
    rule: 'GET',
    what: 'a shared cursor hands out newer records while another node still has older ones in flight',
    focus: 'lostDeliveries',
    foundBy: ['SharedCursor'],
    seeds: 40,
    changes: [
      {
        file: 'node/coordinators/cursors/inFlight.ts',
        find: 'return this.#held.size === 0 || this.#taker === taker;',
        replace: 'return this.#held.size >= 0 || this.#taker === taker;',
      },
      {
        file: 'node/coordinators/cursors/inFlight.ts',
        find: 'return this.#taker === taker && this.#held.delete(at);',
        replace: 'return this.#held.delete(at);',
      },
    ],
  },
  {
    name: 'LostAnswerLeftOut',
    rule: 'GET',
    what: 'after a lost response, a node gets newer records instead of the lost ones',
    focus: 'lostDeliveries',
    foundBy: ['SharedCursor'],
    seeds: 40,
    knownSeed: 3,
    changes: [
      {
        file: 'node/coordinators/cursors/inFlight.ts',
        find: 'call.received === last.sequence',
        replace: 'call.received !== -1',
      },
    ],
  },
  {
    name: 'BrokenConnectionDelivers',
    rule: 'GET',
    what: 'a record counts as delivered when the connection breaks before the client is known to have it',
    focus: 'lostReplies',
    foundBy: ['SharedCursor'],
    seeds: 20,
    changes: [
      {
        file: 'node/coordinators/cursors/receipts.ts',
        find: 'settle(isClean && releasedAtMs !== null);',
        replace: 'settle(isClean || releasedAtMs !== undefined);',
      },
    ],
  },
  {
    name: 'WrittenIsDelivered',
    rule: 'GET',
    what: 'a record counts as delivered once its reply is written',
    focus: 'lostReplies',
    foundBy: ['SharedCursor'],
    seeds: 20,
    changes: [
      {
        file: 'node/coordinators/cursors/receipts.ts',
        find: 'this.#groups.push(group);',
        replace: 'this.#groups.push(group);\n    this.#settleFirst(-1);',
      },
    ],
  },
  {
    name: 'LookupWithoutBarrier',
    rule: 'linearizable',
    what: 'a node that does not know a topic says so without asking the metadata leader',
    foundBy: ['MetadataLinearizable'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/log/router.ts',
        find: '    await this.barrier();\n    const found',
        replace: '    const found',
      },
    ],
  },
  {
    name: 'LateCommitCounts',
    focus: 'duplicateProposals',
    rule: 'client',
    what: 'a late offset commit overwrites a newer one',
    foundBy: ['GroupPositions'],
    seeds: 60,
    knownSeed: 1,
    changes: [
      {
        file: 'client/consumer/groupOffsets.ts',
        find: 'unchangedSince: this.#knownAt,',
        replace: 'unchangedSince: this.#knownAt === -1 ? 0 : undefined,',
      },
    ],
  },
  {
    name: 'CommitsWhatIsFetched',
    rule: 'client',
    what: 'a consumer commits the offsets of fetched records, handed out or not',
    foundBy: ['ConsumerOrder', 'GroupPositions'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'client/consumer/consumer.ts',
        find: 'cursors.map(({ read: { partition }, position: offset',
        replace: 'cursors.map(({ read: { partition, fetchOffset: offset }',
      },
    ],
  },
  {
    name: 'ReplyBufferReused',
    rule: 'buffers',
    what: "the buffer with a reply's records is reused before they are sent",
    foundBy: ['Library', ...LOSS],
    seeds: 20,
    changes: [
      {
        file: 'node/frontends/binary/binarySession.ts',
        find: 'else this.#stream.write(part);',
        replace:
          'else this.#stream.write(part);\n' +
          '      if (index === last) reservation.buffers.release();',
      },
    ],
  },
];
