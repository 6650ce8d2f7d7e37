/** Proposals that wait for another node's response. A dead leader never sends one. */
import { WalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { ServerId } from '../raft/types.ts';

/** How long a leader that has been replaced may still respond, as it does after a handover. */
const REPLACED_LEADER_GRACE_MS = 1000;

interface Forwarded {
  readonly leaderId: ServerId | null;
  readonly reject: (error: WalrusError) => void;
}

export class ForwardedProposals {
  readonly #clock: Clock;
  readonly #pending = new Set<Forwarded>();
  #leaderId: ServerId | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Settles as `response` does, or with TIMED_OUT soon after another leader is known. */
  watch<Response>(leaderId: ServerId | null, response: Promise<Response>): Promise<Response> {
    return new Promise((resolve, reject) => {
      const forwarded = { leaderId, reject };
      this.#pending.add(forwarded);
      void response.then(resolve, reject).then(() => this.#pending.delete(forwarded));
    });
  }

  noteLeader(leaderId: ServerId | null): void {
    if (leaderId === null || leaderId === this.#leaderId) return;
    this.#leaderId = leaderId;
    const stale = [...this.#pending].filter((forwarded) => forwarded.leaderId !== leaderId);
    if (stale.length === 0) return;
    this.#clock.setTimer(REPLACED_LEADER_GRACE_MS, () => {
      const message = 'The outcome of a metadata change is unknown: its leader was replaced';
      const error = new WalrusError('TIMED_OUT', message);
      for (const { reject } of stale) reject(error);
    });
  }
}
