/** Hands out the numbers for one topic, and records what its group receives. */
import type { Anomaly, ReadEvent } from '../../history/history.ts';
import { judge } from '../../history/judge.ts';
import type { Verdict } from '../../history/judge.ts';
import { buildHistory, parseNumber } from '../../history/numbers.ts';
import type { Printed } from '../groupClients.ts';

export class Recorder {
  readonly #events: ReadEvent[] = [];
  readonly #pending = new Set<number>();
  #producedCount = 0;
  /** The index of the current phase's first event. */
  #phaseStart = 0;

  get producedCount(): number {
    return this.#producedCount;
  }

  /** Produced in this phase, and not yet received. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Returns the next number to produce. */
  next(): number {
    this.#pending.add(this.#producedCount);
    return this.#producedCount++;
  }

  receive({ partition, offset, value }: Printed): void {
    const record = parseNumber(value, this.#producedCount);
    this.#events.push({ ...record, partition, offset });
    this.#pending.delete(record.sequence);
  }

  /** Judges the history so far. @param allowed - Applies to the events since the last call. */
  endPhase(topic: string, allowed: readonly Anomaly[]): Verdict {
    const events = this.#events;
    events.splice(this.#phaseStart, 0, { type: 'allow', allowed });
    this.#phaseStart = events.length;
    this.#pending.clear();
    return judge(buildHistory(topic, this.#producedCount, [{ name: 'the group', events }]));
  }
}
