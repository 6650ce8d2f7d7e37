/** AwaitTopic: tells clients that a topic was created, deleted, or has other segments. */
import type { LogIndex } from '../../../base/units.ts';
import type { AwaitTopicRequest } from '../../../protocol/client/awaitTopic.ts';
import type { MetadataChange } from '../../state/change.ts';
import type { Reservation } from '../../log/read/responseBudget.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'metadata'>;

/** The longest time that a request waits, whatever it asks for. */
const WAIT_MS_MAX = 60_000;

export class TopicWatch {
  readonly #context: Context;
  /** When each topic was changed last, as far as that was after `#since`. */
  readonly #changedAt = new Map<string, LogIndex>();
  /** Earlier changes are not known here. */
  #since: LogIndex;
  readonly #waiting = new Map<string, Set<() => void>>();

  constructor(context: Context) {
    this.#context = context;
    const { metadata } = context;
    this.#since = metadata.state.lastApplied;
    metadata.onApplied((change) => this.#onApplied(change));
  }

  /** Resolves once the topic has changed, the time is over, or the connection ends. */
  async changed(request: AwaitTopicRequest, reservation: Reservation): Promise<void> {
    const { topic, metadataEpoch, maxWaitMs } = request;
    const { clock, metadata } = this.#context;
    const changedAt = this.#changedAt.get(topic) ?? this.#since;
    const isThere = metadata.state.topics.has(topic);
    if (!isThere || changedAt > metadataEpoch) return;
    await reservation.until(clock, Math.min(maxWaitMs, WAIT_MS_MAX), (wake) => {
      const waiting = this.#waiting.get(topic) ?? new Set();
      this.#waiting.set(topic, waiting.add(wake));
      return () => {
        waiting.delete(wake);
        if (waiting.size === 0 && this.#waiting.get(topic) === waiting) this.#waiting.delete(topic);
      };
    });
  }

  #onApplied({ isRestored, index, topics }: MetadataChange): void {
    if (isRestored) {
      this.#changedAt.clear();
      this.#since = index;
      for (const topic of [...this.#waiting.keys()]) this.#wake(topic);
      return;
    }
    for (const topic of topics) {
      if (this.#context.metadata.state.topics.has(topic)) this.#changedAt.set(topic, index);
      else this.#changedAt.delete(topic);
      this.#wake(topic);
    }
  }

  #wake(topic: string): void {
    for (const finish of [...(this.#waiting.get(topic) ?? [])]) finish();
  }
}
