/**
 * The nodes of a cluster as its operator sees them: disks, members, one metadata leader, and
 * answers as the admin API gives them (protocol/admin). Says what was done to them that must not be
 * done.
 */
import { FEATURE_LEVEL_MAX } from '../../../base/cluster/features.ts';
import type { StorageQuota } from '../../../base/cluster/storageQuotas.ts';
import type { Team } from '../../../base/cluster/teams.ts';
import { acrossHosts, modelDomains, sharedDomains } from './domains.ts';
import { withPlainReport } from './plainReport.ts';
import { ModelRecords } from './records.ts';
import { ModelSoleReplicas } from './soleReplicas.ts';
import type {
  BootstrapRequest,
  ClusterStatus,
  MemberStatus,
  NodeStatus,
  RefusalReason,
  Verdict,
} from '../../../protocol/admin/types.ts';

interface ModelDisk {
  readonly diskId: string;
  readonly clusterId: string;
  isMember: boolean;
  /** It was decommissioned, and never joins again. */
  hasLeft: boolean;
}

interface ModelProcess {
  /** Ticks until the leader has registered its start; only then it serves. */
  registering: number;
  /** Ticks until it has what the others have. */
  behind: number;
  /** By hand; until it is restarted. */
  isDraining: boolean;
}

/** A promise of the operator that it broke. */
export interface Violation {
  readonly property: Property;
  readonly detail: string;
}

export type Property =
  | 'BeginsOnce'
  | 'EmptiesFirst'
  | 'GrowsWhole'
  | 'KeepsItsHost'
  | 'LeaderMovesFirst'
  | 'NotesThatItBegins'
  | 'NeverShrinks'
  | 'NoRefusedRestart'
  | 'OneCopyMissing'
  | 'PausedRestartsNobody'
  | 'ReadyIsTrue'
  | 'ScalesFromWhatIs'
  | 'StopsWhereItFails'
  | 'GivesUpOnlyLost'
  | 'VotersAreThere'
  | 'VolumesKeepTheirCluster';

/** How long a node that has started or joined takes to catch up, in ticks. */
const CATCH_UP_TICKS = 3;
/** How many copies a node has to give away when it leaves; one goes in a tick. */
const COPIES = 5;
/** How long a member that has started waits for the leader. */
const REGISTER_TICKS = 1;

const SEGMENTS = { open: 0, recovering: 0, sealed: 0, underReplicated: 0 };

export class ModelNodes {
  readonly violations: Violation[] = [];
  /** The nodes refuse every restart, for a reason of their own: a segment would lose its quorum. */
  isRefusing = false;
  /**
   * Open segments without their quorum, though all nodes are up: a link between two of them is cut.
   */
  unavailable = 0;
  /** Partitions that refuse records because too few disks have room. */
  full = 0;
  readonly diskTroubles = new Map<number, 'Low' | 'Full' | 'Slow'>();
  /** What clients outside are told for each node, by the listener's name. */
  readonly listeners = new Map<number, Readonly<Record<string, string>>>();
  readonly zones = new Map<number, string>();
  /** The shared hosts, by disk id. Other disks have a host of their own. */
  readonly hosts = new Map<string, string>();
  /** Voters that crowd a shared host; null: they are spread. */
  pinnedVoters: readonly number[] | null = null;
  /** Nobody catches up. */
  isSlow = false;
  /** What the nodes tell is from memory, in which every member is alive. */
  hasStaleStatus = false;
  /** Who has been told to stop, and answers still. */
  readonly stopping = new Set<number>();
  /** The leader's survey of failure domains. */
  survey: 'Done' | 'Running' = 'Done';
  /** Nobody is taken in as a member. */
  isClosed = false;
  /** Why the cluster lets no node go; null: it does. */
  departureRefusal: RefusalReason | null = null;
  /** The copies that leaving nodes still have. */
  readonly #leaving = new Map<number, number>();
  /** Wanted: at most so many nodes vote on the metadata. */
  #metadataVoters = 5;
  /** Who votes; a tick brings it one nearer to what is wanted. */
  #voters: readonly number[] = [];
  readonly #disks = new Map<number, ModelDisk>();
  readonly #processes = new Map<number, ModelProcess>();
  /** Disks that the cluster still counts on, of nodes that have another one by now. */
  readonly #former = new Map<number, string>();
  /** The most replicas that a topic asks for. */
  replicasMax = 1;
  versionOf: (ordinal: number) => string = () => '1';
  featureLevel: number = FEATURE_LEVEL_MAX;
  teams: readonly Team[] = [];
  /** Whether an operator has generated the password of a user, by name. */
  readonly generated = new Map<string, boolean>();
  storageQuotas: readonly StorageQuota[] = [];
  /** Segments of which each disk has the only copy. */
  soleCopies = 0;
  /** Segments that lack a copy; the nodes make one in a tick. */
  #underReplicated = 0;
  /** Disks on which the cluster was begun: never more than one. */
  readonly #begunOn = new Set<string>();
  #leader: number | null = null;
  #epoch = 0;
  #diskCount = 0;
  /** null until `fill`: missing replicas are only counted. */
  records: ModelRecords | null = null;
  readonly sole = new ModelSoleReplicas();
  /** The ids of members that have joined from outside the StatefulSet. */
  strangers: readonly number[] = [];
  readonly #cluster: { readonly namespace: string; readonly name: string };

  constructor(cluster: { readonly namespace: string; readonly name: string }) {
    this.#cluster = cluster;
  }

  /** Stores segments with three replicas, which are tracked disk by disk from now on. */
  fill(segmentCount: number): ModelRecords {
    this.records = new ModelRecords(this.#memberStatuses(), segmentCount);
    return this.records;
  }

  /** What a node exits with while the cluster counts on its former disk; otherwise null. */
  refusalOf(ordinal: number): string | null {
    const former = this.#former.get(ordinal);
    if (former === undefined || this.lostDisks.has(former)) return null;
    return `walrus: Node ${ordinal} is registered with disk ${former}, not with a new one`;
  }

  get leader(): number | null {
    return this.#leader;
  }

  get disks(): ReadonlyMap<number, Readonly<ModelDisk>> {
    return this.#disks;
  }

  get voterCount(): number {
    return this.#voters.length;
  }

  get members(): readonly number[] {
    const members = [...this.#disks].filter(([, disk]) => disk.isMember);
    return [...members.map(([ordinal]) => ordinal), ...this.#former.keys()];
  }

  isMember(ordinal: number): boolean {
    return this.#disks.get(ordinal)?.isMember === true;
  }

  /** Serves: it runs, and is part of the cluster. */
  isUp(ordinal: number): boolean {
    return this.#processes.get(ordinal)?.registering === 0 && this.isMember(ordinal);
  }

  isCaughtUp(ordinal: number): boolean {
    if (this.records?.lagging.has(this.#disks.get(ordinal)?.diskId ?? '') === true) return false;
    return this.isUp(ordinal) && this.#processes.get(ordinal)?.behind === 0;
  }

  /** A pod finds its volume, or a new one. */
  mount(ordinal: number, clusterId: string): Readonly<ModelDisk> {
    let disk = this.#disks.get(ordinal);
    if (disk === undefined) {
      this.#diskCount += 1;
      const diskId = `disk-${this.#diskCount}`;
      disk = { diskId, clusterId, isMember: false, hasLeft: false };
      this.#disks.set(ordinal, disk);
    }
    if (disk.clusterId !== clusterId) this.broken('VolumesKeepTheirCluster', `node ${ordinal}`);
    return disk;
  }

  start(ordinal: number): void {
    if (this.#processes.has(ordinal)) return;
    const registering = this.isMember(ordinal) ? REGISTER_TICKS : 0;
    this.#processes.set(ordinal, { registering, behind: CATCH_UP_TICKS, isDraining: false });
  }

  drain(ordinal: number): void {
    const running = this.#processes.get(ordinal);
    if (running !== undefined) running.isDraining = true;
  }

  /** It falls behind the others, for a moment. */
  lag(ordinal: number): void {
    const running = this.#processes.get(ordinal);
    if (running !== undefined) running.behind = CATCH_UP_TICKS;
  }

  stop(ordinal: number): void {
    this.#processes.delete(ordinal);
    this.sole.requests.delete(ordinal);
    this.#elect();
  }

  loseDisk(ordinal: number): void {
    this.#disks.delete(ordinal);
    this.#leaving.delete(ordinal);
    this.#voters = this.#voters.filter((voter) => voter !== ordinal);
    this.stop(ordinal);
  }

  /** Its volume is another one. Only when the former disk is lost, the node can join with that. */
  changeDisk(ordinal: number): void {
    const { diskId = '', isMember = false } = this.#disks.get(ordinal) ?? {};
    this.loseDisk(ordinal);
    // The node stays a member until it registers its new disk, which matters only with records.
    if (!isMember || (this.lostDisks.has(diskId) && this.records === null)) return;
    this.#former.set(ordinal, diskId);
    this.#underReplicated = COPIES;
  }

  /** The operator deletes the volume of a node. */
  checkVolume(ordinal: number): void {
    const { diskId = '', isMember = false } = this.#disks.get(ordinal) ?? {};
    if (!isMember || this.lostDisks.has(diskId)) return;
    const others = this.members.filter((member) => member !== ordinal);
    const isLagging = this.records?.lagging.has(diskId) === true;
    if (others.length >= this.replicasMax && !isLagging)
      this.broken('EmptiesFirst', `node ${ordinal}`);
    const isShort = this.#underReplicated > 0 && this.records === null;
    if (isShort || others.some((other) => !this.isCaughtUp(other)))
      this.broken('OneCopyMissing', `the volume of node ${ordinal}, while others lack copies`);
  }

  /** null: done; else why not. */
  setLeaving(ordinal: number, isLeaving: boolean): RefusalReason | null {
    if (this.#leader === null) return 'NoLeader';
    if (!this.isMember(ordinal)) return 'UnknownNode';
    if (!isLeaving) this.#leaving.delete(ordinal);
    else if (this.departureRefusal !== null) return this.departureRefusal;
    else if (this.members.length <= this.replicasMax) return 'NotEnoughNodes';
    else if (!this.#leaving.has(ordinal)) this.#leaving.set(ordinal, COPIES);
    return null;
  }

  /** Disks that the cluster has given up. */
  readonly lostDisks = new Set<string>();

  /** A node of the cluster has to be down before its disk can be given up. */
  markDiskLost(diskId: string): void {
    const [ordinal = 0] = [...this.#disks].find(([, disk]) => disk.diskId === diskId) ?? [];
    if (this.isUp(ordinal)) this.broken('GivesUpOnlyLost', `node ${ordinal} serves`);
    this.lostDisks.add(diskId);
  }

  /** The nodes that are leaving, and the copies that each still has. */
  get leaving(): ReadonlyMap<number, number> {
    return this.#leaving;
  }

  /** The cluster is gone with its disks: another one may begin. */
  forget(): void {
    this.#disks.clear();
    this.#processes.clear();
    this.#begunOn.clear();
    this.#leaving.clear();
    this.#former.clear();
    this.#voters = [];
    this.#elect();
  }

  /** Nodes come a step further. */
  tick(): void {
    for (const [ordinal, running] of this.#processes) {
      const disk = this.#disks.get(ordinal);
      if (running.registering > 0) running.registering -= 1;
      if (disk === undefined || this.#leader === null) continue;
      if (!disk.isMember) this.#join(ordinal, disk, running);
      else if (running.behind > 0 && !this.isSlow) running.behind -= 1;
    }
    for (const [ordinal, copies] of this.#leaving) this.#moveAway(ordinal, copies);
    this.#copy();
    this.#changeVoters();
    if (this.hosts.size > 0) this.#spreadVoters();
    this.#elect();
  }

  #spreadVoters(): void {
    if (!this.members.every((ordinal) => this.isUp(ordinal))) return;
    const spread = acrossHosts(this.#memberStatuses()).slice(0, this.#voters.length);
    this.#voters = this.pinnedVoters ?? spread.map(({ nodeId }) => nodeId);
  }

  #copy(): void {
    const isWhole = this.members.every((ordinal) => this.isCaughtUp(ordinal));
    if (isWhole && this.#underReplicated > 0) this.#underReplicated -= 1;
    if (this.#leader === null || this.records === null) return;
    const members = this.#memberStatuses();
    this.records.tick(members);
    this.sole.tick(members, this.#leader);
  }

  #moveAway(ordinal: number, copies: number): void {
    const disk = this.#disks.get(ordinal);
    if (this.#leader === null || disk === undefined) return;
    if (copies > 0) {
      this.#leaving.set(ordinal, copies - 1);
      return;
    }
    this.records?.handOver(disk.diskId, this.#memberStatuses());
    Object.assign(disk, { isMember: false, hasLeft: true });
    this.#leaving.delete(ordinal);
    this.#voters = this.#voters.filter((voter) => voter !== ordinal);
  }

  /** null: it cannot be asked. */
  nodeStatus(ordinal: number): NodeStatus | null {
    const disk = this.#disks.get(ordinal);
    if (!this.#processes.has(ordinal) || disk === undefined) return null;
    const { diskId, clusterId } = disk;
    return {
      nodeId: ordinal,
      diskId,
      clusterId,
      version: this.versionOf(ordinal),
      phase: this.#phaseOf(ordinal),
      isDiskReadOnly: false,
      startedAtMs: 0,
      evacuating: this.sole.requests.get(ordinal) ?? [],
    };
  }

  /** As any node that serves says it; null: none does. */
  clusterStatus(): ClusterStatus | null {
    const { members } = this;
    const serving = members.filter((ordinal) => this.isUp(ordinal));
    const clusterId = this.#disks.get(serving[0] ?? 0)?.clusterId;
    if (clusterId === undefined) return null;
    const nodes = this.#memberStatuses();
    const failureDomains =
      this.hosts.size > 0 ? sharedDomains(nodes) : modelDomains(members, serving);
    const status: ClusterStatus = {
      clusterId,
      epoch: this.#epoch,
      leader: { nodeId: this.#leader, isFresh: this.#leader !== null },
      metadataVoters: this.#metadataVoters,
      topics: 0,
      featureLevel: this.featureLevel,
      teams: this.teams,
      storageQuotas: this.storageQuotas,
      replicasMax: this.replicasMax,
      segments: {
        ...SEGMENTS,
        underReplicated: this.#underReplicated,
        unavailable: this.unavailable,
        full: this.full,
      },
      nodes: [...nodes, ...this.strangers.map((nodeId) => this.#memberStatus(nodeId))],
      limits: {},
      ...(this.survey === 'Done' ? { failureDomains } : {}),
    };
    return this.sole.describe(this.records?.describe(status) ?? withPlainReport(status));
  }

  /** As the nodes decide it: everybody else must be there. */
  verdict(ordinal: number): Verdict {
    const epoch = this.#epoch;
    const refused = (reason: RefusalReason): Verdict => {
      return { isAllowed: false, epoch, reason, message: `refused for ${reason}` };
    };
    if (this.#leader === null) return refused('NoLeader');
    if (this.isRefusing) return refused('SegmentQuorum');
    const others = this.members.filter((member) => member !== ordinal);
    const isAllowed = others.every((other) => this.isCaughtUp(other) && !this.#isDraining(other));
    return isAllowed ? { isAllowed, epoch, message: '' } : refused('AnotherNodeIsDown');
  }

  /** null: done; else why not. */
  bootstrap(ordinal: number, { clusterId, diskId }: BootstrapRequest): RefusalReason | null {
    const disk = this.#disks.get(ordinal);
    if (disk?.diskId !== diskId || disk.clusterId !== clusterId) return 'OtherDisk';
    if (this.#leader !== null && !disk.isMember) return 'AlreadyBootstrapped';
    this.#begunOn.add(diskId);
    if (this.#begunOn.size > 1) {
      this.broken('BeginsOnce', `on ${[...this.#begunOn].join(' and ')}`);
    }
    disk.isMember = true;
    if (this.#voters.length === 0) this.#voters = [ordinal];
    this.#elect();
    return null;
  }

  /** null: done; else why not. */
  setVoters(count: number, epoch: number): RefusalReason | null {
    if (epoch !== this.#epoch) return 'StaleEpoch';
    const whole = this.members.filter((ordinal) => this.isCaughtUp(ordinal)).length;
    if (whole < count) this.broken('VotersAreThere', `${count} voters, with ${whole} whole nodes`);
    if (this.members.length < count) return 'NotEnoughNodes';
    this.#metadataVoters = count;
    return null;
  }

  transferLeadership(epoch: number, to: number | null = null): RefusalReason | null {
    if (epoch !== this.#epoch) return 'StaleEpoch';
    const successor =
      to ?? this.#voters.find((ordinal) => this.isUp(ordinal) && ordinal !== this.#leader);
    if (successor === undefined) return 'AnotherNodeIsDown';
    this.#leader = successor;
    this.#epoch += 1;
    return null;
  }

  /** The operator restarts it; `isAsked`: it was told that it may. */
  checkRestart(ordinal: number, isAsked: boolean): void {
    if (!this.isUp(ordinal)) return;
    if (!isAsked)
      this.broken('NoRefusedRestart', `node ${ordinal} serves, and was not asked about`);
    const verdict = this.verdict(ordinal);
    if (!verdict.isAllowed) {
      this.broken('NoRefusedRestart', `node ${ordinal}: ${verdict.reason}`);
    }
    if (ordinal === this.#leader && this.#voters.length > 1) {
      this.broken('LeaderMovesFirst', `node ${ordinal} leads the metadata`);
    }
  }

  /** The shared host of a node; undefined if it has its own. */
  hostOf(ordinal: number): string | undefined {
    return this.#memberStatus(ordinal).host;
  }

  checkScale(from: number, to: number): void {
    // Who has had a volume may be a member, or about to be one.
    const lost = Array.from({ length: Math.max(0, from - to) }, (_, index) => to + index + 1);
    if (lost.some((ordinal) => this.#disks.get(ordinal)?.hasLeft === false))
      this.broken('NeverShrinks', `${from} to ${to}`);
    const hasBegun = this.members.length > 0;
    // Volumes that are there already: a cluster that is made again.
    if (to <= from || !hasBegun || this.#disks.has(to)) return;
    const isWhole = Array.from({ length: from }, (_, index) => index + 1).every((ordinal) =>
      this.isCaughtUp(ordinal),
    );
    if (to !== from + 1) this.broken('GrowsWhole', `${from} to ${to} at once`);
    if (!isWhole) this.broken('GrowsWhole', `${from} to ${to}, while somebody is not caught up`);
  }

  broken(property: Property, detail: string): void {
    this.violations.push({ property, detail });
  }

  /** The leader knows it before it has heard from it as a member. */
  #join(ordinal: number, disk: ModelDisk, running: ModelProcess): void {
    if (this.isClosed || disk.hasLeft) return;
    const former = this.#former.get(ordinal);
    if (former !== undefined && !this.lostDisks.has(former)) return;
    this.#former.delete(ordinal);
    disk.isMember = true;
    running.registering = REGISTER_TICKS;
  }

  /** The leader keeps its vote. */
  #changeVoters(): void {
    const { members } = this;
    const odd = members.length - (members.length % 2 === 0 ? 1 : 0);
    const wanted = Math.min(this.#metadataVoters, Math.max(1, odd));
    if (this.#leader === null || this.#voters.length === wanted) return;
    const isSurplus = (ordinal: number): boolean => ordinal !== this.#leader;
    if (this.#voters.length > wanted) {
      const demoted = this.#voters.findLast(isSurplus);
      this.#voters = this.#voters.filter((voter) => voter !== demoted);
      return;
    }
    const next = members.find((each) => this.isUp(each) && !this.#voters.includes(each));
    if (next !== undefined) this.#voters = [...this.#voters, next];
  }

  #phaseOf(ordinal: number): NodeStatus['phase'] {
    if (this.stopping.has(ordinal)) return 'Stopping';
    if (this.#disks.get(ordinal)?.hasLeft === true) return 'Removed';
    if (!this.isMember(ordinal)) return 'Joining';
    if (!this.isUp(ordinal)) return 'Registering';
    return this.#isDraining(ordinal) ? 'Draining' : 'Serving';
  }

  #isDraining(ordinal: number): boolean {
    return this.#processes.get(ordinal)?.isDraining === true;
  }

  #memberStatuses(): readonly MemberStatus[] {
    return this.members.map((ordinal) => this.#memberStatus(ordinal));
  }

  #memberStatus(nodeId: number): MemberStatus {
    const diskId = this.#former.get(nodeId) ?? this.#disks.get(nodeId)?.diskId ?? '';
    const { namespace, name } = this.#cluster;
    return {
      nodeId,
      diskId,
      host: this.hosts.get(diskId) ?? `own-${nodeId}`,
      zone: this.zones.get(nodeId) ?? '',
      version: this.versionOf(nodeId),
      peerAddress: this.strangers.includes(nodeId)
        ? '192.0.2.66:6001'
        : `${name}-${nodeId}.${name}-nodes.${namespace}.svc:6001`,
      clientAddress: '',
      httpAddress: '',
      listeners: this.listeners.get(nodeId) ?? {},
      isAlive: this.hasStaleStatus || this.isUp(nodeId),
      isDraining: this.#isDraining(nodeId),
      isDiskWritable: true,
      ...(this.lostDisks.has(diskId) ? { isDiskLost: true } : {}),
      ...this.#diskOf(nodeId),
      role: this.#roleOf(nodeId, diskId),
      // Only the leader knows it.
      isCaughtUp: this.#leader !== null && this.isCaughtUp(nodeId),
      ledSegments: 0,
      replicas: 0,
      incompleteReplicas: 0,
    };
  }

  #roleOf(nodeId: number, diskId: string): MemberStatus['role'] {
    if (this.lostDisks.has(diskId)) return 'None';
    return this.#voters.includes(nodeId) ? 'Voter' : 'Learner';
  }

  #diskOf(nodeId: number): Pick<MemberStatus, 'disk'> {
    const trouble = this.diskTroubles.get(nodeId);
    if (trouble === undefined) return {};
    const fullReason = trouble === 'Full' ? `The disk of node ${nodeId} is full` : '';
    const isSlow = trouble === 'Slow';
    const space = isSlow ? 'Enough' : trouble;
    return {
      disk: { freeBytes: 0, secondsUntilFull: null, syncMs: null, fullReason, isSlow, space },
    };
  }

  #elect(): void {
    const voters = this.#voters;
    const up = voters.filter((ordinal) => this.isUp(ordinal));
    const hasQuorum = up.length * 2 > voters.length;
    if (!hasQuorum) this.#leader = null;
    else if (this.#leader === null || !up.includes(this.#leader)) {
      this.#leader = up[0] ?? null;
      this.#epoch += 1;
    }
  }
}
