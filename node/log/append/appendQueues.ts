/** The one path by which batches of all protocols get into the log (docs/adr/0190). */
import type { Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import { innerMap } from '../../../base/innerMap.ts';
import { REPORT_PROTOCOLS } from '../../../protocol/peer/forwarding.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { topicNotFound } from '../router.ts';
import type { PartitionName, Router } from '../router.ts';
import type { HeldBatches } from './heldBatches.ts';
import { IncomingRuns } from './incomingRuns.ts';
import { Inspection } from './inspection.ts';
import { PartitionQueue } from './partitionQueue.ts';
import type { QueueServices } from './partitionQueue.ts';
import { QueuedBatch } from './queuedBatch.ts';
import type { Append } from './queuedBatch.ts';
import { Recompression } from './recompression.ts';

type Context = ServerContext<
  | 'background'
  | 'health'
  | 'identity'
  | 'markers'
  | 'metadata'
  | 'rpc'
  | 'segments'
  | 'session'
  | 'starvation'
  | 'storage'
>;

/** How often busy queues check their timeouts, and retry a segment that has cut batches off. */
const TICK_MS = 50;
/** More queues take turns. Otherwise their retries could keep the node from renewing its lease. */
const TICKED_COUNT_MAX = 256;
/** The pause between two protocol reports. Without writes, there are none. */
const REPORT_INTERVAL_MS = 2000;

export class AppendQueues {
  /** The stages that clients' batches pass before `append`, in this order. */
  readonly inspection: Inspection;
  readonly recompression: Recompression;
  /** When Kafka's clients were last sent away (U4). What they had sent by then is rejected. */
  releasedMs = -Infinity;
  readonly #stages: readonly HeldBatches[];
  readonly #services: QueueServices;
  /** By topic and partition, until the topic is deleted. */
  readonly #topics = new Map<string, Map<number, PartitionQueue>>();
  /** Includes all queues that are not idle. */
  readonly #busy = new Set<PartitionQueue>();
  #timer: Timer | null = null;
  #reportTimer: Timer | null = null;
  #runCount = 0;
  #isStopped = false;

  constructor(context: Context, router: Router) {
    this.inspection = new Inspection(context);
    this.recompression = new Recompression(context);
    this.#stages = [this.inspection.held, this.recompression.held];
    const nextRun = (): number => (this.#runCount += 1);
    this.#services = { context, router, nextRun };
    new IncomingRuns(context);
    context.segments.onLeading(({ segment }) => this.#advance(segment));
    context.metadata.onApplied((change) => this.#onApplied(change));
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isIdle(): boolean {
    return [...this.#stages, ...this.#busy].every(({ isIdle }) => isIdle);
  }

  /** Appends a batch behind all that this node has received for the partition. */
  append(name: PartitionName, append: Append): void {
    const { router, context } = this.#services;
    const topic = router.knownTopic(name.topic);
    if (topic?.partitions[name.partition] === undefined) {
      append.done(topicNotFound(name.topic), null);
      return;
    }
    const queues = innerMap(this.#topics, name.topic);
    let queue = queues.get(name.partition);
    if (queue === undefined) {
      queue = new PartitionQueue(this.#services, name, topic.topicId);
      queues.set(name.partition, queue);
    }
    const { clock, limits, traffic, buffers: pool } = context;
    const keepsLeader = append.isKafka === true && limits.alwaysRotateLeaders !== true;
    const onStored = traffic.countWrite(name, append.batch, keepsLeader);
    this.#reportTimer ??= clock.setTimer(REPORT_INTERVAL_MS, () => this.#reportProtocols());
    this.#busy.add(queue);
    this.#tickSoon();
    queue.add(new QueuedBatch(append, { pool, nowMs: clock.monotonicMs(), onStored }));
  }

  /** Fails the batches of Kafka clients that no leader has yet. */
  release(): void {
    this.releasedMs = this.#services.context.clock.monotonicMs();
    for (const stage of this.#stages) stage.release();
    for (const queue of [...this.#busy]) queue.release(this.releasedMs);
  }

  /** Fails all batches. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#reportTimer?.cancel();
    const error = new WalrusError('SHUTTING_DOWN', 'This node is stopping');
    for (const stage of this.#stages) stage.stop(error);
    for (const queue of this.#busy) queue.stop(error);
  }

  /** Tells the metadata leader through which protocols this node's clients write. */
  #reportProtocols(): void {
    const { metadata, rpc, traffic } = this.#services.context;
    const report = traffic.takeProtocolReport();
    this.#reportTimer = null;
    const address = metadata.leaderAddress;
    if (address === null) return;
    rpc.call(address, REPORT_PROTOCOLS, report, REPORT_INTERVAL_MS).catch((error: unknown) => {
      if (!isWalrusError(error)) throw error; // only a hint, and further writes bring the next
    });
  }

  #tickSoon(): void {
    const { clock } = this.#services.context;
    this.#timer ??= clock.setTimer(TICK_MS, () => {
      this.#timer = null;
      const nowMs = clock.monotonicMs();
      let count = 0;
      for (const queue of [...this.#busy]) {
        if (!queue.isFlowing(nowMs)) queue.tick(nowMs);
        this.#busy.delete(queue);
        if (queue.isIdle) continue;
        this.#busy.add(queue);
        if ((count += 1) === TICKED_COUNT_MAX) break;
      }
      if (this.#busy.size > 0) this.#tickSoon();
    });
  }

  #onApplied({ isRestored, topics, segments, transactions }: MetadataChange): void {
    const { router } = this.#services;
    for (const name of isRestored ? [...this.#topics.keys()] : topics) this.#dropIfDeleted(name);
    if (isRestored || transactions.size > 0) for (const queue of [...this.#busy]) queue.advance();
    for (const id of segments) {
      const segment = router.metadata.segments.get(id);
      if (segment?.state === 'OPEN') this.#advance(segment);
    }
  }

  #advance({ topic, partition }: PartitionName): void {
    this.#topics.get(topic)?.get(partition)?.advance();
  }

  #dropIfDeleted(topic: string): void {
    const queues = this.#topics.get(topic);
    if (queues === undefined) return;
    const [first] = queues.values();
    const topicId = this.#services.router.knownTopic(topic)?.topicId;
    if (first === undefined || first.topicId === topicId) return;
    this.#topics.delete(topic);
    for (const queue of queues.values()) queue.stop(topicNotFound(topic));
  }
}
