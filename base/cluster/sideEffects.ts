/** What a destructive action does to running applications, for the CLI and the console. */
import { counted } from '../text/counted.ts';
import { quoted } from '../text/quoting.ts';

const SHOWN_COUNT_MAX = 10;

/** A group or a queue in one topic. null is unknown. */
interface TopicReader {
  readonly name: string;
  readonly type: 'group' | 'queue';
  readonly memberCount: number | null;
  readonly lag: number | null;
  readonly isAbandoned: boolean;
}

type QueuePartition = Readonly<Record<'locked' | 'redrivable' | 'waiting', number>>;

/** Names the groups and queues that still need a topic, or may need it. */
export function topicReaderEffects(readers: readonly TopicReader[]): string[] {
  return readers
    .filter(({ isAbandoned }) => !isAbandoned)
    .flatMap(({ type, name, memberCount, lag }) => {
      const facts: string[] = [];
      if (memberCount !== null && memberCount > 0) facts.push(counted(memberCount, 'member'));
      if (lag !== null && lag > 0) facts.push(counted(lag, 'unread record'));
      const who = `${type} ${quoted(name)}`;
      if (facts.length > 0) return `${who} has ${facts.join(' and ')} in this topic`;
      return memberCount === null || lag === null ? `${who} may still be reading this topic` : [];
    });
}

/** Says what a queue loses with its progress in these partitions. */
export function queueProgressEffects(partitions: readonly QueuePartition[]): string[] {
  const locked = partitions.reduce((sum, each) => sum + each.locked, 0);
  const failed = partitions.reduce((sum, each) => sum + each.redrivable, 0);
  const waiting = partitions.reduce((sum, each) => sum + each.waiting, 0);
  const effects: string[] = [];
  if (locked > 0)
    effects.push(
      `workers are processing ${counted(locked, 'record')}, and may repeat or skip jobs`,
    );
  if (failed > 0) effects.push(`${counted(failed, 'failed record')} can no longer be redriven`);
  if (waiting > 0)
    effects.push(`it has ${counted(waiting, 'job')} scheduled, or waiting behind an earlier one`);
  return effects;
}

/** Says what deleting the group `QUEUE.redrive` does. */
export function redriveGroupEffect(queue: string): string {
  return `it records which dead letters of queue ${quoted(queue)} are handled, so the next redrive would run finished jobs again`;
}

/** Says that removing deny ACLs grants access rather than revoking it. */
export function aclRemovalEffects(acls: readonly { readonly effect: string }[]): string[] {
  const { length } = acls.filter(({ effect }) => effect === 'deny');
  return length === 0 ? [] : [`removing ${counted(length, 'deny ACL')} can widen access`];
}

/** Cuts a list to what somebody reads before confirming. */
export function firstEffects(effects: readonly string[]): readonly string[] {
  const moreCount = effects.length - SHOWN_COUNT_MAX;
  return moreCount > 0 ? [...effects.slice(0, SHOWN_COUNT_MAX), `and ${moreCount} more`] : effects;
}
