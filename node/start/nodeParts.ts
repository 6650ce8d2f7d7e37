/** What a node consists of once it has started. */
import type { PeerTransport } from '../../base/system/network.ts';
import type { RemoteAccess } from '../tiering/remoteAccess.ts';
import type { StoreJobs } from '../backup/storeJobs.ts';
import type { DiskIdentity } from '../storage/types.ts';
import type { TransactionParts } from '../segments/transactions/transactionParts.ts';
import type { ReplicaPlace } from '../state/types.ts';
import type { TransportPeerRpc } from '../peers/peerRpc.ts';
import type { StorageEngine } from '../storage/types.ts';
import type { ReplicaHost } from '../replication/replicaHost.ts';
import type { RaftDriver } from '../raft/driver/raftDriver.ts';
import type { BootAdmission } from './bootAdmission.ts';
import type { DiskGeneration } from './diskGeneration.ts';
import type { MissingTopics } from '../metadata/missingTopics.ts';
import type { QuorumWatch } from './quorumWatch.ts';
import type { DroppedBatches } from '../metrics/droppedBatches.ts';
import type { ReachedBounds } from '../metrics/reachedBounds.ts';
import type { RaftMetadata } from '../metadata/metadataService.ts';
import type { Heartbeat } from '../segments/heartbeat.ts';
import type { DiskSpace } from '../segments/diskSpace.ts';
import type { SegmentManager } from '../segments/lead/segmentManager.ts';
import type { Controller } from '../controller/controller.ts';
import type { Repair } from '../repair/repair.ts';
import type { Scrub } from '../repair/scrub.ts';
import type { Cleaner } from '../compaction/cleaner.ts';
import type { Deletion } from '../segments/deletion.ts';
import type { Health } from '../peers/health/health.ts';
import type { Drain } from '../segments/lead/drain.ts';
import type { BackgroundBudget } from '../replication/budget/backgroundBudget.ts';
import type { LoadMeter } from '../metrics/loadMeter.ts';

/** The parts of a started node, for the code that serves clients. */
export interface NodeParts extends TransactionParts {
  readonly generation: DiskGeneration;
  readonly quorum: QuorumWatch;
  readonly bounds: ReachedBounds;
  readonly missingTopics: MissingTopics;
  readonly droppedBatches: DroppedBatches;
  readonly identity: DiskIdentity;
  readonly self: ReplicaPlace;
  readonly rpc: TransportPeerRpc;
  readonly transport: Pick<PeerTransport, 'isRefusing' | 'problemOf'>;
  readonly storage: StorageEngine;
  readonly space: DiskSpace;
  readonly host: ReplicaHost;
  readonly raft: RaftDriver;
  readonly admission: BootAdmission;
  readonly metadata: RaftMetadata;
  readonly session: Heartbeat;
  readonly segments: SegmentManager;
  readonly controller: Controller;
  readonly load: LoadMeter;
  readonly background: BackgroundBudget;
  readonly repair: Repair;
  readonly scrub: Scrub;
  readonly deletion: Deletion;
  readonly cleaner: Cleaner;
  readonly remote: RemoteAccess;
  readonly tiering: StoreJobs;
  /** How much longer to wait for nodes while any of them gets too little CPU. */
  readonly starvation: { readonly graceMs: number; readonly ownGraceMs: number };
  readonly drain: Drain;
  readonly health: Health;
}
