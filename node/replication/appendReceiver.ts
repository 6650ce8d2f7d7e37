/**
 * The follower's side of replication (I4, W2-W4): admits a leader's Open and Append messages,
 * stores their batches, and acknowledges them once they are durable.
 */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import type { Append, AppendStatus, CommitNotice, Open } from '../../protocol/peer/append.ts';
import { splitBatches } from '../../protocol/recordBatch.ts';
import type { Metadata } from '../state/types.ts';
import type { StorageEngine } from '../storage/types.ts';
import { answerOf, refusalOf } from './memberAnswers.ts';
import type { MemberAnswer } from './memberAnswers.ts';
import { appendStatusOf } from './replicaErrors.ts';
import { UNREAD_COMMITS, appendBatch } from './hostedReplicas.ts';
import type { Hosted, HostedReplicas } from './hostedReplicas.ts';

/** How often a restarted member asks its leaders what is committed, until they respond. */
const ANNOUNCE_INTERVAL_MS = 500;

export interface ReplicaHostOptions {
  readonly storage: StorageEngine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metadata: () => Metadata;
  /** Sends a response to a leader at its peer address. */
  sendAck(address: string, ack: MemberAnswer): void;
  /** A batch from a leader is durable. */
  onSynced?(receivedMs: number, nowMs: number): void;
}

type SetCommitted = (segmentId: SegmentId, highWatermark: Offset) => void;

export class AppendReceiver {
  readonly #options: ReplicaHostOptions;
  readonly #replicas: HostedReplicas;
  readonly #setCommitted: SetCommitted;
  readonly #onAppended: (segmentId: SegmentId) => void;
  #isStopped = false;

  constructor(
    options: ReplicaHostOptions,
    replicas: HostedReplicas,
    setCommitted: SetCommitted,
    onAppended: (segmentId: SegmentId) => void,
  ) {
    this.#options = options;
    this.#replicas = replicas;
    this.#setCommitted = setCommitted;
    this.#onAppended = onAppended;
  }

  get #diskId(): string {
    return this.#options.storage.identity.diskId;
  }

  stop(): void {
    this.#isStopped = true;
  }

  onDurable(hosted: Hosted): void {
    hosted.durableMs = this.#options.clock.monotonicMs();
    if (hosted.receivedMs !== null) this.#options.onSynced?.(hosted.receivedMs, hosted.durableMs);
    hosted.receivedMs = null;
    this.#acknowledge(hosted, 'OK');
  }

  /** The leader was told that batches and the high watermark can wait. Now they cannot. */
  noteReader(hosted: Hosted): void {
    const { unreadCommits, leaderAddress, replica } = hosted;
    hosted.unreadCommits = 0;
    if (unreadCommits < UNREAD_COMMITS || replica.damage) return;
    if (leaderAddress !== null) this.#respond(leaderAddress, hosted);
  }

  /**
   * After a start, asks the leaders of this disk's open segments what is committed, because that is
   * not stored. Repeats this until each has responded, so that an idle segment can be read here
   * too.
   */
  announce(): void {
    if (this.#isStopped) return;
    const { nodes, segments } = this.#options.metadata();
    let isAnyoneSilent = false;
    for (const { segmentId } of this.#options.storage.eachReplica()) {
      const segment = segments.get(segmentId);
      if (segment?.state !== 'OPEN' || segment.leader.diskId === this.#diskId) continue;
      const address = nodes.get(segment.leader.nodeId)?.peerAddress;
      const hosted = this.#replicas.find(segmentId);
      if (address === undefined || hosted?.leaderAddress !== null) continue;
      isAnyoneSilent = true;
      this.#options.sendAck(address, answerOf(this.#diskId, hosted, 'RESTARTED'));
    }
    if (isAnyoneSilent) this.#options.clock.setTimer(ANNOUNCE_INTERVAL_MS, () => this.announce());
  }

  /** Creates the replica that a leader at `address` opens, and responds once it is durable. */
  handleOpen(address: string, message: Open): void {
    const found = this.#admit(message);
    if (typeof found !== 'string') {
      this.#respond(address, found);
      return;
    }
    if (found !== 'NEED_OPEN') {
      this.#reject(address, message, found);
      return;
    }
    const segment = this.#options.metadata().segments.get(message.segmentId);
    assert(segment !== undefined, 'An admitted message is for a segment of the metadata');
    try {
      this.#respond(address, this.#replicas.create(segment, message.producerSnapshot, 0));
    } catch (error) {
      this.#reject(address, message, appendStatusOf(error));
    }
  }

  /**
   * Takes an Append from a leader at `address`, and responds at once or when its data is durable.
   */
  handleAppend(address: string, message: Append): void {
    const found = this.#admit(message);
    if (typeof found === 'string') {
      this.#reject(address, message, found);
      return;
    }
    const status = this.#store(found, message);
    // A damaged replica accepts nothing more, but may still serve what is intact and committed.
    const isKnown = status === 'OK' || found.replica.damage !== null;
    if (isKnown) this.#setCommitted(message.segmentId, message.highWatermark);
    if (status === 'OK') {
      this.#respond(address, found);
      if (message.batches.length > 0) this.#onAppended(message.segmentId);
    } else {
      found.leaderAddress = address;
      this.#acknowledge(found, status);
    }
  }

  /** A notice follows this member's acknowledgement, which dates it on the local clock. */
  handleNotice(notice: CommitNotice): void {
    const hosted = this.#admit(notice);
    if (typeof hosted === 'string') return;
    const { highWatermark, logEndOffset } = notice;
    if (highWatermark === hosted.replica.durableTail) {
      const afterMs = hosted.durableMs;
      hosted.noticed = { highWatermark, stableOffset: highWatermark, logEndOffset, afterMs };
    }
    this.#setCommitted(notice.segmentId, highWatermark);
  }

  /**
   * While data is being written, the callback of the group commit responds. Otherwise, one response
   * for everything is sent at the end of the turn.
   */
  #respond(address: string, hosted: Hosted): void {
    hosted.leaderAddress = address;
    if (hosted.replica.durableTail < hosted.replica.tail || hosted.isAckDue) return;
    hosted.isAckDue = true;
    this.#options.clock.defer(() => {
      hosted.isAckDue = false;
      this.#acknowledge(hosted, 'OK');
    });
  }

  /** The replica that a leader's message is for, or the reason why there is none. */
  #admit(message: Append | CommitNotice | Open): Hosted | AppendStatus {
    if (message.diskId !== this.#diskId) return 'REFUSED';
    const metadata = this.#options.metadata();
    const segment = metadata.segments.get(message.segmentId);
    if (segment === undefined) {
      return message.segmentId >= metadata.nextSegmentId ? 'NOT_READY' : 'FENCED';
    }
    if (segment.token !== message.token) return 'REFUSED';
    if (segment.state !== 'OPEN') return 'FENCED';
    if (!segment.ensemble.some((place) => place.diskId === this.#diskId)) return 'REFUSED';
    return this.#replicas.find(message.segmentId) ?? 'NEED_OPEN';
  }

  #store(hosted: Hosted, message: Append): AppendStatus {
    if (hosted.replica.damage !== null) return 'UNAVAILABLE';
    if (message.firstOffset > hosted.replica.tail) return 'GAP';
    try {
      const credentials = { token: message.token, epoch: 0 };
      for (const batch of splitBatches(message.batches)) appendBatch(hosted, batch, credentials);
      if (hosted.replica.tail > hosted.replica.durableTail)
        hosted.receivedMs ??= this.#options.clock.monotonicMs();
      return 'OK';
    } catch (error) {
      if (isWalrusError(error, 'CORRUPT_BATCH')) {
        this.#options.logger.log('warn', 'A batch arrived damaged; its leader will send it again', {
          segmentId: message.segmentId,
          reason: error.message,
        });
      }
      return appendStatusOf(error);
    }
  }

  #acknowledge(hosted: Hosted, status: AppendStatus): void {
    if (hosted.leaderAddress === null) return;
    const isUnread = status === 'OK' && hosted.unreadCommits >= UNREAD_COMMITS;
    this.#options.sendAck(
      hosted.leaderAddress,
      answerOf(this.#diskId, hosted, isUnread ? 'UNREAD' : status),
    );
  }

  #reject(address: string, message: Append | Open, status: AppendStatus): void {
    this.#options.sendAck(address, refusalOf(this.#diskId, message, status));
  }
}
