/**
 * Sends the outcomes of jobs. A partition has one request at a time, and what waits shares the
 * next.
 */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import { APIS } from '../../protocol/client/apis.ts';
import {
  type AcknowledgeResponse,
  REASON_LENGTH_MAX,
  type ShareAck,
} from '../../protocol/client/queues.ts';
import { type ClientWorld, backOffMs } from '../world.ts';
import type { Claim } from './job.ts';
import type { QueueLink } from './queueLink.ts';
import type { QueueOptions } from './queueOptions.ts';

/** With the longest reasons, this many fit into a request. */
const OUTCOME_COUNT_MAX = 500;
const RETRY_MS_MAX = 30_000;

interface Outcome extends Pick<ShareAck, 'outcome' | 'reason'> {
  readonly claim: Claim;
}

/** The acknowledgement of consecutive records. */
interface Run extends ShareAck {
  count: number;
  readonly claims: Claim[];
}

interface AcknowledgerOptions extends Pick<QueueOptions, 'group' | 'topic'> {
  readonly world: ClientWorld;
  readonly link: QueueLink;
  readonly onLost: (claim: Claim) => void;
  /** Outcomes were given up. */
  readonly onFailure: (error: unknown) => void;
}

export class Acknowledger {
  readonly #options: AcknowledgerOptions;
  readonly #lanes = new Map<
    number,
    { readonly waiting: Outcome[]; readonly done: Promise<void> }
  >();
  #isStopped = false;

  constructor(options: AcknowledgerOptions) {
    this.#options = options;
  }

  add(claim: Claim, outcome: Outcome['outcome'], reason = ''): void {
    const { partition } = claim.record;
    const each = {
      claim,
      outcome,
      reason: reason && reason.slice(0, REASON_LENGTH_MAX).toWellFormed(),
    };
    const lane = this.#lanes.get(partition);
    if (lane !== undefined) lane.waiting.push(each);
    else {
      const waiting = [each];
      this.#lanes.set(partition, { waiting, done: this.#drain(partition, waiting) });
    }
  }

  renew(claim: Claim): void {
    claim.renewedMs = this.#options.world.clock.monotonicMs();
    this.add(claim, 'renew');
  }

  /** Resolves once all outcomes so far are confirmed or given up. */
  async flush(): Promise<void> {
    await Promise.all([...this.#lanes.values()].map(({ done }) => done));
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #drain(partition: number, waiting: Outcome[]): Promise<void> {
    await new Promise<void>((resolve) => this.#options.world.clock.defer(resolve));
    try {
      while (waiting.length > 0)
        await this.#send(partition, runsOf(waiting.splice(0, OUTCOME_COUNT_MAX)));
    } catch (error) {
      this.#options.onFailure(error);
    }
    this.#lanes.delete(partition);
  }

  async #send(partition: number, acks: readonly Run[]): Promise<void> {
    const { world, link, group, topic } = this.#options;
    const deadlineMs = world.clock.monotonicMs() + RETRY_MS_MAX;
    const mayLinger = acks.every(({ outcome }) => outcome === 'accept');
    const request = { group, topic, partition, acks, mayLinger };
    for (let failures = 1; !this.#isStopped; failures += 1) {
      const sentMs = world.clock.monotonicMs();
      const response = await link.send(APIS.Acknowledge, request);
      if (!(response instanceof WalrusError)) {
        this.#confirm(acks, response, sentMs);
        return;
      }
      if (!response.retriable || world.clock.monotonicMs() >= deadlineMs) throw response;
      await sleep(world.clock, backOffMs(world, failures));
    }
  }

  #confirm(
    acks: readonly Run[],
    { lost, lockDurationMs }: AcknowledgeResponse,
    sentMs: number,
  ): void {
    for (const [at, { outcome, claims }] of acks.entries()) {
      if (lost.includes(at)) claims.forEach(this.#options.onLost);
      else if (outcome === 'renew') {
        for (const claim of claims) {
          claim.lockedMs = sentMs;
          claim.lockDurationMs = lockDurationMs;
        }
      }
    }
  }
}

function runsOf(outcomes: Outcome[]): Run[] {
  const runs: Run[] = [];
  // The sort is stable, so a record's renewal stays before its outcome.
  for (const { claim, outcome, reason } of outcomes.sort(
    (a, b) => a.claim.record.offset - b.claim.record.offset,
  )) {
    const last = runs.at(-1);
    const from = claim.record.offset;
    const delayMs = outcome === 'postpone' ? (claim.retryAfterMs ?? 0) : undefined;
    // A response tells only which runs are lost, and a worker must know which jobs to abort.
    const isAlike =
      outcome !== 'renew' &&
      last?.lockId === claim.lockId &&
      last.outcome === outcome &&
      last.reason === reason &&
      last.delayMs === delayMs;
    if (isAlike && last.from + last.count === from) last.count = last.claims.push(claim);
    else
      runs.push({
        lockId: claim.lockId,
        from,
        count: 1,
        outcome,
        reason,
        delayMs,
        claims: [claim],
      });
  }
  return runs;
}
