/** The two clusters of a mirror, and how their topics compare. */
import { isMirrored, isSameSource, isWalrusCluster } from '../../base/cluster/mirrors.ts';
import { within } from '../../base/scheduling/within.ts';
import { WalrusError } from '../../base/errors.ts';
import type { ConfigChanges } from '../../base/configs/storedConfigs.ts';
import type { MirroredTopic, MirroredTopics } from '../../protocol/client/mirrors.ts';
import type { AdminRequests } from '../../client/admin/adminRequests.ts';
import type { RegistryClient } from '../../client/registry/registryClient.ts';
import type { ClientWorld } from '../../client/world.ts';
import { mirroredConfigs } from '../configs.ts';
import { expected } from '../destination.ts';
import type { Destination } from '../destination.ts';
import type { Selection } from '../selection.ts';
import { isFailure } from '../source.ts';
import type { LedPartition, SourceClient, SourceCluster, SourceTopic } from '../source.ts';

/** A broker that takes longer for its high watermarks does not hold up those of the others. */
const ENDS_WAIT_MS = 4000;

export interface SourceRegistry {
  readonly registry: RegistryClient;
  /**
   * - flag: it is an obstacle that the destination's registry is off.
   * - properties: the schemas then stay where they are.
   * - source: nothing names a registry, so it is the one that a Walrus source may have.
   */
  readonly origin: 'flag' | 'properties' | 'source';
}

/** Whether the source has this registry. A Kafka broker is not asked. */
export async function isOffered(
  { registry, origin }: SourceRegistry,
  clusterId: string,
): Promise<boolean> {
  return origin !== 'source' || (isWalrusCluster(clusterId) && (await registry.isOn()));
}

export interface Sides {
  readonly world: ClientWorld;
  readonly source: SourceClient;
  readonly destination: Destination;
  readonly selection: Selection;
  /** The source through Walrus's own protocol. It connects only if the source is a Walrus. */
  readonly walrusSource?: AdminRequests;
  /** Absent if the user has said that schemas are not copied. */
  readonly schemas?: SourceRegistry | undefined;
}

/** By partition; undefined where it is unknown. */
export type Ends = readonly (number | undefined)[];

/** Whether a topic of the mirror's source is the one that was copied. */
export function isSameTopic({ mirror }: MirroredTopic, { topicId }: SourceTopic): boolean {
  return isSameSource(mirror.source, { ...mirror.source, topicId });
}

/** Whether a mirrored topic is selected, even if the source no longer has it. */
export function isSelected(selection: Selection, { topic, mirror }: MirroredTopic): boolean {
  return selection.hasTopic({
    name: topic,
    topicId: mirror.source.topicId,
    isInternal: false,
    partitions: [],
  });
}

/** Returns the selected copies of a source's topics, unless it has retired the original. */
export function mirrorsOf(
  selection: Selection,
  cluster: SourceCluster,
  { topics }: MirroredTopics,
): MirroredTopic[] {
  const offered = topicsByName(cluster);
  return topics.filter(
    (each) =>
      each.mirror.source.clusterId === cluster.clusterId &&
      isSelected(selection, each) &&
      (isMirrored(each.mirror) || offered.has(each.topic)),
  );
}

export function topicsByName({ topics }: SourceCluster): ReadonlyMap<string, SourceTopic> {
  return new Map(topics.map((each) => [each.name, each]));
}

/** Call it after the destination has responded. @throws {WalrusError} WRONG_CLUSTER */
export function checkDistinct({ clusterId }: SourceCluster, destination: Destination): void {
  if (clusterId !== destination.clusterId) return;
  throw new WalrusError(
    'WRONG_CLUSTER',
    `The source is the destination itself (cluster ${clusterId}): --from must name the cluster to copy`,
  );
}

/** The segment limits are left out while they have Kafka's defaults, which must undo others. */
export function configChanges(configs: ReadonlyMap<string, string>): ConfigChanges {
  return { 'segment.bytes': null, 'segment.ms': null, ...mirroredConfigs(configs).configs };
}

/** Reads high watermarks or log starts at the source, by topic name. */
export async function sourceOffsets(
  { source, world }: Sides,
  topics: readonly SourceTopic[],
  which: 'start' | 'end',
): Promise<ReadonlyMap<string, Ends>> {
  const found = new Map<LedPartition | undefined, number>();
  const byLeader = Map.groupBy(
    topics.flatMap((each) => each.partitions),
    (each) => each.leaderId,
  );
  const requests = [...byLeader.values()].map(async (led) => {
    for (const [at, result] of (await source.offsets(led, which)).entries())
      if (!isFailure(result)) found.set(led[at], result.offset);
  });
  await within(
    world.clock,
    ENDS_WAIT_MS,
    Promise.all(requests.map((each) => each.catch(expected))),
  );
  return new Map(
    topics.map(({ name, partitions }) => [name, partitions.map((led) => found.get(led))]),
  );
}

/** Reads where the copied records of a topic end. */
export async function copiedEnds({ destination }: Sides, topic: MirroredTopic): Promise<Ends> {
  return (await destination.describe(topic)).map((each) => each.endOffset ?? undefined);
}

/** The same. @throws {WalrusError} NOT_LEADER unless all are known. */
export async function knownEnds(sides: Sides, topic: MirroredTopic): Promise<Ends> {
  const ends = await copiedEnds(sides, topic);
  if (!ends.includes(undefined)) return ends;
  throw new WalrusError('NOT_LEADER', 'a partition has no open segment here');
}

/** Returns the partitions that are not known to have reached their targets. */
export function partitionsBehind(ours: Ends, targets: Ends): number[] {
  return targets.flatMap((target, at) => ((ours[at] ?? 0) >= (target ?? Infinity) ? [] : at));
}
