/**
 * The latest run of each other node, for each partition that this process has led.
 * A run is kept until its topic is deleted, so a late duplicate is recognised without any timeout.
 */
import { BatchingClock } from '../../../base/scheduling/batchingClock.ts';
import { WalrusError } from '../../../base/errors.ts';
import { innerMap } from '../../../base/innerMap.ts';
import type { SegmentId } from '../../../base/units.ts';
import { ORDERED_APPEND } from '../../../protocol/peer/forwarding.ts';
import type { OrderedAppend, BatchVerdict } from '../../../protocol/peer/forwarding.ts';
import { batchError, validateBatch } from '../../../protocol/recordBatch.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { RunReceiver, obsolete } from './runReceiver.ts';
import type { OnVerdict } from './leaderAppend.ts';

type Context = ServerContext<
  'background' | 'identity' | 'markers' | 'metadata' | 'rpc' | 'segments' | 'session'
>;

const REPLACED = new WalrusError('NOT_LEADER', 'A later run has replaced this one');

/** By the sender's disk id, then by partition. */
type TopicRuns = Map<string, Map<number, RunReceiver>>;

export class IncomingRuns {
  readonly #context: Context;
  /** By topic name: runs are numbered across topics, so a recreated topic needs no new entry. */
  readonly #topics = new Map<string, TopicRuns>();
  /** Runs that wait for their segment to open, or for a transaction. */
  readonly #holding = new Map<SegmentId, Set<RunReceiver>>();

  constructor(context: Context) {
    this.#context = { ...context, clock: new BatchingClock(context.clock) };
    const { rpc, metadata, segments } = context;
    rpc.handle(ORDERED_APPEND, (request) => this.#fromPeer(request));
    metadata.onApplied((change) => this.#onApplied(change));
    segments.onLeading(({ segment }) => this.#wake([segment.segmentId]));
  }

  #fromPeer(request: OrderedAppend): Promise<BatchVerdict> {
    const { leader, batch } = request;
    const { diskId, bootEpoch } = this.#context.identity;
    if (leader.diskId !== diskId || leader.bootEpoch !== bootEpoch) {
      throw new WalrusError('TIMED_OUT', 'The outcome is unknown: the leader has restarted');
    }
    // A batch that was corrupted in transit counts as lost, and is resent.
    const problem = batch.length === 0 ? null : validateBatch(batch, 0, batch.length);
    if (problem !== null) throw batchError(problem);
    return new Promise((resolve) => this.#receive(request, resolve));
  }

  /** Passes a request to its run. The batch is valid during the call only, and changed in place. */
  #receive(request: OrderedAppend, done: OnVerdict): void {
    const receiver = this.#receiverOf(request);
    if (receiver === null) {
      done(obsolete());
      return;
    }
    receiver.receive(request, done);
    if (!receiver.isHolding) return;
    const { segmentId } = request;
    this.#holding.set(segmentId, (this.#holding.get(segmentId) ?? new Set()).add(receiver));
  }

  /** @returns null if the sender has begun a later run. */
  #receiverOf(request: OrderedAppend): RunReceiver | null {
    const { topic, partition, sender, run } = request;
    const runs = innerMap(innerMap(this.#topics, topic), sender.diskId);
    const known = runs.get(partition);
    if (known !== undefined) {
      const boots = sender.bootEpoch - known.id.sender.bootEpoch;
      const order = boots === 0 ? run - known.id.run : boots;
      if (order <= 0) return order === 0 ? known : null;
      known.cutOff(REPLACED);
    }
    const receiver = new RunReceiver(this.#context, request);
    runs.set(partition, receiver);
    return receiver;
  }

  #wake(segmentIds: Iterable<SegmentId>): void {
    for (const id of segmentIds) {
      const receivers = this.#holding.get(id);
      for (const receiver of receivers ?? []) {
        receiver.appendReady();
        if (!receiver.isHolding) receivers?.delete(receiver);
      }
      if (this.#holding.get(id)?.size === 0) this.#holding.delete(id);
    }
  }

  #onApplied(change: MetadataChange): void {
    const concernsAll = change.isRestored || change.disks.size + change.transactions.size > 0;
    this.#wake(concernsAll ? this.#holding.keys() : change.segments);
    const { topics, nextSegmentId } = this.#context.metadata.state;
    for (const name of change.isRestored ? this.#topics.keys() : change.topics) {
      const senders = this.#topics.get(name);
      if (senders === undefined || topics.has(name)) continue;
      // A sender whose metadata is ahead may already write to a new topic of this name.
      const runs = [...senders.values()].flatMap((partitions) => [...partitions.values()]);
      if (runs.every(({ id }) => id.segmentId < nextSegmentId)) this.#topics.delete(name);
    }
  }
}
