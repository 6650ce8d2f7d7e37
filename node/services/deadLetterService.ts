/** Which of a queue's dead letters have been redriven or discarded. */
import { supports } from '../../base/cluster/features.ts';
import {
  NO_MARK,
  countUnhandled,
  redriveGroupOf,
  redrivenQueueOf,
} from '../../base/cluster/letterMarks.ts';
import { WalrusError } from '../../base/errors.ts';
import { orNull } from '../../base/orNull.ts';
import { within } from '../../base/scheduling/within.ts';
import type { LetterMarks, MarkLettersRequest } from '../../protocol/client/queues.ts';
import { groupConfigOf } from '../coordinators/groups/groupConfigs.ts';
import { onGroup, onTopic } from '../security/guard.ts';
import type { Principal } from '../security/principal.ts';
import { Service } from './service.ts';

const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name';
/** A queue's description must not wait for a dead-letter topic that is down. */
const COUNT_MS_MAX = 1000;

export class DeadLetterService extends Service {
  /**
   * Adds handled offsets, with the rights of a consumer in `QUEUE.redrive`. Without any, it only
   * describes that group.
   * @throws {WalrusError} FEATURE_UNAVAILABLE, or as a commit.
   */
  async mark(principal: Principal, request: MarkLettersRequest): Promise<LetterMarks> {
    const { topic, partitions } = request;
    const group = redriveGroupOf(request.group);
    const operation = partitions.length === 0 ? 'Describe' : 'Read';
    const needs = [onGroup(operation, group), onTopic(operation, topic)];
    this.guard.authorize(principal, 'MarkLetters', needs);
    const { router, context, describedMembers } = this.backend;
    if (partitions.length > 0) {
      await describedMembers.checkUnread(group, new Set([topic]));
      const command = { type: 'MarkLetters', group, topic, partitions } as const;
      const result = await context.metadata.propose(command);
      if (!result.ok) throw new WalrusError(result.code, result.message);
    }
    await router.barrier();
    const keepsGaps = supports(router.metadata, 'chosenJobs');
    return { keepsGaps, marks: this.#marksOf(request.group, topic) };
  }

  /** Rejects a principal that could not mark letters, before it acts on any. */
  checkMarker(principal: Principal, { queue, topic }: Record<'queue' | 'topic', string>): void {
    const needs = [onGroup('Read', redriveGroupOf(queue)), onTopic('Read', topic)];
    this.guard.authorize(principal, 'MarkLetters', needs);
  }

  #marksOf(queue: string, topic: string): LetterMarks['marks'] {
    const stored = this.backend.router.metadata.groups.get(redriveGroupOf(queue))?.get(topic);
    return [...(stored ?? [])].map(([partition, { offset = 0, text }]) => ({
      partition,
      offset,
      text,
    }));
  }

  /** As `deadLetters` of a queue's description. */
  async count(principal: Principal, queue: string): Promise<number | undefined> {
    this.guard.authorize(principal, 'DescribeQueue', [onGroup('Describe', queue)]);
    const { router, context, offsets } = this.backend;
    const topic = groupConfigOf(router.metadata, queue, DEAD_LETTER_TOPIC);
    const found = router.knownTopic(topic);
    if (found === undefined || !this.guard.permits(principal, onTopic('Describe', topic)))
      return undefined;
    const marks = new Map(this.#marksOf(queue, topic).map((each) => [each.partition, each]));
    const counting = orNull(
      Promise.all(
        found.partitions.map(async ({ logStartOffset: from }, partition) => {
          const { highWatermark: to } = await offsets.end({ topic, partition });
          return countUnhandled(marks.get(partition) ?? NO_MARK, { from, to });
        }),
      ),
    );
    const counts = (await within(context.clock, COUNT_MS_MAX, counting)) ? await counting : null;
    const count = counts?.reduce((sum, each) => sum + each, 0) ?? undefined;
    return count !== undefined && count > 0 ? Math.min(count, this.#boundOf(queue, topic)) : count;
  }

  /** In a topic that other queues write too, a queue has no more letters than failures. */
  #boundOf(queue: string, topic: string): number {
    const { metadata } = this.backend.router;
    const isShared = metadata.groupConfigs
      .keys()
      .some((each) => each !== queue && groupConfigOf(metadata, each, DEAD_LETTER_TOPIC) === topic);
    if (!isShared) return Infinity;
    return metadata.shares
      .ofGroup(queue)
      .reduce((sum, each) => sum + (each.failures?.count ?? 0), 0);
  }

  /** The queue whose letters a group tracks, if the principal may see that. */
  queueOf(principal: Principal, group: string): string | undefined {
    const queue = redrivenQueueOf(group);
    if (queue === null || !this.guard.permits(principal, onGroup('Describe', queue)))
      return undefined;
    const topic = groupConfigOf(this.backend.router.metadata, queue, DEAD_LETTER_TOPIC);
    return topic === '' ? undefined : queue;
  }
}
