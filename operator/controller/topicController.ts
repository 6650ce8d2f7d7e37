/** The WalrusTopics: their watch, and who handles them while this operator leads. */
import { TOPIC_KIND, TOPIC_PLURAL } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { DeclaredObjects, missingDefinition } from './declaredObjects.ts';
import type { DeclaredOptions } from './declaredObjects.ts';
import { TopicReconciler } from './topicReconciler.ts';
import type { TopicReconcilerOptions } from './topicReconciler.ts';

export const TOPICS_MISSING = missingDefinition(TOPIC_PLURAL, TOPIC_KIND);

/** What belongs to one term of the leader. */
export type TopicTerm = Omit<TopicReconcilerOptions, 'api' | 'clock' | 'logger'>;

export class TopicController extends DeclaredObjects<WalrusTopic> {
  constructor(options: DeclaredOptions) {
    super(options, TOPIC_KIND, TOPICS_MISSING);
  }

  /**
   * Everything that writes belongs to this term.
   * @param clusterKeys - Of all clusters: their grants may have storage quotas.
   */
  lead(term: TopicTerm, clusterKeys: Iterable<string>): void {
    const { api, clock, logger } = this.options;
    const reconciler = new TopicReconciler({ ...term, api, clock, logger });
    this.reconciler = reconciler;
    this.begin((key) => this.#work(reconciler, key));
    for (const key of clusterKeys) this.add(key);
  }

  async #work(reconciler: TopicReconciler, key: string): Promise<number | null> {
    const topics = this.of(key);
    const revision = this.getRevision(key);
    const isOutdated = (): boolean => this.getRevision(key) !== revision;
    const given = { ...this.placeOf(key), key, topics, revision, isOutdated };
    const delayMs = await reconciler.reconcile(given);
    if (delayMs === null && topics.length === 0) this.forget(key);
    return delayMs;
  }
}
