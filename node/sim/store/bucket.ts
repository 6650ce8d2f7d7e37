/** A simulated store under its checker. */
import { messageOf } from '../../../base/errors.ts';
import { StoreChecker } from '../../testing/tiering/storeChecker.ts';
import { Violation } from '../history.ts';
import type { Property } from '../properties.ts';
import type { SimCluster } from '../simCluster.ts';
import { SimStore } from '../simStore.ts';
import { eventually, newestMetadata } from './administration.ts';

export class Bucket {
  readonly store: SimStore;
  readonly checker: StoreChecker;

  constructor(seed: number) {
    this.store = new SimStore(seed);
    this.checker = new StoreChecker(this.store);
  }

  /** @throws {Violation} if an object has changed, or one is missing that is still needed. */
  check(cluster: SimCluster, property: Property = 'ObjectsKept'): void {
    try {
      this.checker.check(newestMetadata(cluster));
    } catch (error) {
      throw new Violation(property, messageOf(error));
    }
  }

  /**
   * Runs until every object that nothing names is deleted. Without topics, that is every tail too.
   */
  async checkFreed(cluster: SimCluster): Promise<void> {
    await eventually(cluster, 'ObjectsFreed', () => {
      const metadata = newestMetadata(cluster);
      const tails = [...this.store.objects.keys()].filter((each) => each.includes('/tails/'));
      const [key] = [
        ...this.checker.unused(metadata),
        ...(metadata.topics.size === 0 ? tails : []),
      ];
      return key && `${key} is never deleted`;
    });
    this.check(cluster);
  }
}
