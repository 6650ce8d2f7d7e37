/**
 * Finds nodes that run, but are unwell (docs/adr/0340). Each node probes its peers over the
 * connections that carry records, and reports the time that it loses. The metadata leader degrades
 * a node that is much worse than the others. Safety depends on none of this.
 */
import { supports } from '../../../base/cluster/features.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { PeerTransport } from '../../../base/system/network.ts';
import { untilNextMultiple } from '../../../base/scheduling/timeGrid.ts';
import type { NodeId } from '../../../base/units.ts';
import { REPORT_HEALTH, encodeProbe, senderHasLease } from '../../../protocol/peer/health.ts';
import type { DegradedNode, HealthEvidence, Symptom } from '../../../protocol/peer/health.ts';
import type { NodeTiming } from '../../config/timing.ts';
import type { Metadata, NodeRecord } from '../../state/types.ts';
import type { PeerRpc } from '../types.ts';
import { LinkWatch } from './linkWatch.ts';
import { OwnDelays } from './ownDelays.ts';
import { Probation } from './probation.ts';
import { onlyBadLink, stalledLinks, symptomOf } from './verdict.ts';
import type { Link, Observations } from './verdict.ts';

/** A probe is due every second sample, so three silent ones are a stall. */
const PERIOD = { sampleMs: 200, stallMs: 600 };
const SAMPLES_PER_PROBE = 2;
const SAMPLES_PER_FULL_PROBE = 16;
/** The lost time that makes a node unwell, unless the session timeout is longer. */
const LOST_MS_MIN = 2500;
/** After so many late heartbeats in a row, a node measures its round trips. */
const LATE_COUNT_MIN = 3;
/** How long a report counts. */
const REPORT_MS_MAX = 1500;
/** A link that is silent for this long gets new connections. TCP's own backoff reaches minutes. */
const RECONNECT_MS = 3000;
/** The links of a node that returns reconnect one by one, within this time. */
const RETURN_MS_MAX = 6000;
/** How long a degraded node has to hand over its work and its clients, before it is bypassed. */
export const HANDOVER_MS_MAX = 3000;

export interface HealthOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly transport: PeerTransport;
  readonly self: { readonly nodeId: NodeId };
  readonly metadata: { readonly state: Metadata; readonly isLeader: boolean };
  readonly session: { readonly isFresh: boolean; readonly aliveNodeIds: ReadonlySet<NodeId> };
  readonly starvation: { readonly graceMs: number };
  readonly storage: { readonly syncAgeMs: number };
  readonly raft: { readonly syncAgeMs: number };
  readonly timing: Pick<NodeTiming, 'sessionTimeoutMs' | 'leaderlessMs'>;
  /** The CPU time that the process has used so far. */
  readonly cpuMs?: () => number;
}

export class Health {
  readonly #options: HealthOptions;
  readonly #delays = new OwnDelays();
  readonly #probation = new Probation((id) => this.#bootEpochOf(id));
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
  /** On the metadata leader: when nobody heard a node, if that was within RETURN_MS_MAX. */
  readonly #unheardMs = new Map<number, number>();
  #sampleCount = 0;
  #timer: Timer | null = null;

  constructor(options: HealthOptions) {
    this.#options = options;
    const { rpc, clock, metadata } = options;
    rpc.handle(REPORT_HEALTH, ({ evidence, degraded }, { nodeId }) => {
      const atMs = clock.monotonicMs();
      // Without probes of its own yet, a response would make this node's links look stalled.
      if (!this.#links.has(nodeId))
        throw new WalrusError('METADATA_UNAVAILABLE', 'This node does not watch that peer yet');
      this.#links.get(nodeId)?.noteRunning();
      this.#reports.set(nodeId, { evidence, atMs });
      if (degraded.length > 0 && !metadata.isLeader) this.#probation.adopt(degraded, atMs);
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
  }

  start(): void {
    const { clock, metadata } = this.#options;
    const delayMs = untilNextMultiple(clock, PERIOD.sampleMs);
    const dueMs = clock.monotonicMs() + delayMs;
    this.#timer = clock.setTimer(delayMs, () => {
      this.start();
      if (supports(metadata.state, 'healthProbes')) this.#sample(dueMs);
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
    this.#forget(peers, nowMs);
    this.#delays.add({ nowMs, lateMs: nowMs - dueMs, cpuMs: cpuMs(), syncAgeMs });
    const links = peers.flatMap((peer) => this.#sampleLink(peer, nowMs));
    const evidence = { ...this.#delays.totals(nowMs), links };
    if (evidence.pausedMs + evidence.diskMs + links.length > 0)
      this.#reports.set(self.nodeId, { evidence, atMs: nowMs });
    this.#leftOutMs = this.#isLeftOut(peers) ? (this.#leftOutMs ?? nowMs) : null;
    if (metadata.isLeader && this.#reports.size > 0) this.#assessNodes(nowMs);
    this.#logChanges(nowMs);
    if (this.#sampleCount % SAMPLES_PER_PROBE === 0)
      this.#sendProbesAndReports(peers, evidence, nowMs);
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
    for (const [id, { atMs }] of this.#reports)
      if (nowMs - atMs >= REPORT_MS_MAX) this.#reports.delete(id);
  }

  /** @returns the evidence against the link, if there is any. */
  #sampleLink(peer: NodeRecord, nowMs: number): HealthEvidence['links'] {
    const { transport, self } = this.#options;
    const { nodeId, peerAddress } = peer;
    const link = this.#links.get(nodeId) ?? new LinkWatch(this.#processOf(peer));
    this.#links.set(nodeId, link);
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

  #assessNodes(nowMs: number): void {
    const { metadata, self } = this.#options;
    const observations = this.#observations([...metadata.state.nodes.keys()]);
    const unwell = new Map<number, Symptom>();
    for (const id of observations.nodeIds) {
      const symptom = symptomOf(id, observations);
      if (symptom !== null) unwell.set(id, symptom);
    }
    // Nodes forward requests, so a link can be spared only if one of its ends leads nothing.
    const settled = this.#observations(this.#updateSettled(observations.nodeIds, nowMs));
    const link = unwell.size > 0 ? null : onlyBadLink(settled);
    const end =
      link?.find((id) => this.isDegraded(id)) ?? link?.findLast((id) => id !== self.nodeId);
    if (end !== undefined) unwell.set(end, 'Link');
    this.#probation.judge(unwell, observations.nodeIds.length, nowMs);
  }

  /** @returns the nodes that run, and have not just returned. */
  #updateSettled(nodeIds: readonly number[], nowMs: number): number[] {
    const running = this.#running();
    for (const id of nodeIds) if (!running.includes(id)) this.#unheardMs.set(id, nowMs);
    for (const [id, atMs] of this.#unheardMs)
      if (nowMs - atMs >= RETURN_MS_MAX) this.#unheardMs.delete(id);
    return running.filter((id) => !this.#unheardMs.has(id));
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

  #logChanges(nowMs: number): void {
    const { logger } = this.#options;
    const degraded = this.#probation.all(nowMs);
    for (const { nodeId: degradedNodeId, symptom, probationMs } of degraded) {
      if (!this.#logged.includes(degradedNodeId))
        logger.log('warn', 'a node is degraded', { degradedNodeId, symptom, probationMs });
    }
    for (const degradedNodeId of this.#logged.filter((id) => !this.isDegraded(id)))
      logger.log('info', 'a node is no longer degraded', { degradedNodeId });
    this.#logged = degraded.map(({ nodeId }) => nodeId);
  }

  #sendProbesAndReports(
    peers: readonly NodeRecord[],
    evidence: HealthEvidence,
    nowMs: number,
  ): void {
    const { transport, rpc, session, metadata, self, clock } = this.#options;
    const probe = encodeProbe(session.isFresh, this.#sampleCount % SAMPLES_PER_FULL_PROBE === 0);
    const degraded = metadata.isLeader ? this.#probation.all(nowMs) : [];
    // A late heartbeat may be the fault of either end. Reports show which links are slow.
    const isLate = !metadata.isLeader && (rpc.lateHeartbeatCount ?? 0) >= LATE_COUNT_MIN;
    const isDue = isLate || this.#reports.has(self.nodeId) || degraded.length > 0;
    for (const { nodeId, peerAddress } of peers) {
      transport.send(peerAddress, [probe]);
      if (!isDue) continue;
      rpc.call(peerAddress, REPORT_HEALTH, { evidence, degraded }, REPORT_MS_MAX).then(
        () => {
          const atMs = clock.monotonicMs();
          this.#links
            .get(nodeId)
            ?.noteRoundTrip(atMs - nowMs, atMs, SAMPLES_PER_PROBE * PERIOD.sampleMs);
        },
        (error: unknown) => {
          if (!isWalrusError(error)) throw error; // otherwise, the next report repeats it
        },
      );
    }
  }

  #processOf({ nodeId, diskId }: NodeRecord): string {
    return `${diskId}/${this.#bootEpochOf(nodeId)}`;
  }

  #bootEpochOf(nodeId: number): number | undefined {
    const { nodes, disks } = this.#options.metadata.state;
    return disks.get(nodes.get(nodeId as NodeId)?.diskId ?? '')?.bootEpoch;
  }
}
