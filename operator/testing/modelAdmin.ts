/** The admin API of model nodes, as one operator reaches it. */
import type { Team } from '../../base/cluster/teams.ts';
import type {
  BootstrapRequest,
  ClusterStatus,
  LeadershipRequest,
  NodeStatus,
  PasswordOrigin,
  RefusalReason,
  Verdict,
  VotersRequest,
} from '../../protocol/admin/types.ts';
import type { DescribeNodesResponse } from '../../protocol/client/describeNodes.ts';
import type { MarkDiskLostResponse } from '../../protocol/client/markDiskLost.ts';
import { nodeId } from '../../base/units.ts';
import type { SimProcess } from '../../node/sim/simProcess.ts';
import type { Scheduler } from '../../node/sim/scheduler.ts';
import { isIdle } from '../observe/types.ts';
import { AdminRefusal } from '../observe/adminClient.ts';
import type { AdminClient } from '../observe/adminClient.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import type { ModelKubernetes, Place } from './kubernetes.ts';

const WAY_MS = 3;
const TIMEOUT_MS = 2000;
/** An answer counts for so long. */
const VERDICT_MS_MAX = 1000;

export interface ModelAdminOptions {
  readonly kubernetes: ModelKubernetes;
  readonly scheduler: Scheduler;
  readonly process: SimProcess;
  /** Before a node does what it is asked for. */
  readonly onAct: (what: string, nodes: ModelNodes) => void;
}

export class ModelAdmin implements AdminClient {
  readonly #options: ModelAdminOptions;
  /** When each was last said to be safe to restart. */
  readonly #allowedAtMs = new Map<string, number>();
  /** Those that it has created. */
  readonly users = new Set<string>();
  /** The verifiers that each cluster has for them. */
  readonly #verifiers = new Map<ModelNodes | undefined, unknown>();
  /** Called when a node has done what it was asked for, before the answer is on its way. */
  onActed: () => void = () => undefined;
  /** Called when a node has answered a question, before the answer is on its way. */
  onAsked: () => void = () => undefined;

  constructor(options: ModelAdminOptions) {
    this.#options = options;
  }

  node(host: string): Promise<NodeStatus | null> {
    return this.#ask(host, ({ nodes, ordinal }) => {
      const status = nodes.nodeStatus(ordinal);
      // Who serves nothing may be restarted, by its own word.
      if (status !== null && isIdle(status)) this.#note(host, ordinal);
      return status;
    });
  }

  cluster(host: string): Promise<ClusterStatus | null> {
    return this.#ask(host, ({ nodes, ordinal }) =>
      nodes.isUp(ordinal) ? nodes.clusterStatus() : null,
    );
  }

  canRestart(host: string, nodeId: number): Promise<Verdict | null> {
    return this.#ask(host, ({ nodes, ordinal }) => {
      if (!nodes.isUp(ordinal)) return null;
      const verdict = nodes.verdict(nodeId);
      this.#allowedAtMs.delete(`${host} ${nodeId}`);
      if (verdict.isAllowed) this.#note(host, nodeId);
      return verdict;
    });
  }

  nodes(host: string): Promise<DescribeNodesResponse | null> {
    return this.#ask(host, ({ nodes, ordinal }) =>
      nodes.isUp(ordinal) && nodes.leader !== null ? describe(nodes) : null,
    );
  }

  async bootstrap(host: string, request: BootstrapRequest): Promise<void> {
    await this.#act('bootstrap', host, ({ nodes, ordinal }) => nodes.bootstrap(ordinal, request));
  }

  async transferLeadership(host: string, { epoch, to }: LeadershipRequest): Promise<void> {
    await this.#act('leadership', host, ({ nodes }) => nodes.transferLeadership(epoch, to));
  }

  recover(): Promise<void> {
    throw new Error('Nobody has requested a forced recovery');
  }

  async setVoters(host: string, { metadataVoters, epoch }: VotersRequest): Promise<void> {
    await this.#act('voters', host, ({ nodes }) => nodes.setVoters(metadataVoters, epoch));
  }

  /** As on real nodes, the same verifiers again change nothing. */
  async putUser(host: string, name: string, verifiers: unknown): Promise<void> {
    const known = this.#verifiers.get(this.#options.kubernetes.at(host)?.nodes);
    if (this.users.has(name) && known === verifiers) return;
    await this.#act('users', host, ({ nodes }) => {
      this.#verifiers.set(nodes, verifiers);
      this.users.add(name);
      return null;
    });
  }

  async setZone(host: string, nodeId: number, zone: string): Promise<void> {
    await this.#act('zone', host, ({ nodes }) => {
      nodes.zones.set(nodeId, zone);
      return null;
    });
  }

  async setListeners(
    host: string,
    nodeId: number,
    addresses: Readonly<Record<string, string>>,
  ): Promise<void> {
    await this.#act('listeners', host, ({ nodes }) => {
      nodes.listeners.set(nodeId, addresses);
      return null;
    });
  }

  passwordOrigin(host: string, name: string): Promise<PasswordOrigin | null> {
    return this.#ask(host, ({ nodes }) => ({ isGenerated: nodes.generated.get(name) ?? null }));
  }

  /** As on real nodes, the same origin again changes nothing. */
  async setPasswordOrigin(host: string, name: string, isGenerated: boolean): Promise<void> {
    if (this.#options.kubernetes.at(host)?.nodes.generated.get(name) === isGenerated) return;
    await this.#act('origin', host, ({ nodes }) => {
      nodes.generated.set(name, isGenerated);
      return null;
    });
  }

  async setTeams(host: string, teams: readonly Team[]): Promise<void> {
    await this.#act('teams', host, ({ nodes }) => {
      nodes.teams = teams;
      return null;
    });
  }

  async evacuate(host: string, wanted: readonly number[]): Promise<void> {
    await this.#act('evacuation', host, ({ nodes, ordinal }) => {
      nodes.sole.requests.set(ordinal, wanted);
      return null;
    });
  }

  async setLeaving(host: string, nodeId: number, isLeaving: boolean): Promise<void> {
    await this.#act('decommission', host, ({ nodes }) => nodes.setLeaving(nodeId, isLeaving));
  }

  async markDiskLost(
    host: string,
    diskId: string,
    isConfirmed: boolean,
  ): Promise<MarkDiskLostResponse> {
    let isLost = false;
    let blocked = 0;
    await this.#act('lost', host, ({ nodes }) => {
      isLost = nodes.lostDisks.has(diskId);
      const risk = nodes.clusterStatus()?.replication?.disks.find((each) => each.diskId === diskId);
      blocked = nodes.soleCopies + (isLost ? 0 : (risk?.irreplaceable.segments ?? 0));
      if (isConfirmed) nodes.markDiskLost(diskId);
      return null;
    });
    return { nodeId: nodeId(1), isLost, segments: 1, blocked };
  }

  /** Whether this operator was told, lately, that it may be restarted. */
  isAllowed(wanted: Place): boolean {
    const { scheduler, kubernetes } = this.#options;
    return [...this.#allowedAtMs].some(([key, atMs]) => {
      const [host = '', nodeId] = key.split(' ');
      const isOf = kubernetes.at(host)?.nodes === wanted.nodes && Number(nodeId) === wanted.ordinal;
      return isOf && scheduler.nowMs - atMs <= VERDICT_MS_MAX;
    });
  }

  #note(host: string, ordinal: number): void {
    this.#allowedAtMs.set(`${host} ${ordinal}`, this.#options.scheduler.nowMs);
  }

  async #ask<T>(host: string, answer: (place: Place) => T | null): Promise<T | null> {
    await this.#sleep(WAY_MS);
    const place = this.#options.kubernetes.at(host);
    const found = place === null ? null : answer(place);
    this.onAsked();
    await this.#sleep(place === null ? TIMEOUT_MS : WAY_MS);
    return found;
  }

  async #act(
    what: string,
    host: string,
    action: (place: Place) => RefusalReason | null,
  ): Promise<void> {
    await this.#sleep(WAY_MS);
    const { kubernetes, onAct } = this.#options;
    const place = kubernetes.at(host);
    const isRunning = place?.nodes.nodeStatus(place.ordinal) ?? null;
    if (place === null || isRunning === null) throw new AdminRefusal('NoAnswer', 'no answer');
    onAct(what, place.nodes);
    const refusal = action(place);
    this.onActed();
    await this.#sleep(WAY_MS);
    if (refusal !== null) throw new AdminRefusal(refusal, 'it is refused');
  }

  async #sleep(delayMs: number): Promise<void> {
    const { scheduler, process } = this.#options;
    await new Promise<void>((resolve) => {
      scheduler.schedule(delayMs, () => process.enter(resolve));
    });
  }
}

function describe(nodes: ModelNodes): DescribeNodesResponse {
  const about = { clientAddress: '', zone: '', version: '1', isAlive: true, isVoter: false };
  const rest = { ...about, ledSegments: 0, copies: 0, usedBytes: undefined, freeBytes: undefined };
  const departureOf = (copies: number): DescribeNodesResponse['nodes'][number]['departure'] => {
    return { sinceMs: 0, openCopies: 0, copies, deletions: 0, remainingMs: undefined, problem: '' };
  };
  return {
    nodes: nodes.members.map((member) => {
      const copies = nodes.leaving.get(member);
      const departure = copies === undefined ? undefined : departureOf(copies);
      return { ...rest, nodeId: nodeId(member), departure };
    }),
    movingCopies: 0,
  };
}
