/**
 * The stores that a node uses, and whether they work. Each cluster marks its store with one object,
 * so a node that is given another store neither writes to it nor takes it for damaged. If the
 * marker is lost, the oldest backup identifies the store, and the marker is written again.
 */
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { DELETE_COUNT_MAX, isBucket, storeError } from '../../base/system/objectStore.ts';
import type { ByteRange, ObjectStore, OpenStore } from '../../base/system/objectStore.ts';
import { isBackedUp } from '../../base/configs/tieringConfigs.ts';
import { KIB } from '../../base/units.ts';
import type { FailureScope } from '../../protocol/admin/tiering.ts';
import type { StoreTraffic } from '../metrics/tiering.ts';
import type { PartitionId } from '../state/partitionKey.ts';
import { topicConfigsOf } from '../state/queries.ts';
import type { ObjectName } from '../state/tiering/fields.ts';
import { uploadedTo } from '../state/tiering/remoteLog.ts';
import type { Metadata, TopicRecord } from '../state/types.ts';
import { CLUSTERS_FOLDER, backupKeys, backupsFolder, partKey } from './layout.ts';
import type { TieringContext } from './settings.ts';
import { StoreFailures } from './storeFailures.ts';
import { proveWritable, putOnce } from './writeOnce.ts';

/** The pause between two checks of the stores, and the same while one fails. */
const PROBE_INTERVAL_MS = 10_000;
const RETRY_INTERVAL_MS = 1000;
/** How long the loss of the marker is reported. */
const MARKER_LOSS_MS = 86_400_000;
/** Puts up to this size count as alike: no store limits objects to less. */
const SMALL_BYTES_MAX = 64 * KIB;
const NOT_CONFIGURED =
  'The cluster uses an object store, but this node lacks the setting objectStore';
const IN_USE =
  'Another cluster with this id has used the object store, so this one does not write there: see `walrus doctor`';
const NOT_CHECKED = {
  problem: 'Unreachable',
  message: 'This node has not reached the object store yet',
} as const;
const MARKER = [encodeUtf8('Walrus keeps the folder with this name. Do not delete this object.\n')];

export interface StoresOptions extends TieringContext {
  readonly openStore: OpenStore;
}

/** The objects of one cluster. */
interface Home {
  readonly clusterId: string;
  readonly location: string;
}

/** What shows that a store is the one that a cluster has used. */
type Identification = 'ByMarker' | 'ByBackup' | 'Unknown';

export class Stores {
  readonly traffic: StoreTraffic = {
    uploadedBytes: 0,
    downloadedBytes: 0,
    requests: 0,
    failedRequests: 0,
  };
  readonly failures: StoreFailures;
  readonly #options: StoresOptions;
  readonly #opened = new Map<string, ObjectStore>();
  #isVerified = false;
  /** Whether the marker was written since the last small put failed. */
  #hasWritten = false;
  /** Whether a request has failed since the last probe. */
  #isSuspect = false;
  #probedAtMs = -Infinity;
  /** When a probe has last found the right store without its marker. */
  #markerLostAtMs: number | null = null;
  /** When the last successful probe began. */
  #passedAtMs: number | null = null;

  constructor(options: StoresOptions) {
    this.#options = options;
    this.failures = new StoreFailures(options);
  }

  /** The lineage of what this cluster writes. */
  get own(): number {
    return this.#options.metadata.state.tiering.ancestors.length;
  }

  /** Whether the cluster's own store is the right one and can be read, even if it is full. */
  get isReachable(): boolean {
    return this.#isVerified && this.failures.own === null;
  }

  /** Whether it also takes small objects. Large ones are then worth trying. */
  get isWritable(): boolean {
    return this.isReachable && this.#hasWritten && this.failures.of('Writes') === null;
  }

  /** How long ago a probe has confirmed that; null unless it is writable. */
  get writableAgeMs(): number | null {
    if (!this.isWritable || this.#passedAtMs === null) return null;
    return Math.round(this.#options.clock.monotonicMs() - this.#passedAtMs);
  }

  /** Whether something else has recently deleted the marker, and so perhaps other objects. */
  get hasLostMarker(): boolean {
    const atMs = this.#markerLostAtMs;
    return atMs !== null && this.#options.clock.monotonicMs() - atMs < MARKER_LOSS_MS;
  }

  /** When the credentials for the cluster's own store expire, if that is soon. */
  get expiringAtMs(): number | null {
    return this.#opened.get(this.#options.settings.location)?.expiringAtMs ?? null;
  }

  /** Whether the cluster's own store is one, which other hosts may not see. */
  get isDirectory(): boolean {
    return !isBucket(this.#options.settings.location);
  }

  /** Whether this cluster also is allowed to write there (C6). */
  get mayWrite(): boolean {
    return this.isWritable && this.#options.metadata.state.tiering.standing !== 'Copy';
  }

  /** @throws {WalrusError} unless it is the right store, and this cluster may write there. */
  checkWritable(): void {
    if (this.#options.metadata.state.tiering.standing === 'Copy')
      throw new WalrusError('INVALID_CONFIG', IN_USE);
    if (this.isReachable) return;
    const [{ problem, message } = NOT_CHECKED] = this.failures.list();
    throw storeError(problem, message);
  }

  clusterIdOf(lineage: number): string {
    return this.#homeOf(lineage).clusterId;
  }

  keyOf(at: PartitionId, name: ObjectName, part: number): string {
    return partKey(this.clusterIdOf(name.lineage), at, name, part);
  }

  /** The methods below for one lineage. */
  storeOf(lineage: number): ObjectStore {
    return {
      put: (key, pieces) => this.#put(lineage, key, pieces),
      get: (key, range) => this.get(lineage, key, range),
      delete: (keys) => this.delete(lineage, keys),
      list: (folder) => this.list(lineage, folder),
    };
  }

  /** To the cluster's own store. @throws {WalrusError} A `storeError`, as all below. */
  put(key: string, pieces: readonly Uint8Array[]): Promise<void> {
    return this.#put(this.own, key, pieces);
  }

  async #put(lineage: number, key: string, pieces: readonly Uint8Array[]): Promise<void> {
    const scope = this.#scopeOf(lineage, 'Uploads');
    const sizeBytes = sizeOfPieces(pieces);
    const isSmall = sizeBytes <= SMALL_BYTES_MAX;
    try {
      await this.#request(
        lineage,
        scope,
        (store) => putOnce(store, key, pieces),
        isSmall ? 0 : sizeBytes,
      );
    } catch (error) {
      if (isSmall && lineage === this.own) this.#hasWritten = false;
      throw error;
    }
    this.failures.clear(scope, sizeBytes);
    this.traffic.uploadedBytes += sizeBytes;
  }

  /** @returns null only if the object is missing from the right store. */
  async get(
    lineage: number,
    key: string,
    range?: ByteRange,
  ): Promise<readonly Uint8Array[] | null> {
    const scope = this.#scopeOf(lineage, 'Downloads');
    const pieces = await this.#request(lineage, scope, (store) => store.get(key, range));
    if (pieces === null && (await this.#identify(lineage)) === 'Unknown')
      throw this.#wrongStore(lineage);
    this.failures.clear(scope);
    this.traffic.downloadedBytes +=
      pieces === null ? 0 : (range?.sizeBytes ?? sizeOfPieces(pieces));
    return pieces;
  }

  async list(lineage: number, folder: string): Promise<readonly string[]> {
    const scope = this.#scopeOf(lineage, 'Listings');
    const keys = await this.#request(lineage, scope, (store) => store.list(folder));
    // A wrong store can be listed too.
    if (keys.length > 0 || lineage === this.own) this.failures.clear(scope);
    return keys;
  }

  async delete(lineage: number, keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += DELETE_COUNT_MAX) {
      const some = keys.slice(at, at + DELETE_COUNT_MAX);
      await this.#request(lineage, 'Deletions', (store) => store.delete(some));
      this.failures.clear('Deletions');
    }
  }

  /** Checks the cluster's own store if that is due. The metadata leader marks a new one. */
  async probe(): Promise<void> {
    const { clock, metadata, settings } = this.#options;
    const nowMs = clock.monotonicMs();
    const { isEnabled } = metadata.state.tiering;
    const isWanted =
      settings.location === ''
        ? isEnabled && isInUse(metadata.state)
        : isEnabled || metadata.isLeader;
    if (!isWanted) this.failures.forgetOutages();
    const isWell = this.isWritable && isEnabled && !this.#isSuspect;
    const pauseMs = isWell ? PROBE_INTERVAL_MS : RETRY_INTERVAL_MS;
    if (!isWanted || nowMs - this.#probedAtMs < pauseMs) return;
    this.#probedAtMs = nowMs;
    this.#isSuspect = false;
    await this.#check();
    this.#passedAtMs = nowMs;
  }

  async #check(): Promise<void> {
    const { metadata, clock, logger } = this.#options;
    const found = await this.#identify(this.own);
    const mayMark = (): boolean => metadata.isLeader && !hasUploads(metadata.state);
    if (found === 'Unknown' && !mayMark()) throw this.#wrongStore(this.own);
    if (found === 'ByBackup') {
      if (!this.hasLostMarker) logger.log('warn', 'the object store has lost its marker', {});
      this.#markerLostAtMs = clock.monotonicMs();
    }
    this.#hasWritten &&= this.isWritable;
    this.failures.clear('Own');
    this.#isVerified = found !== 'Unknown';
    if (!this.isWritable || found !== 'ByMarker') await this.#writeMarker(found);
    if (!metadata.state.tiering.isEnabled) await metadata.propose({ type: 'EnableTiering' });
  }

  async #writeMarker(found: Identification): Promise<void> {
    const { metadata, clock, self } = this.#options;
    const { clusterId } = metadata.state;
    const spare = `${clusterId}/probes/${self.nodeId}-${Math.floor(clock.wallMs())}`;
    const keys = {
      marker: CLUSTERS_FOLDER + clusterId,
      spare: found === 'ByMarker' ? spare : null,
    };
    await this.#request(this.own, 'Writes', (store) => proveWritable(store, keys, MARKER));
    this.failures.clear('Writes');
    this.#isVerified = true;
    this.#hasWritten = true;
  }

  #identify(lineage: number): Promise<Identification> {
    const { clusterId } = this.#homeOf(lineage);
    return this.#request(lineage, this.#scopeOf(lineage, 'Own'), async (store) => {
      if ((await store.get(CLUSTERS_FOLDER + clusterId)) !== null) return 'ByMarker';
      const keys = new Set(await store.list(backupsFolder(clusterId)));
      const { backups } = this.#options.metadata.state.tiering;
      // A newer one may have gone to an emptied or unmounted store just before this check.
      const oldest = backups.find(({ isFinished }) => isFinished);
      const hasOldest = oldest !== undefined && keys.has(backupKeys(clusterId, oldest).snapshot);
      // An ancestor's backups are not in the metadata.
      const hasBackup = lineage === this.own ? hasOldest : keys.size > 0;
      return hasBackup ? 'ByBackup' : 'Unknown';
    });
  }

  #wrongStore(lineage: number): WalrusError {
    const { location, clusterId } = this.#homeOf(lineage);
    const why = `it is not the store that cluster ${clusterId} has used, or it was emptied`;
    const message = `${location} has no object ${CLUSTERS_FOLDER}${clusterId}: ${why}`;
    return this.failures.note(this.#scopeOf(lineage, 'Own'), storeError('WrongStore', message));
  }

  #homeOf(lineage: number): Home {
    const { settings } = this.#options;
    const metadata = this.#options.metadata.state;
    const { clusterId = metadata.clusterId, location = '' } =
      metadata.tiering.ancestors[lineage] ?? {};
    return { clusterId, location: location || settings.location };
  }

  async #request<T>(
    lineage: number,
    scope: FailureScope,
    send: (store: ObjectStore) => Promise<T>,
    sizeBytes = 0,
  ): Promise<T> {
    const { location } = this.#homeOf(lineage);
    try {
      if (location === '') throw storeError('NotConfigured', NOT_CONFIGURED);
      const store = this.#opened.getOrInsertComputed(location, () =>
        this.#options.openStore(location),
      );
      const result = await send(store);
      this.traffic.requests += 1;
      return result;
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.traffic.failedRequests += 1;
      this.#isSuspect = true;
      throw this.failures.note(scope, error, sizeBytes);
    }
  }

  #scopeOf(lineage: number, own: FailureScope): FailureScope {
    return lineage === this.own ? own : 'Restored';
  }
}

function sizeOfPieces(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

/** A restored cluster that has not enabled its own store has only those of its ancestors. */
function hasUploads({ topics, tiering }: Metadata): boolean {
  const hasSome = ({ partitions }: TopicRecord): boolean =>
    partitions.some((each) => uploadedTo(each) > 0);
  return tiering.isEnabled && [...topics.values()].some(hasSome);
}

function isInUse(metadata: Metadata): boolean {
  return (
    hasUploads(metadata) ||
    [...metadata.topics.keys()].some((name) => isBackedUp(topicConfigsOf(metadata, name)))
  );
}
