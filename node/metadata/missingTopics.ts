/**
 * Logs the missing topics that Kafka clients expect this node to create, and remembers them for
 * `walrus doctor`. Such clients retry quietly, and some then drop their records without an error.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import {
  MISSING_TOPIC_REPORTED_MS,
  formatCreateCommand,
} from '../../doctor/findings/missingTopics.ts';
import type { MissingTopic } from '../../protocol/admin/types.ts';
import { RecentReports } from '../metrics/recentReports.ts';

interface MissingTopicsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  readonly metadata: { readonly state: { readonly topics: ReadonlyMap<string, unknown> } };
}

export class MissingTopics {
  readonly #options: MissingTopicsOptions;
  /** The last request for each topic. */
  readonly #requests: RecentReports<MissingTopic>;

  constructor(options: MissingTopicsOptions) {
    this.#options = options;
    this.#requests = new RecentReports(options.clock, MISSING_TOPIC_REPORTED_MS);
  }

  /** Those that were requested lately, and are still missing. */
  get recent(): MissingTopic[] {
    const { topics } = this.#options.metadata.state;
    for (const { topic } of this.#requests.list())
      if (topics.has(topic)) this.#requests.delete(topic);
    return this.#requests.list();
  }

  note(missing: MissingTopic): void {
    this.#requests.set(missing.topic, missing);
    if (!this.#requests.allowsLog(missing.topic)) return;
    this.#options.logger.log('warn', 'a Kafka client requested a topic that does not exist', {
      ...missing,
      advice: formatCreateCommand(missing.topic),
    });
  }
}
