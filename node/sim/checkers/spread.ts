/**
 * Labels the machines of a run that loses zones or hosts, and checks placements against these
 * labels. Every layout has three domains, so three replicas or voters never have to share one.
 * The bank raises replication factors beyond that, and those replicas must use all three.
 */
import { SeededRandom, pick } from '../../../base/system/random.ts';
import type { SegmentId } from '../../../base/units.ts';
import type { DomainKind } from '../../../protocol/admin/failureDomains.ts';
import { nodeOfServer } from '../../raft/types.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { RAISED_TOPICS } from '../bank/factorChanger.ts';
import { Violation } from '../history.ts';
import type { Property } from '../properties.ts';
import type { ScenarioKind } from '../scenarios.ts';
import type { SimCluster } from '../simCluster.ts';
import { machineOf, metadataLeader, shuffled } from '../stage.ts';

/** The domain of each of six machines. Uneven zones tempt the balancer to crowd the large one. */
const LAYOUTS = { zone: ['aabbcc', 'aaabbc', 'aaaabc'], host: ['aabbcc'] } as const;
const DOMAIN_COUNT = 3;
const RESTORED_MS_MAX = 60_000;
const POLL_MS = 500;
/** Long enough for the balancer to begin. */
const KEPT_MS = 5000;

type Nodes = readonly { readonly nodeId: number }[];

export class SpreadChecker {
  readonly #cluster: SimCluster;
  readonly #kind: DomainKind;
  readonly #seen = new Map<SegmentId, SegmentRecord>();
  #index = 0;

  /** Call it before the machines start. Returns null for a run without failure domains. */
  static of(
    cluster: SimCluster,
    scenarios: readonly ScenarioKind[],
    seed: number,
  ): SpreadChecker | null {
    if (scenarios.includes('loseZone')) return new SpreadChecker(cluster, 'zone', seed);
    return scenarios.includes('loseHost') ? new SpreadChecker(cluster, 'host', seed) : null;
  }

  constructor(cluster: SimCluster, kind: DomainKind, seed: number) {
    this.#cluster = cluster;
    this.#kind = kind;
    const random = new SeededRandom(seed);
    const layout = pick(random, LAYOUTS[kind]);
    for (const [at, machine] of shuffled(random, cluster.machines).entries()) {
      machine.location[kind] = layout.charAt(at);
    }
    cluster.onOpened((_machine, { metadata }) => {
      metadata.onApplied(({ index, segments }) => {
        if (index <= this.#index) return;
        this.#index = index;
        for (const id of segments) this.#checkChange(metadata.state, id);
      });
    });
  }

  /** Once faults have stopped, the spread must return and stay. @throws {Violation} */
  async check(): Promise<void> {
    for (let ms = 0; ms < RESTORED_MS_MAX && this.#crowded() !== null; ms += POLL_MS) {
      await this.#cluster.run(POLL_MS);
    }
    await this.#cluster.run(KEPT_MS);
    const crowded = this.#crowded();
    if (crowded === null) return;
    throw new Violation('SpreadRestored', `${crowded} are not in three ${this.#kind}s`);
  }

  #crowded(): string | null {
    const parts = metadataLeader(this.#cluster)?.parts;
    if (!parts) return 'the voters';
    const { voters } = parts.raft.status().configuration;
    const voting = voters.map(({ id }) => ({ nodeId: nodeOfServer(id) }));
    if (voters.length !== 3 || this.#domainCount(voting) < DOMAIN_COUNT) return 'the voters';
    const segment = [...parts.metadata.state.segments.values()].find(
      ({ state, ensemble }) => state !== 'DELETED' && this.#domainCount(ensemble) < DOMAIN_COUNT,
    );
    return segment ? `the replicas of ${segment.state} segment ${segment.segmentId}` : null;
  }

  #checkChange(metadata: IndexedMetadata, id: SegmentId): void {
    const before = this.#seen.get(id);
    const segment = metadata.segments.get(id);
    if (segment === undefined) return;
    this.#seen.set(id, segment);
    if (before?.state === 'SEALED') this.#checkCopy(metadata, before, segment);
    const { ensemble } = segment;
    const isShared = this.#domainCount(ensemble) < Math.min(ensemble.length, DOMAIN_COUNT);
    if (before === undefined && isShared && this.#knowsHosts(metadata)) {
      this.#report('HostsApart', `segment ${id} opens with two replicas on one host`);
    }
  }

  /** Checks the target of a repair or a move, if one has just been planned. */
  #checkCopy(metadata: IndexedMetadata, before: SegmentRecord, segment: SegmentRecord): void {
    const { segmentId, ensemble, partialPlaces } = segment;
    const target = partialPlaces[before.partialPlaces.length];
    if (target === undefined) return;
    const what = `segment ${segmentId} is copied to node ${target.nodeId}`;
    const from = metadata.moves.get(segmentId)?.from.diskId;
    const kept = ensemble.filter(
      ({ diskId }) => metadata.disks.get(diskId)?.state === 'REGISTERED',
    );
    if (metadata.underReplicated.has(segmentId)) {
      // A fourth replica need not wait until the third host has finished its copy.
      const underWay = RAISED_TOPICS.includes(segment.topic) ? before.partialPlaces : [];
      const isHostFree = this.#domainCount([...kept, ...underWay]) < DOMAIN_COUNT;
      const isShared = this.#domainCount([...kept, target]) === this.#domainCount(kept);
      if (isShared && isHostFree && this.#knowsHosts(metadata))
        this.#report('HostsApart', `${what}, whose host has a replica`);
      return;
    }
    const after = [...kept.filter(({ diskId }) => diskId !== from), target];
    if (this.#domainCount(after) < this.#domainCount(kept)) {
      this.#report('SpreadKept', `${what}, which leaves it in fewer ${this.#kind}s`);
    }
  }

  #knowsHosts({ hosts }: IndexedMetadata): boolean {
    return hosts.size === this.#cluster.machines.length;
  }

  #domainCount(nodes: Nodes): number {
    return new Set(
      nodes.map(({ nodeId }) => machineOf(this.#cluster, nodeId)?.location[this.#kind]),
    ).size;
  }

  #report(property: Property, message: string): void {
    this.#cluster.bugs.push(new Violation(property, message));
  }
}
