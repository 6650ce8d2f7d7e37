/** Queues that cannot continue although the cluster works. */
import { walrusCommand } from '../../base/text/printedCommand.ts';
import { JOB_OVERDUE_MS, JOB_STUCK_MS } from '../../base/cluster/jobStalls.ts';
import { ageText } from '../../base/text/ageText.ts';
import { counted } from '../../base/text/counted.ts';
import { quoted, shellWord } from '../../base/text/quoting.ts';
import type { Facts, QueueFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

const CAUSES = {
  FailureLimit: {
    severity: 'warning',
    what: 'delivers no new jobs of',
    why: 'It can keep no more failed records, and forgets none: fix what makes jobs fail and run `walrus queue redrive`, or give them up with `walrus queue discard`',
  },
  DeadLetters: {
    severity: 'warning',
    what: 'cannot write the dead letters of',
    why: 'Its dead-letter topic is deleted, compacted, at its storage quota or consumed by the queue, so failed records stay unfinished: create the topic, free space, or set another one',
  },
  // A busy queue may be there all the time.
  Locks: {
    severity: 'notice',
    what: 'is at its limit of locked records in',
    why: 'It delivers no more there until jobs finish: check whether its workers are stuck, or raise share.partition.max.record.locks',
  },
  Retention: {
    severity: 'notice',
    what: 'keeps records beyond their retention in',
    why: 'Retention deletes nothing from its oldest unfinished job on: run its workers, delete it if it is unused, or give jobs that wait for long their own topic',
  },
  Unprotected: {
    severity: 'warning',
    what: 'is not protected by its topic in',
    why: 'More partitions would move its keys, and retention can delete its unfinished jobs: the owner of the topic can prevent that with the config queue.holds=partitions for an ordered queue, or queue.holds=all for a scheduled one',
  },
  Failures: {
    severity: 'notice',
    what: 'keeps failed records of',
    why: 'They run again only after `walrus queue redrive`; `walrus queue discard` gives them up',
  },
} as const;

/** Names each of them. A later release may know further causes. */
export function queuesBlocked({ blockedQueues = [] }: Pick<Facts, 'blockedQueues'>): Finding[] {
  return blockedQueues
    .filter(({ cause }) => cause in CAUSES)
    .map(({ group, topic, partition, cause }) => ({
      ...CAUSES[cause],
      what: `Queue ${quoted(group)} ${CAUSES[cause].what} ${topic}/${partition}`,
      command: commandFor('describe', group),
    }));
}

/** Names the queues whose jobs are stuck, or wait for workers. */
export function queuesSlow({ queues }: Pick<Facts, 'queues'>): Finding[] {
  return (queues ?? []).flatMap((queue) =>
    [findWait(queue), findStuckJob(queue), findBlockedKeys(queue), findLetters(queue)].flatMap(
      (finding) =>
        finding ? { ...finding, what: `Queue ${quoted(queue.group)} ${finding.what}` } : [],
    ),
  );
}

function findWait({ group, isPaused, overdueMs }: QueueFacts): Finding | null {
  const isOverdue = overdueMs > JOB_OVERDUE_MS;
  const backlog = `has a job that has been due for ${ageText(overdueMs)}`;
  if (isPaused) {
    return {
      severity: isOverdue ? 'warning' : 'notice',
      what: isOverdue ? `is paused, and ${backlog}` : 'is paused',
      why: 'Its workers get no jobs until it is resumed',
      command: commandFor('resume', group),
    };
  }
  if (!isOverdue) return null;
  const why = 'Its workers are not running, or are too slow: start them, or add more';
  return { severity: 'warning', what: backlog, why, command: commandFor('describe', group) };
}

function findStuckJob({ group, runningMs }: QueueFacts): Finding | null {
  if (runningMs <= JOB_STUCK_MS) return null;
  return {
    severity: 'warning',
    what: `has a job that has been running for ${ageText(runningMs)}`,
    why: 'Its worker still renews the lock. If the handler hangs, end the job with `walrus queue fail`, and give the workers a `jobTimeoutMs`',
    command: commandFor('jobs', group),
  };
}

function findBlockedKeys({ group, blockedKeys }: QueueFacts): Finding | null {
  if (blockedKeys === 0) return null;
  return {
    severity: 'warning',
    what: `holds up ${counted(blockedKeys, 'key')} behind a failed job`,
    why: 'Their later jobs run only after `walrus queue redrive` or `walrus queue discard`',
    command: commandFor('failed', group),
  };
}

function findLetters({ group, deadLetters = 0 }: QueueFacts): Finding | null {
  if (deadLetters === 0) return null;
  return {
    severity: 'notice',
    what: `has up to ${counted(deadLetters, 'dead letter')}`,
    why: 'Their jobs run again only after `walrus queue redrive`; `walrus queue discard --dead-letters` gives them up',
    command: commandFor('letters', group),
  };
}

function commandFor(verb: string, group: string): string {
  return shellWord(group) === null ? 'walrus queue list' : walrusCommand(`queue ${verb}`, [group]);
}
