/**
 * Counts the replicas of a whole cluster. Pure. It judges only the segments that the metadata or
 * the evidence casts doubt on, and those of topics with one replica.
 */
import { visitEach } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import type { SegmentId } from '../../../base/units.ts';
import { replicationStateOf } from '../../../protocol/admin/replication.ts';
import type { DiskRisk, ReplicationStatus } from '../../../protocol/admin/replication.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { isEmpty } from '../../state/queries.ts';
import type { NodeRecord, SegmentRecord } from '../../state/types.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { Dependencies } from '../placement/dependencies.ts';
import { locationOf } from '../placement/failureDomains.ts';
import type { Location } from '../placement/failureDomains.ts';
import { majority } from '../../raft/configuration.ts';
import { diskIn } from './evidence.ts';
import type { CensusEvidence } from './evidence.ts';
import { recordSetOf } from './recordSets.ts';
import type { SegmentRest } from './recordSets.ts';
import { judgeSegment } from './segmentVerdict.ts';
import type { SegmentVerdict } from './segmentVerdict.ts';

export interface ReplicaCount {
  readonly status: ReplicationStatus;
  readonly lost: readonly SegmentRest[];
  /** The under-replicated sealed segments that the loss of a domain would make unreadable. */
  readonly sealed: Dependencies;
}

/** What the segments say about the disk of one node. */
interface DiskTally {
  readonly node: NodeRecord;
  readonly location: Location;
  readonly irreplaceable: SegmentRest[];
  /** How many of those belong to topics with one replica. */
  unreplicated: number;
  /** A replica is missing that this disk does not account for. */
  areOthersShort: boolean;
}

/** Counts in slices, so it may see later metadata than the evidence. `remainingMs` stays null. */
export function* countReplicas(
  metadata: IndexedMetadata,
  evidence: CensusEvidence,
): Sliced<ReplicaCount> {
  const tally = new Tally(metadata, evidence);
  const seen = new Set<SegmentId>();
  yield* visitEach(suspects(metadata, evidence), (id) => {
    const segment = seen.has(id) ? undefined : metadata.segments.get(id);
    if (segment === undefined || !isListed(segment)) return;
    seen.add(id);
    tally.add(segment, judgeSegment(metadata, evidence, segment));
  });
  return yield* tally.result();
}

function* suspects(metadata: IndexedMetadata, evidence: CensusEvidence): Iterable<SegmentId> {
  yield* metadata.underReplicated;
  for (const [diskId, { condition, behind, tails, damaged }] of evidence) {
    if (condition === 'Reported') yield* [...behind, ...tails.keys(), ...damaged];
    else yield* metadata.segmentsByDisk.get(diskId) ?? [];
  }
  for (const { replication, partitions } of metadata.topics.values()) {
    if (replication.replicas > 1) continue;
    for (const { segments } of partitions) yield* [...segments];
  }
}

class Tally {
  readonly #metadata: IndexedMetadata;
  readonly #evidence: CensusEvidence;
  /** By disk id, in the order of the nodes. */
  readonly #disks = new Map<string, DiskTally>();
  readonly #unreadable = { Offline: [] as SegmentRest[], Lost: [] as SegmentRest[] };
  readonly #sealed = new Dependencies();
  /** The hosts without which every under-replicated segment so far has enough replicas. */
  readonly #redundantHosts = new Set<string>();
  readonly #counts = { underReplicated: 0, rebuilding: 0, rebuildingBytes: 0 };
  #lostUnreplicated = 0;

  constructor(metadata: IndexedMetadata, evidence: CensusEvidence) {
    this.#metadata = metadata;
    this.#evidence = evidence;
    for (const node of [...metadata.nodes.values()].sort((a, b) => a.nodeId - b.nodeId)) {
      const location = locationOf(metadata, node);
      this.#disks.set(node.diskId, {
        node,
        location,
        irreplaceable: [],
        unreplicated: 0,
        areOthersShort: false,
      });
      this.#redundantHosts.add(location.host);
    }
  }

  add(segment: SegmentRecord, verdict: SegmentVerdict): void {
    const { records, from, needed, missingCount } = verdict;
    const isUnreplicated = replicationOf(this.#metadata, segment).replicas === 1;
    for (const disk of needed.flatMap(({ diskId }) => this.#disks.get(diskId) ?? [])) {
      disk.irreplaceable.push({ segment, from });
      if (isUnreplicated) disk.unreplicated += 1;
    }
    if (isUnreplicated && records === 'Lost') this.#lostUnreplicated += 1;
    if (records !== 'Readable') this.#unreadable[records].push({ segment, from });
    if (missingCount > 0) this.#addShort(segment, verdict);
  }

  #addShort(segment: SegmentRecord, { holders, missingCount, rebuilders }: SegmentVerdict): void {
    this.#counts.underReplicated += 1;
    if (rebuilders.length > 0) this.#counts.rebuilding += 1;
    this.#counts.rebuildingBytes += rebuilders.length * (segment.sizeBytes ?? 0);
    for (const [id, disk] of this.#disks) {
      disk.areOthersShort ||=
        missingCount > 1 ||
        holders.some(({ diskId }) => diskId === id) ||
        rebuilders.some(({ diskId }) => diskId !== id);
    }
    const locations = holders.flatMap(({ diskId }) => this.#disks.get(diskId)?.location ?? []);
    this.#ruleOutHosts(locations, holders.length + missingCount);
    if (segment.state === 'SEALED' && !isEmpty(segment)) this.#sealed.add(locations, 1);
  }

  #ruleOutHosts(holders: readonly Location[], replicas: number): void {
    const needed = Math.min(majority(replicas), replicas - 1);
    for (const host of this.#redundantHosts) {
      const elsewhere = holders.filter((holder) => holder.host !== host);
      if (elsewhere.length < needed) this.#redundantHosts.delete(host);
    }
  }

  *result(): Sliced<ReplicaCount> {
    const conditionOf = ({ diskId }: NodeRecord): string =>
      diskIn(this.#evidence, diskId).condition;
    const nodes = [...this.#disks.values()].map(({ node }) => node);
    const absent = nodes.filter((node) => conditionOf(node) !== 'Reported');
    const absentHosts = absent.map(({ diskId }) => this.#disks.get(diskId)?.location.host);
    const disks: DiskRisk[] = [];
    for (const {
      node,
      location,
      irreplaceable,
      unreplicated,
      areOthersShort,
    } of this.#disks.values()) {
      disks.push({
        nodeId: node.nodeId,
        diskId: node.diskId,
        irreplaceable: yield* recordSetOf(irreplaceable),
        ...(unreplicated > 0 && { unreplicated }),
        areOthersComplete: !areOthersShort && absent.every((each) => each === node),
        isHostRedundant:
          this.#redundantHosts.has(location.host) &&
          absentHosts.every((host) => host === location.host),
      });
    }
    const found = {
      ...this.#counts,
      remainingMs: null,
      offline: yield* recordSetOf(this.#unreadable.Offline),
      lost: yield* recordSetOf(this.#unreadable.Lost),
      ...(this.#lostUnreplicated > 0 && { lostUnreplicated: this.#lostUnreplicated }),
      unreportedNodes: absent
        .filter((node) => conditionOf(node) === 'Unreported')
        .map(({ nodeId }) => nodeId),
      disks,
    };
    const status = { state: replicationStateOf(found), ...found };
    return { status, lost: this.#unreadable.Lost, sealed: this.#sealed };
  }
}
