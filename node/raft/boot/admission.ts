/**
 * Decides when a process may make its first promise (ADR 0121). Pure: it collects answers, and
 * `decide` evaluates them.
 *
 * A process is admitted when a majority of the voters has confirmed its boot to this very process.
 * If it is a voter, it counts, too. It needs as many for any other decision anyway. The voters are
 * those of the newest configuration that it knows, from its own log or from an answer, because its
 * log may lack changes that the others made without it. It asks all members, and accepts a majority
 * only after it has waited for the others: each further answer may come from the member that knows
 * of a later boot.
 *
 * An answer counts as a whole or not at all. If a member stops answering, its confirmation is
 * forgotten together with its configuration, which may never be committed. This is the same as if
 * the answer had been lost.
 */
import { isNewerConfiguration, majority, membersOf } from '../configuration.ts';
import type { Configuration, IndexedConfiguration, ServerId } from '../types.ts';

/** How long an answer is valid unless it is repeated. */
export const ANSWER_LIFETIME_MS = 2000;

/** A peer's answer. */
export interface BootAnswer {
  /** The process that asked. */
  readonly process: string;
  /** Why the boot is refused, for people; null when it is confirmed. */
  readonly refusal: string | null;
  /** The newest configuration that the peer knows. */
  readonly configuration: IndexedConfiguration;
}

export type AdmissionState =
  | { readonly type: 'Waiting' }
  | { readonly type: 'Admitted' }
  /** Permanent: this disk is not what its server has promised by. */
  | { readonly type: 'Refused'; readonly by: ServerId; readonly refusal: string };

export class Admission {
  readonly #id: ServerId;
  readonly #process: string;
  /** The last confirmation of each server. */
  readonly #confirmations = new Map<
    ServerId,
    { readonly atMs: number; readonly configuration: IndexedConfiguration }
  >();
  #refused: { readonly by: ServerId; readonly refusal: string } | null = null;

  /** @param process - Random, for this process only. */
  constructor(id: ServerId, process: string) {
    this.#id = id;
    this.#process = process;
  }

  /**
   * Takes an answer. An answer to another process is ignored, because that process may have had
   * another disk.
   */
  answered(from: ServerId, answer: BootAnswer, nowMs: number): void {
    const { process, refusal, configuration } = answer;
    if (process !== this.#process || from === this.#id) return;
    if (refusal === null) this.#confirmations.set(from, { atMs: nowMs, configuration });
    else this.#refused ??= { by: from, refusal };
  }

  /** Forgets the answers of peers that have not answered for too long. */
  forgetSilent(nowMs: number): void {
    for (const [id, { atMs }] of this.#confirmations)
      if (nowMs - atMs > ANSWER_LIFETIME_MS) this.#confirmations.delete(id);
  }

  /**
   * The newest configuration that this process knows.
   * @param own - The newest one in its log.
   */
  newest(own: IndexedConfiguration): Configuration {
    let newest = own;
    for (const { configuration } of this.#confirmations.values())
      if (isNewerConfiguration(configuration, newest) && !this.#isAlone(configuration))
        newest = configuration;
    return newest.configuration;
  }

  /**
   * Only its own log can tell a server that it needs no other: the server takes part in every
   * commit that leads to this.
   */
  #isAlone({ configuration: { voters } }: IndexedConfiguration): boolean {
    return voters.length === 1 && voters[0]?.id === this.#id;
  }

  /**
   * Evaluates the answers.
   * @param own - The newest configuration in the log.
   * @param hasWaited - The time for the answers of all members is over.
   */
  decide(own: IndexedConfiguration, hasWaited: boolean): AdmissionState {
    if (this.#refused !== null) return { type: 'Refused', ...this.#refused };
    const configuration = this.newest(own);
    const { voters } = configuration;
    if (voters.length === 0) return { type: 'Waiting' };
    const isIn = (id: ServerId): boolean => id === this.#id || this.#confirmations.has(id);
    const confirmed = voters.filter(({ id }) => isIn(id)).length;
    if (confirmed < majority(voters.length)) return { type: 'Waiting' };
    const hasAll = membersOf(configuration).every(({ id }) => isIn(id));
    return { type: hasAll || hasWaited ? 'Admitted' : 'Waiting' };
  }
}
