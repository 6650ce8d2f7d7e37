/**
 * Tells a read of lost records from one that has to wait for a replica. The disks are asked in the
 * background, so that other partitions are not held up: the reader's retry gets the verdict.
 */
import { flagWith, walrusCommand } from '../../../base/text/printedCommand.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import { rangeText } from '../../../protocol/admin/replication.ts';
import { longestOf, remainsOf } from '../../controller/recovery/remains.ts';
import { BackupTails } from '../../repair/backupTails.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { hasLostMember, isUnrecoverable } from '../../state/loss.ts';
import { isMember, partitionRecord, segmentContaining, successorOf } from '../../state/queries.ts';
import { isUploaded } from '../../state/tiering/remoteLog.ts';
import type { PartitionRecord, SegmentRecord } from '../../state/types.ts';
import type { PartitionName } from '../router.ts';

type Context = ServerContext<'metadata' | 'remote' | 'rpc'>;

/** How often the disks are asked about a segment that is being read. */
const CHECK_INTERVAL_MS = 5000;
/** How many segments are examined for the marker of a transaction. */
const FOLLOWED_COUNT_MAX = 64;

interface Verdict {
  readonly segmentId: SegmentId;
  readonly checkedAtMs: number;
  /** null while it is unknown, or nothing is lost. Only members serve readers. */
  loss: { readonly unreadableFrom: Offset; readonly error: WalrusError } | null;
}

export class LostReads {
  readonly #context: Context;
  /**
   * A change of a sealed segment replaces its record, and so drops the verdict. An unsealed one
   * changes with each attempt to recover it, so its partition keeps the verdict.
   */
  readonly #verdicts = new WeakMap<SegmentRecord | PartitionRecord, Verdict>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Returns the error for a read from an offset; null unless records are known to be lost. */
  errorAt(segment: SegmentRecord, from: number): WalrusError | null {
    if (!this.#isAtRisk(segment)) return null;
    const nowMs = this.#context.clock.monotonicMs();
    const { segmentId } = segment;
    const key = this.#keyOf(segment);
    const last = this.#verdicts.get(key);
    const { checkedAtMs = -Infinity, loss = null } = last?.segmentId === segmentId ? last : {};
    if (nowMs - checkedAtMs >= CHECK_INTERVAL_MS) {
      const verdict = { segmentId, checkedAtMs: nowMs, loss };
      this.#verdicts.set(key, verdict);
      void this.#check(segment, verdict);
    }
    return loss !== null && from >= loss.unreadableFrom ? loss.error : null;
  }

  /** The same for a committed read that cannot find the marker of a finished transaction. */
  errorAfter(name: PartitionName, from: Offset): WalrusError | null {
    const metadata = this.#context.metadata.state;
    let segment = segmentContaining(metadata, name, from);
    for (let count = 0; segment !== undefined && count < FOLLOWED_COUNT_MAX; count += 1) {
      const error = this.errorAt(segment, Infinity);
      if (error !== null) return error;
      segment = successorOf(metadata, segment);
    }
    return null;
  }

  #keyOf(segment: SegmentRecord): SegmentRecord | PartitionRecord {
    if (segment.state === 'SEALED') return segment;
    const metadata = this.#context.metadata.state;
    return partitionRecord(metadata, segment.topic, segment.partition) ?? segment;
  }

  #isAtRisk(segment: SegmentRecord): boolean {
    const metadata = this.#context.metadata.state;
    if (metadata.awaitedNodes.size > 0) return false;
    if (segment.state !== 'SEALED') return isUnrecoverable(metadata, segment);
    const record = partitionRecord(metadata, segment.topic, segment.partition);
    return hasLostMember(metadata, segment) && !isUploaded(record, segment);
  }

  async #check(segment: SegmentRecord, verdict: Verdict): Promise<void> {
    const { metadata, remote, logger } = this.#context;
    const { topic, partition, endOffset: to } = segment;
    try {
      await metadata.barrier(); // the record may be outdated
      const remains = await remainsOf(this.#context, segment);
      const onDisks = longestOf(segment, remains).tail;
      if (to !== null && onDisks >= to) return;
      const tails = new BackupTails(remote.stores, metadata.state);
      const from = Math.max(onDisks, await tails.endOf(segment));
      if (to !== null && from >= to) return;
      const range = rangeText({ topic, partition, from, to });
      const error = new WalrusError(
        'REPLICA_UNKNOWN',
        `Records were lost with their disks: ${range}; to let consumers continue, see \`${walrusCommand('cluster accept-loss', [], flagWith('--topic', topic))}\``,
        { details: { topic, partition, lostFrom: from, ...(to === null ? {} : { lostTo: to }) } },
      );
      // Kafka's Fetch has no field for the message.
      if (verdict.loss === null) logger.log('error', 'a consumer needs lost records', { range });
      // No leader tells the members of an unsealed segment how much of it they may serve.
      const served = remains.filter(({ place }) => to !== null && isMember(segment, place.diskId));
      verdict.loss = { unreadableFrom: longestOf(segment, served).tail, error };
    } catch (error) {
      if (!isWalrusError(error)) throw error; // what cannot be checked does not count as lost
    }
  }
}
