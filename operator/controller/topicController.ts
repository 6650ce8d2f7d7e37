/** The WalrusTopics: their watch, and who handles them while this operator leads. */
import { clusterKeyOf } from '../api/declared.ts';
import { TOPIC_KIND, TOPIC_PLURAL } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { DeclaredObjects, missingDefinition } from './declaredObjects.ts';
import type { DeclaredOptions } from './declaredObjects.ts';
import { DeletedTopics } from './deletedTopics.ts';
import { TopicReconciler } from './topicReconciler.ts';
import type { TopicReconcilerOptions } from './topicReconciler.ts';

export const TOPICS_MISSING = missingDefinition(TOPIC_PLURAL, TOPIC_KIND);

/** What belongs to one term of the leader. */
export type TopicTerm = Omit<TopicReconcilerOptions, 'api' | 'clock' | 'logger' | 'deleted'>;

export class TopicController extends DeclaredObjects<WalrusTopic> {
  readonly #deleted = new DeletedTopics();

  constructor(options: DeclaredOptions) {
    super(options, TOPIC_KIND, TOPICS_MISSING);
  }

  protected override found(topic: WalrusTopic): void {
    this.#deleted.forget(topic);
  }

  protected override deleted(topic: WalrusTopic): void {
    this.#deleted.note(topic, this.all(), this.#uidOf(clusterKeyOf(topic)));
  }

  #uidOf(clusterKey: string): string | undefined {
    return this.options.clusterOf(clusterKey)?.metadata.uid;
  }

  /** Everything that writes belongs to this term. */
  lead(term: TopicTerm): void {
    const { api, clock, logger } = this.options;
    const reconciler = new TopicReconciler({ ...term, api, clock, logger, deleted: this.#deleted });
    this.begin((key) => this.#work(reconciler, key));
    for (const topic of this.#deleted.all) this.add(clusterKeyOf(topic));
  }

  async #work(reconciler: TopicReconciler, key: string): Promise<number | null> {
    const topics = this.of(key);
    this.#deleted.forgetEarlier(key, this.#uidOf(key));
    const leaving = this.#deleted.of(key);
    if (topics.length > 0 || leaving.length > 0) {
      return reconciler.reconcile({ ...this.placeOf(key), topics, leaving });
    }
    this.forget(key);
    return null;
  }
}
