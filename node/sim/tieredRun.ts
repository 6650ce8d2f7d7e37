/** Gives an ordinary run a faulty object store, to which every segment is evicted at once. */
import { isWalrusError } from '../../base/errors.ts';
import type { Command } from '../state/commands.ts';
import type { SimCluster, SimClusterOptions } from './simCluster.ts';
import { CALM_STORE, SimStore } from './simStore.ts';

const RETRY_MS = 200;
const EVICT: Command = {
  type: 'AlterSettings',
  topic: null,
  changes: { 'local.retention.ms': '0' },
};

export class TieredRun {
  readonly #store: SimStore;

  constructor(seed: number) {
    this.#store = new SimStore(seed);
    this.#store.faults = { ...CALM_STORE, throttled: 0.02, lost: 0.01, corrupt: 0.05 };
  }

  get clusterOptions(): Pick<SimClusterOptions, 'store' | 'tiering'> {
    return { store: this.#store, tiering: { chunkBytes: 2000, partBytes: 5000 } };
  }

  /** Sets the cluster's default, as soon as its feature level allows. */
  start(cluster: SimCluster): void {
    const service = cluster.machines.find(({ parts }) => parts?.metadata.isLeader)?.parts?.metadata;
    const retry = cluster.scheduler.schedule(RETRY_MS, () => this.start(cluster));
    if (service?.metadata.tiering.isEnabled !== true) return;
    void service.propose(EVICT).then(
      ({ ok }) => ok && retry.cancel(),
      (error: unknown) => isWalrusError(error) || cluster.bugs.push(error),
    );
  }

  calm(): void {
    this.#store.faults = CALM_STORE;
  }
}
