/** Assembles what a node needs to read the object store. It costs nothing while it is not used. */
import { CachedObjects } from './cachedObjects.ts';
import { Downloads } from './downloads.ts';
import { RemoteReader } from './remoteReader.ts';
import type { TieringContext } from './settings.ts';
import { Stores } from './stores.ts';
import type { StoresOptions } from './stores.ts';

export interface RemoteAccess extends TieringContext {
  readonly stores: Stores;
  readonly downloads: Downloads;
  readonly cache: CachedObjects;
  readonly reader: RemoteReader;
}

export function remoteAccess(options: StoresOptions): RemoteAccess {
  const stores = new Stores(options);
  const downloads = new Downloads(options, stores);
  const cache = new CachedObjects(options, downloads);
  return { ...options, stores, downloads, cache, reader: new RemoteReader(options, cache) };
}
