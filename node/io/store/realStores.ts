/** The object stores of a process. */
import type { Clock } from '../../../base/clock.ts';
import type { OpenStore } from '../../../base/objectStore.ts';
import { DirectoryStore } from './directoryStore.ts';
import type { S3Settings } from './s3Client.ts';
import { S3Store } from './s3Store.ts';

export class RealStores {
  readonly #settings: S3Settings;
  readonly #clock: Clock;
  readonly #buckets: S3Store[] = [];

  constructor(settings: S3Settings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  readonly open: OpenStore = (location) => {
    if (!location.startsWith('s3://')) return new DirectoryStore(location, this.#clock);
    const store = new S3Store(location, this.#settings);
    this.#buckets.push(store);
    return store;
  };

  /** Ends the requests to buckets. */
  close(): void {
    for (const store of this.#buckets) store.close();
  }
}
