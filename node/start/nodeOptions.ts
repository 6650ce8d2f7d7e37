/** The options of a node, and how they follow from its settings. */
import type { NodeId } from '../../base/units.ts';
import type { RestoreOptions } from '../restore/restore.ts';
import { BACKUP_TIMES, OBJECT_SIZES } from '../tiering/settings.ts';
import type { TieringSettings } from '../tiering/settings.ts';
import type { NodeAddresses } from './clusterEntry.ts';
import type { NodeTiming } from '../config/timing.ts';
import type { MoveSettings } from '../controller/placement/mover.ts';
import type { CompactionSettings } from '../compaction/cleaner.ts';
import type { SpaceMarks } from '../segments/diskSpace.ts';
import type { ScrubSettings } from '../repair/scrubRate.ts';
import type { RaftDriverSettings } from '../raft/driver/options.ts';
import type { ClusterConfig } from '../state/types.ts';
import type { ErasureTiming } from '../storage/erasure/eraser.ts';
import { journalWithin, type JournalSettings } from '../storage/journal/journal.ts';
import type { StreamRules } from '../storage/write/streamWriter.ts';
import { MIB, nodeId } from '../../base/units.ts';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { ownAccessOf } from '../config/accessMode.ts';
import type { OwnAccess } from '../config/accessMode.ts';
import type { NodeSettings } from '../config/config.ts';
import { timingOf } from '../config/timing.ts';
import { AUTO_VOTERS } from '../state/voterCount.ts';
import type { NodeSetup } from '../../protocol/admin/types.ts';

/** Disks that differ by less are left as they are. */
const UNEVEN_BYTES_MIN = 32 * MIB;

export interface WalrusNodeOptions {
  readonly nodeId: NodeId;
  /** '' to accept the id of the disk or of the cluster that is joined. */
  readonly clusterId: string;
  /** The addresses of this node, as other nodes are told. */
  readonly addresses: NodeAddresses;
  /**
   * Peer addresses of members. If empty, a node with an empty disk creates a cluster. With
   * `clusterId`, the node waits until it finds that cluster at these addresses, or is told to
   * create it.
   */
  readonly join: readonly string[];
  /** As `join`, but one of them may create the cluster (seeding.ts). */
  readonly seeds?: readonly string[] | undefined;
  /**
   * The operator declares that this node's earlier disk is lost, and that this empty one replaces
   * it.
   */
  readonly replaceDisk: boolean;
  readonly zone: string;
  /** The machine, as a failure domain; absent or '': the host of the peer address. */
  readonly host?: string;
  readonly version: string;
  /** How it is secured. Default: not at all. */
  readonly access?: OwnAccess | undefined;
  /** For a cluster that this node creates. */
  readonly clusterConfig: ClusterConfig;
  readonly timing: NodeTiming;
  readonly scrub: ScrubSettings;
  readonly moves: MoveSettings;
  readonly compaction: CompactionSettings;
  readonly tiering: TieringSettings;
  /** For a cluster that this node creates. */
  readonly restore?: RestoreOptions | undefined;
  /** Below how much room its disk counts as nearly full, and as full. 0: the default. */
  readonly space: SpaceMarks;
  /** Whether streams that nobody reads may bypass the page cache. */
  readonly directWrites: boolean | StreamRules;
  readonly journal: JournalSettings;
  /** Default: `ERASURE_TIMING`. */
  readonly erasure?: ErasureTiming;
  /** Default: `REPLAY_BYTES_MAX`. */
  readonly replayBytesMax?: number;
  /** Settings of the metadata's log that differ from the defaults. */
  readonly raft?: Partial<RaftDriverSettings>;
}

/** Returns the options of a node that advertises `addresses`. */
export function nodeOptionsOf(settings: NodeSettings, addresses: NodeAddresses): WalrusNodeOptions {
  return {
    nodeId: nodeId(settings.nodeId),
    clusterId: settings.clusterId,
    addresses,
    // Without `join`, this node creates the cluster, even if other nodes are started with it.
    join: settings.join.length === 0 ? [] : [...settings.join, ...settings.initialPeers],
    seeds: settings.seeds,
    replaceDisk: settings.replaceDisk,
    zone: settings.zone,
    host: settings.host,
    version: SOFTWARE_VERSION,
    access: ownAccessOf(settings),
    clusterConfig: {
      metadataVoters: settings.metadataVoters === 'auto' ? AUTO_VOTERS : settings.metadataVoters,
      maxSegmentEntries: settings.maxSegmentEntries,
      maxSegmentBytes: settings.maxSegmentBytes,
      maxSegmentAgeMs: settings.maxSegmentAge,
    },
    timing: timingOf(settings),
    space: { lowBytes: settings.diskLowBytes, fullBytes: settings.diskReserveBytes },
    directWrites: settings.directWrites,
    journal: journalWithin(settings.maxNodeInFlightBytes),
    scrub: {
      intervalMs: settings.scrubInterval,
      bytesPerSecond: settings.scrubBytesPerSecond,
      periodMs: settings.scrubPeriod,
    },
    moves: {
      bytesPerSecond: settings.moveBytesPerSecond,
      balanceBytesPerSecond: settings.balanceBytesPerSecond,
      unevenBytesMin: UNEVEN_BYTES_MIN,
      balancing: settings.balancing,
    },
    compaction: {
      intervalMs: settings.compactionInterval,
      bytesPerSecond: settings.compactionBytesPerSecond,
      mapBytes: settings.compactionMemoryBytes,
    },
    tiering: {
      ...OBJECT_SIZES,
      ...BACKUP_TIMES,
      cutIntervalMs: settings.backupCutInterval,
      location: settings.objectStore,
      cacheBytes: settings.objectStoreCacheBytes,
      backupIntervalMs: settings.backupInterval,
      backupRetentionMs: settings.backupRetention,
      checkRequestsPerDay: settings.backupCheckRequestsPerDay,
      adoptsObjects: settings.adoptRestoredObjects,
      ignoredBackups: settings.ignoreBackupsOf.split(/[ ,]+/).filter((id) => id !== ''),
    },
    restore: restoreSourceOf(settings),
  };
}

/** Returns the backup that a new cluster is to begin with, if any. */
export function restoreSourceOf({
  restoreFrom: location,
  restoreCluster: clusterId,
  restoreTime,
  restoreBackup,
  restoreHoldRetention: holdsRetention,
  offsetGap,
}: NodeSettings): RestoreOptions | undefined {
  if (location === '') return undefined;
  const untilMs = restoreTime === '' ? null : Date.parse(restoreTime);
  return {
    location,
    clusterId,
    untilMs,
    name: restoreBackup || undefined,
    holdsRetention,
    offsetGap,
  };
}

/** Returns what a node reports of its settings. */
export function setupOf(settings: NodeSettings): Omit<NodeSetup, 'shared' | 'access'> {
  const { clientTls, peerTls, httpTls, accessControl, replaceDisk, autoCreateTopics } = settings;
  const { seeds, join, allowWeakerAccessControl } = settings;
  const peers = { seeds, hasPeers: seeds.length + join.length > 0 };
  const security = { clientTls, peerTls, httpTls, accessControl, allowWeakerAccessControl };
  return { ...security, ...peers, replaceDisk, autoCreateTopics };
}

/** The `host:port` that others are told for one of a node's ports. */
export function advertisedAddress(
  settings: NodeSettings,
  kind: 'client' | 'peer' | 'http',
  listenPort: number,
): string {
  const host = settings[`${kind}AdvertiseHost`] || settings[`${kind}Host`];
  const port = settings[`${kind}AdvertisePort`] || listenPort;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
