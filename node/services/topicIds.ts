/**
 * The ids by which Kafka's clients name topics: 16 bytes, half of them from the cluster's id, so
 * that a client notices another cluster, and half the topic's own id, which is never used again.
 */
import { NO_UUID } from '../../protocol/kafka/fields.ts';
import type { Router } from '../log/router.ts';

const HALF_DIGITS = NO_UUID.length / 2;

/** Returns a topic's own id, also if it has been deleted. */
export function topicNumberOf(id: string): number {
  return Number.parseInt(id.slice(HALF_DIGITS), 16);
}

export class TopicIds {
  readonly #router: Router;
  /** Names by id, as of the last lookup. */
  #names = new Map<number, string>();
  #namesAt = -1;

  constructor(router: Router) {
    this.#router = router;
  }

  idOf(topicId: number): string {
    return this.#prefix() + topicId.toString(16).padStart(HALF_DIGITS, '0');
  }

  /** undefined if there is no such topic. */
  nameOf(id: string): string | undefined {
    if (!id.startsWith(this.#prefix())) return undefined;
    const topicId = topicNumberOf(id);
    const { topics, lastApplied } = this.#router.metadata;
    const known = this.#names.get(topicId);
    if (known !== undefined && topics.get(known)?.topicId === topicId) return known;
    if (lastApplied === this.#namesAt) return undefined;
    this.#namesAt = lastApplied;
    this.#names = new Map([...topics.values()].map((topic) => [topic.topicId, topic.name]));
    return this.#names.get(topicId);
  }

  /**
   * As `nameOf`, but also finds a topic that was just created through another node.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  async find(id: string): Promise<string | undefined> {
    if (this.nameOf(id) === undefined) await this.#router.barrier();
    return this.nameOf(id);
  }

  #prefix(): string {
    return this.#router.metadata.clusterId.slice(0, HALF_DIGITS);
  }
}
