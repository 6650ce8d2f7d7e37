/**
 * Finds nodes that run, but are unwell (docs/adr/0340). Each node probes its peers over the
 * connections that carry records, and reports the time that it loses. The metadata leader degrades
 * a node that is much worse than the others. Safety depends on none of this.
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { PeerTransport } from '../../../base/system/network.ts';
import { untilNextMultiple } from '../../../base/scheduling/timeGrid.ts';
import type { NodeId } from '../../../base/units.ts';
import {
  REPORT_HEALTH,
  encodeProbe,
  senderHasLease,
  senderHasSmallWriters,
} from '../../../protocol/peer/health.ts';
import type { DegradedNode, HealthEvidence } from '../../../protocol/peer/health.ts';
import type { NodeTiming } from '../../config/timing.ts';
import type { Metadata, NodeRecord } from '../../state/types.ts';
import type { Starvation } from '../starvation.ts';
import { Assessor } from './assessor.ts';
import type { AssessorOptions } from './assessor.ts';
import { LinkWatch } from './linkWatch.ts';
import { OwnDelays } from './ownDelays.ts';
import { Probation } from './probation.ts';
import { SmallWriters } from './smallWriters.ts';
import { limitOfMost, stalledLinks } from './verdict.ts';
import type { Link, Observations } from './verdict.ts';

/** A probe is due every second sample, so three silent ones are a stall. */
const PERIOD = { sampleMs: 200, stallMs: 600 };
const SAMPLES_PER_PROBE = 2;
const SAMPLES_PER_FULL_PROBE = 16;
/** The lost time that makes a node unwell, unless the session timeout is longer. */
const LOST_MS_MIN = 2500;
/** With nothing to report, a node still measures its round trips this often. */
const SAMPLES_PER_IDLE_REPORT = 10;
/** The metadata leader repeats its verdict five times within this many samples. */
const UNCONFIRMED_SAMPLES_MAX = 10;
/** How long a report counts. */
const REPORT_MS_MAX = 1500;
/** A link that is silent for this long gets new connections. TCP's own backoff reaches minutes. */
const RECONNECT_MS = 3000;
/** How long a degraded node has to hand over its work and its clients, before it is bypassed. */
export const HANDOVER_MS_MAX = 3000;

export interface HealthOptions extends AssessorOptions {
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly metadata: {
    readonly state: Metadata;
    readonly isLeader: boolean;
    readonly leaderAddress: string | null;
  };
  readonly session: { readonly isFresh: boolean; readonly aliveNodeIds: ReadonlySet<NodeId> };
  readonly starvation: Pick<Starvation, 'graceMs' | 'requestedMs'>;
  readonly storage: { readonly syncAgeMs: number };
  readonly raft: { readonly syncAgeMs: number };
  readonly timing: Pick<NodeTiming, 'sessionTimeoutMs' | 'leaderlessMs'>;
  /** The CPU time that the process has used so far. */
  readonly cpuMs?: () => number;
}

export class Health {
  readonly smallWriters = new SmallWriters();
  readonly #options: HealthOptions;
  readonly #delays = new OwnDelays();
  readonly #probation = new Probation((id) => this.#bootEpochOf(id));
  readonly #assessor: Assessor;
  /** By peer. */
  readonly #links = new Map<number, LinkWatch>();
  /** By sender, this node included. */
  readonly #reports = new Map<
    number,
    { readonly evidence: HealthEvidence; readonly atMs: number }
  >();
  readonly #listeners: (() => void)[] = [];
  /** The nodes that the log has last called degraded. */
  #logged: readonly number[] = [];
  /** Since when this node has lacked a lease that others may have. */
  #leftOutMs: number | null = null;
  /** The samples with a lease since a metadata leader has last named degraded nodes. */
  #unconfirmedCount = 0;
  #sampleCount = 0;
  #timer: Timer | null = null;

  constructor(options: HealthOptions) {
    this.#options = options;
    this.#assessor = new Assessor(options, this.#probation);
    const { rpc, clock, metadata } = options;
    rpc.handle(REPORT_HEALTH, ({ evidence, degraded }, { nodeId }) => {
      const atMs = clock.monotonicMs();
      // Without probes of its own yet, a response would make this node's links look stalled.
      if (!this.#links.has(nodeId))
        throw new WalrusError('METADATA_UNAVAILABLE', 'This node does not watch that peer yet');
      this.#links.get(nodeId)?.noteRunning();
      if (isEmpty(evidence)) this.#reports.delete(nodeId);
      else this.#reports.set(nodeId, { evidence, atMs });
      if (degraded.length > 0 && !metadata.isLeader) {
        this.#probation.adopt(degraded, atMs);
        this.#unconfirmedCount = 0;
      }
      return null;
    });
  }

  /** @returns null unless the node is degraded. */
  degraded(nodeId: number): DegradedNode | null {
    return this.#probation.of(nodeId, this.#options.clock.monotonicMs());
  }

  isDegraded(nodeId: number): boolean {
    return this.degraded(nodeId) !== null;
  }

  /** Whether nobody should wait for the node any longer. */
  isBypassed(nodeId: number): boolean {
    return (this.degraded(nodeId)?.ageMs ?? 0) >= HANDOVER_MS_MAX;
  }

  /** Whether this node has had no lease for longer than an election, while others may serve. */
  get isCutOff(): boolean {
    const { clock, timing, starvation } = this.#options;
    if (this.#leftOutMs === null) return false;
    return clock.monotonicMs() - this.#leftOutMs >= timing.leaderlessMs + starvation.graceMs;
  }

  /** The stalled links, except those that a dead or degraded node explains. */
  stalledLinks(): Link[] {
    const isSuspect = (id: number): boolean => (this.degraded(id)?.symptom ?? 'Link') !== 'Link';
    return stalledLinks(this.#observations(this.#running().filter((id) => !isSuspect(id))));
  }

  /** A node that cannot reach the metadata leader counts as dead, but others still hear it. */
  #running(): number[] {
    const { metadata, session } = this.#options;
    const isHeard = (id: number): boolean =>
      [...session.aliveNodeIds].some((observer) => {
        const links = this.#reports.get(observer)?.evidence.links ?? [];
        return !links.some(({ nodeId, silentMs }) => nodeId === id && silentMs > 0);
      });
    return [...metadata.state.nodes.keys()].filter(isHeard);
  }

  /** Calls back five times a second. */
  onSample(listener: () => void): void {
    this.#listeners.push(listener);
  }

  noteProbe(nodeId: number, probe: Uint8Array): void {
    this.#links.get(nodeId)?.noteProbe(senderHasLease(probe));
    if (senderHasSmallWriters(probe)) this.smallWriters.notePeerReport();
  }

  start(): void {
    const { clock } = this.#options;
    const delayMs = untilNextMultiple(clock, PERIOD.sampleMs);
    const dueMs = clock.monotonicMs() + delayMs;
    this.#timer = clock.setTimer(delayMs, () => {
      this.start();
      this.#sample(dueMs);
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #sample(dueMs: number): void {
    const { clock, metadata, self, storage, raft, cpuMs = () => 0 } = this.#options;
    const nowMs = clock.monotonicMs();
    const syncAgeMs = Math.max(storage.syncAgeMs, raft.syncAgeMs);
    const peers = [...metadata.state.nodes.values()].filter((one) => one.nodeId !== self.nodeId);
    this.#sampleCount += 1;
    this.smallWriters.advance(PERIOD.sampleMs);
    this.#forget(peers, nowMs);
    this.#delays.add({ nowMs, lateMs: nowMs - dueMs, cpuMs: cpuMs(), syncAgeMs });
    const links = peers.flatMap((peer) => this.#sampleLink(peer, nowMs));
    const evidence = { ...this.#delays.totals(nowMs), links };
    if (isEmpty(evidence)) this.#reports.delete(self.nodeId);
    else this.#reports.set(self.nodeId, { evidence, atMs: nowMs });
    this.#leftOutMs = this.#isLeftOut(peers) ? (this.#leftOutMs ?? nowMs) : null;
    this.#updateVerdict(nowMs);
    // U5: a leader that has degraded itself may no longer lead at the next sample.
    const hasNews = this.#logChanges(nowMs) && metadata.isLeader;
    const isProbeDue = this.#sampleCount % SAMPLES_PER_PROBE === 0;
    if (isProbeDue) this.#sendProbes(peers);
    if (hasNews || (isProbeDue && this.#isReportDue())) this.#sendReports(peers, evidence, nowMs);
    for (const listener of this.#listeners) listener();
  }

  /** Drops old reports, and what was seen of processes that have ended. */
  #forget(peers: readonly NodeRecord[], nowMs: number): void {
    const processes = new Set(peers.map((peer) => this.#processOf(peer)));
    for (const [id, { process }] of this.#links) {
      if (processes.has(process)) continue;
      this.#links.delete(id);
      this.#reports.clear();
    }
    // A node without a report counts as well, but a starved one sends and reads them late.
    const ageMsMax = REPORT_MS_MAX + this.#options.starvation.graceMs;
    for (const [id, { atMs }] of this.#reports)
      if (nowMs - atMs >= ageMsMax) this.#reports.delete(id);
  }

  /** @returns the evidence against the link, if there is any. */
  #sampleLink(peer: NodeRecord, nowMs: number): HealthEvidence['links'] {
    const { transport, self } = this.#options;
    const { nodeId, peerAddress } = peer;
    const link = this.#links.getOrInsertComputed(
      nodeId,
      () => new LinkWatch(this.#processOf(peer)),
    );
    link.sample(transport.receivedBytes?.(peerAddress) ?? 0, nowMs, PERIOD);
    const told = this.#reports
      .get(nodeId)
      ?.evidence.links.find((one) => one.nodeId === self.nodeId);
    const isStuck = Math.max(link.silentMs, told?.silentMs ?? 0) >= RECONNECT_MS;
    if (isStuck) transport.reconnect?.(peerAddress);
    const lostMs = link.lost.totalMs(nowMs);
    const silentMs = link.silentMs < PERIOD.stallMs ? 0 : link.silentMs;
    return lostMs + silentMs === 0 ? [] : [{ nodeId, lostMs, silentMs }];
  }

  /** If most nodes are known to be stopped or to lack a lease, clients have nowhere to go. */
  #isLeftOut(peers: readonly NodeRecord[]): boolean {
    const { session, transport } = this.#options;
    if (session.isFresh) return false;
    const alike = peers.filter(({ nodeId, peerAddress }) => {
      const { hasLease = true, silentMs = 0 } = this.#links.get(nodeId) ?? {};
      return (!hasLease && silentMs < RECONNECT_MS) || transport.isRefusing?.(peerAddress) === true;
    });
    return 2 * (alike.length + 1) <= peers.length + 1;
  }

  #updateVerdict(nowMs: number): void {
    const { metadata, session } = this.#options;
    if (metadata.isLeader) {
      this.#unconfirmedCount = 0;
      if (this.#reports.size > 0)
        this.#assessor.assess(
          this.#observations([...metadata.state.nodes.keys()]),
          this.#running(),
          nowMs,
        );
      return;
    }
    // U5: the leader answers heartbeats but names nobody, so it has never learned of the verdict.
    this.#unconfirmedCount = session.isFresh ? this.#unconfirmedCount + 1 : 0;
    if (this.#unconfirmedCount === UNCONFIRMED_SAMPLES_MAX) this.#probation.adopt([], nowMs);
  }

  #observations(nodeIds: readonly number[]): Observations {
    const { timing, metadata } = this.#options;
    return {
      nodeIds,
      hosts: metadata.state.hosts,
      evidence: new Map([...this.#reports].map(([id, { evidence }]) => [id, evidence])),
      lostMsMin: Math.max(LOST_MS_MIN, timing.sessionTimeoutMs),
    };
  }

  /** @returns whether a node is newly degraded. */
  #logChanges(nowMs: number): boolean {
    const { logger } = this.#options;
    const degraded = this.#probation.all(nowMs);
    const added = degraded.filter(({ nodeId }) => !this.#logged.includes(nodeId));
    for (const { nodeId: degradedNodeId, symptom, probationMs } of added)
      logger.log('warn', 'a node is degraded', { degradedNodeId, symptom, probationMs });
    for (const degradedNodeId of this.#logged.filter((id) => !this.isDegraded(id)))
      logger.log('info', 'a node is no longer degraded', { degradedNodeId });
    this.#logged = degraded.map(({ nodeId }) => nodeId);
    return added.length > 0;
  }

  #sendProbes(peers: readonly NodeRecord[]): void {
    const { transport, session } = this.#options;
    const flags = { hasLease: session.isFresh, hasSmallWriters: this.smallWriters.areOnThisNode };
    const probe = encodeProbe(flags, this.#sampleCount % SAMPLES_PER_FULL_PROBE === 0);
    for (const { peerAddress } of peers) transport.send(peerAddress, [probe]);
  }

  #isReportDue(): boolean {
    const { metadata, self } = this.#options;
    return (
      this.#sampleCount % SAMPLES_PER_IDLE_REPORT === 0 ||
      this.#reports.has(self.nodeId) ||
      (metadata.isLeader && this.#logged.length > 0) ||
      [...this.#links.values()].some((link) => link.roundTrips.isLate || link.awaitsResponse)
    );
  }

  #sendReports(peers: readonly NodeRecord[], evidence: HealthEvidence, nowMs: number): void {
    const { rpc, metadata } = this.#options;
    const degraded = metadata.isLeader ? this.#probation.all(nowMs) : [];
    for (const peer of peers) {
      const link = this.#links.get(peer.nodeId);
      link?.noteReportSent();
      rpc.call(peer.peerAddress, REPORT_HEALTH, { evidence, degraded }, REPORT_MS_MAX).then(
        () => this.#noteResponse(peer, nowMs),
        (error: unknown) => {
          if (!isWalrusError(error)) throw error; // otherwise, the next report repeats it
          if (error.code !== 'TIMED_OUT') link?.noteResponse();
        },
      );
    }
  }

  #noteResponse({ nodeId, peerAddress }: NodeRecord, sentMs: number): void {
    const { clock, metadata } = this.#options;
    const link = this.#links.get(nodeId);
    if (link === undefined) return;
    const nowMs = clock.monotonicMs();
    const others = peerAddress === metadata.leaderAddress ? [...this.#links.values()] : [];
    const othersMs = others.filter((each) => each !== link).map((each) => each.roundTrips.bestMs);
    const lostMs = link.roundTrips.add(nowMs - sentMs, {
      intervalMs: SAMPLES_PER_PROBE * PERIOD.sampleMs,
      followersMs: othersMs.length > 0 ? limitOfMost(othersMs) : Infinity,
    });
    link.noteResponse();
    link.noteRunning();
    link.lost.add(lostMs, nowMs);
  }

  #processOf({ nodeId, diskId }: NodeRecord): string {
    return `${diskId}/${this.#bootEpochOf(nodeId)}`;
  }

  #bootEpochOf(nodeId: number): number | undefined {
    const { nodes, disks } = this.#options.metadata.state;
    return disks.get(nodes.get(nodeId as NodeId)?.diskId ?? '')?.bootEpoch;
  }
}

function isEmpty({ pausedMs, diskMs, links }: HealthEvidence): boolean {
  return pausedMs + diskMs + links.length === 0;
}
