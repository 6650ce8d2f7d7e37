/**
 * SignalsTrue (Z7): the status, `doctor` and the metrics agree with the replicas on the disks, in
 * both directions. This looks at every segment on every machine, and at none of their reports.
 */
import { diagnose } from '../../../doctor/diagnose.ts';
import { NAMED_RANGES_MAX } from '../../../protocol/admin/replication.ts';
import type { RecordSet, ReplicationStatus } from '../../../protocol/admin/replication.ts';
import { clusterCountsOf } from '../../admin/metricsSnapshot.ts';
import { replicationOf } from '../../controller/liveness/failureDetector.ts';
import { healthOf } from '../../services/admin/health.ts';
import { isListed } from '../../state/mutableMetadata.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { partitionRecord } from '../../state/queries.ts';
import { isUploaded } from '../../state/tiering/remoteLog.ts';
import type { ReplicaPlace, SegmentRecord } from '../../state/types.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';
import { machineOf, metadataLeader } from '../stage.ts';
import { newestMetadata } from '../store/administration.ts';

/** How long the signals may differ from the disks. */
const DELAY_MS_MAX = 15_000;
const POLL_MS = 310;

interface SegmentTruth {
  readonly segment: SegmentRecord;
  readonly isShort: boolean;
  readonly records: 'readable' | 'offline' | 'lost';
}

/** Runs until the signals are right. @throws {Violation} if that takes too long. */
export async function checkSignals(cluster: SimCluster): Promise<void> {
  const deadlineMs = cluster.scheduler.nowMs + DELAY_MS_MAX;
  for (;;) {
    const problem = await cluster.settled(wrongSignal(cluster));
    if (problem === null) return;
    if (cluster.scheduler.nowMs > deadlineMs) throw new Violation('SignalsTrue', problem);
    await cluster.run(POLL_MS);
  }
}

/** What the running machines hold of each segment. */
export function truthOf(cluster: SimCluster): readonly SegmentTruth[] {
  const metadata = newestMetadata(cluster);
  return [...metadata.segments.values()].filter(isListed).map((segment) => {
    const { ensemble, endOffset, ackQuorum, baseOffset } = segment;
    const tails = ensemble.flatMap((place) => intactTail(cluster, segment, place) ?? []);
    const end = endOffset ?? tails.toSorted((a, b) => b - a)[ackQuorum - 1] ?? baseOffset;
    const count = tails.filter((tail) => tail >= end).length;
    const records =
      endOffset === null
        ? unsealedRecords(cluster, metadata, segment)
        : sealedRecords(cluster, metadata, segment);
    return { segment, records, isShort: count < replicationOf(metadata, segment).replicas };
  });
}

/** null if the disk is not running, or its replica is damaged. */
function intactTail(
  cluster: SimCluster,
  { segmentId, baseOffset }: SegmentRecord,
  { nodeId, diskId }: ReplicaPlace,
): number | null {
  const parts = machineOf(cluster, nodeId)?.parts;
  if (parts?.self.diskId !== diskId) return null;
  const replica = parts.storage.replica(segmentId);
  if (replica === undefined) return baseOffset;
  return replica.damage === null ? replica.tail : null;
}

function sealedRecords(
  cluster: SimCluster,
  metadata: IndexedMetadata,
  segment: SegmentRecord,
): SegmentTruth['records'] {
  const { ensemble, partialPlaces, baseOffset } = segment;
  const end = segment.endOffset ?? baseOffset;
  const partition = partitionRecord(metadata, segment.topic, segment.partition);
  const hasRecords = end > Math.max(baseOffset, partition?.logStartOffset ?? 0);
  const isHeld = ensemble.some((place) => (intactTail(cluster, segment, place) ?? 0) >= end);
  if (!hasRecords || isHeld || isUploaded(partition, segment)) return 'readable';
  const mayHold = (place: ReplicaPlace): boolean =>
    exists(metadata, place) && (intactTail(cluster, segment, place) ?? end) >= end;
  return [...ensemble, ...partialPlaces].some(mayHold) ? 'offline' : 'lost';
}

function unsealedRecords(
  cluster: SimCluster,
  metadata: IndexedMetadata,
  segment: SegmentRecord,
): SegmentTruth['records'] {
  const { ensemble, ackQuorum, state, leader } = segment;
  if (state === 'OPEN' && intactTail(cluster, segment, leader) !== null) return 'readable';
  // An acknowledged record may be on just those W disks.
  if (ensemble.filter((place) => !exists(metadata, place)).length >= ackQuorum) return 'lost';
  const absent = ensemble.filter((place) => intactTail(cluster, segment, place) === null);
  return absent.length >= ackQuorum ? 'offline' : 'readable';
}

function exists({ disks }: IndexedMetadata, { diskId }: ReplicaPlace): boolean {
  return disks.get(diskId)?.state === 'REGISTERED';
}

async function wrongSignal(cluster: SimCluster): Promise<string | null> {
  const { clock, parts } = metadataLeader(cluster) ?? {};
  if (!clock || !parts) return 'the metadata has no leader';
  const { status, facts } = await healthOf({ clock, ...parts });
  const gauges = await clusterCountsOf(parts, clock.wallMs());
  const truth = truthOf(cluster);
  const findings = diagnose(facts).map((one) => `${one.severity} ${one.what}`);
  const says = (pattern: RegExp): boolean => findings.some((text) => pattern.test(text));
  const said = {
    status: countsIn(status.replication),
    metrics: countsIn(gauges?.replication),
    doctor: [/^warning .* fewer live replicas/, /^critical .* offline:/, /^critical .* lost:/].map(
      says,
    ),
  };
  const counts = countsOf(truth);
  const { short, offline, lost } = counts;
  const doctor = [short > offline + lost, offline > 0, lost > 0];
  cluster.trace(null, `the disks have ${JSON.stringify(counts)}`);
  if (JSON.stringify(said) !== JSON.stringify({ status: counts, metrics: counts, doctor }))
    return `the disks have ${JSON.stringify(counts)}, but the signals are ${JSON.stringify(said)}`;
  const unnamed = truth.find(
    ({ segment, records }) =>
      records !== 'readable' && !names(status.replication?.[records], segment),
  );
  return unnamed ? `the offsets of segment ${unnamed.segment.segmentId} are not named` : null;
}

interface Counts extends Readonly<Record<'short' | 'offline' | 'lost', number>> {
  readonly isComplete: boolean;
}

function countsOf(truth: readonly SegmentTruth[]): Counts {
  const short = truth.filter(({ isShort }) => isShort).length;
  const offline = truth.filter(({ records }) => records === 'offline').length;
  const lost = truth.filter(({ records }) => records === 'lost').length;
  return { isComplete: short === 0, short, offline, lost };
}

function countsIn(replication: ReplicationStatus | undefined): Counts | null {
  if (replication === undefined) return null;
  const { state, underReplicated: short, offline, lost } = replication;
  return {
    isComplete: state === 'Complete',
    short,
    offline: offline.segments,
    lost: lost.segments,
  };
}

function names(set: RecordSet | undefined, segment: SegmentRecord): boolean {
  if (set === undefined) return false;
  const end = segment.endOffset ?? Infinity;
  const isNamed = set.ranges.some(
    ({ topic, partition, from, to }) =>
      topic === segment.topic &&
      partition === segment.partition &&
      from < end &&
      end <= (to ?? end),
  );
  return isNamed || set.rangeCount > NAMED_RANGES_MAX;
}
