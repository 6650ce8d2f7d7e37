/** The object stores of a process. */
import { existsSync } from 'node:fs';
import type { Clock } from '../../../base/system/clock.ts';
import {
  isAzure,
  isBucket,
  resemblesBucket,
  storeError,
} from '../../../base/system/objectStore.ts';
import type { ObjectStore, OpenStore } from '../../../base/system/objectStore.ts';
import type { NodeSettings } from '../../config/settings.ts';
import { AzureStore } from './azureStore.ts';
import { DirectoryStore } from './directoryStore.ts';
import { S3Store } from './s3Store.ts';

export class RealStores {
  readonly #settings: NodeSettings;
  readonly #clock: Clock;
  /** By location, so that all users share the connections and the credentials. */
  readonly #buckets = new Map<string, S3Store | AzureStore>();

  constructor(settings: NodeSettings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  readonly open: OpenStore = (location) => {
    // A directory that exists may have the cluster's objects.
    if (resemblesBucket(location) && lacksBucket(this.#settings) && !existsSync(location))
      return withoutScheme(location);
    if (!isBucket(location)) return new DirectoryStore(location, this.#clock);
    const Store = isAzure(location) ? AzureStore : S3Store;
    return this.#buckets.getOrInsertComputed(
      location,
      () => new Store(location, this.#settings, this.#clock),
    );
  };

  /** Ends the requests to buckets. */
  close(): void {
    for (const store of this.#buckets.values()) store.close();
  }
}

/** Whether the settings say how to reach a bucket, but name none. */
function lacksBucket(settings: NodeSettings): boolean {
  const { objectStoreEndpoint, objectStoreRegion, objectStoreKeysDir, objectStoreCaFile } =
    settings;
  const isReached =
    objectStoreEndpoint + objectStoreRegion + objectStoreKeysDir + objectStoreCaFile !== '' ||
    settings.objectStoreCredentials === 'ambient';
  return isReached && ![settings.objectStore, settings.restoreFrom].some(isBucket);
}

function withoutScheme(location: string): ObjectStore {
  const message = `Cannot use ${location}: write s3://${location} for a bucket, az://ACCOUNT/${location} for Azure, or ./${location} for a directory`;
  const fail = (): Promise<never> => Promise.reject(storeError('NoSuchBucket', message));
  return { put: fail, get: fail, delete: fail, list: fail };
}
