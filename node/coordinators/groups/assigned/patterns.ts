/** The subscription patterns of a group's members. */
import type { Clock } from '../../../../base/system/clock.ts';
import type { Metadata } from '../../../state/types.ts';
import type { AssignedMember } from './member.ts';
import type { Roster } from './roster.ts';
import { TopicPattern } from './topicPattern.ts';

interface View {
  readonly clock: Clock;
  readonly metadata: Metadata;
}

export class Patterns {
  readonly #view: View;
  readonly #roster: Roster;
  readonly #bySource = new Map<string, TopicPattern>();

  constructor(view: View, roster: Roster) {
    this.#view = view;
    this.#roster = roster;
  }

  /** @returns null while some topics are untested. */
  matchesOf(source: string): string[] | null {
    if (source === '') return [];
    const pattern = this.#bySource.getOrInsertComputed(source, () => new TopicPattern(source));
    return pattern.matches(this.#view.metadata, this.#view.clock);
  }

  /**
   * Matches for all members at once. Otherwise the first to send a heartbeat would get all of a new
   * topic, only to revoke most of it. The first pattern that takes too long ends this.
   */
  matchAll(): void {
    for (const [source, members] of Map.groupBy(this.#roster.all(), ({ pattern }) => pattern)) {
      const matches = this.matchesOf(source);
      if (matches === null) return;
      for (const member of members) this.#update(member, matches);
    }
  }

  #update(member: AssignedMember, matches: readonly string[]): void {
    if (member.mayDescribe === undefined) return;
    const next = { ...member, matched: matches.filter(member.mayDescribe) };
    if (this.#roster.fits(next, member)) this.#roster.update(member, next);
  }

  /** Forgets the patterns that no member has. */
  prune(): void {
    const used = new Set(this.#roster.all().map(({ pattern }) => pattern));
    for (const source of this.#bySource.keys())
      if (!used.has(source)) this.#bySource.delete(source);
  }
}
