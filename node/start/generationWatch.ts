/** Looks for nodes of the cluster's other generations, and acts when it meets one (F4). */
import type { Clock, Timer } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { GenerationStanding, ForeignPeer } from '../../base/system/network.ts';
import { CLUSTER_INFO } from '../../protocol/peer/requests.ts';
import { splitPeerId } from '../peers/generation.ts';
import { TroubleLog } from '../peers/peerContext.ts';
import { verdictOf } from '../peers/rivalry.ts';
import type { OwnSide } from '../peers/rivalry.ts';
import type { PeerRpc } from '../peers/types.ts';
import { registeredDisk, registeredPlaces } from '../state/queries.ts';
import type { DiskGeneration } from './diskGeneration.ts';
import type { NodeParts } from './nodeParts.ts';

/** How often a node of another generation is contacted. */
const CONTACT_MS = 1000;
/** After a longer time without contact, the wait for a quorum starts again. */
const CONTACT_GAP_MS_MAX = 3 * CONTACT_MS;
/** How long a node tries to find its own quorum, at least: longer than a start and an election. */
const QUORUM_WAIT_MS_MIN = 5000;
const QUORUM_WAIT_SESSION_TIMEOUTS = 3;

const SPLIT =
  'both have a metadata leader, so clients may use either: stop the nodes of one (docs/disaster-recovery.md)';

/** The node, which may not have opened its disk yet. */
export interface WatchedNode {
  readonly clusterId: string;
  readonly parts: NodeParts | null;
  readonly isRegistered: boolean;
  /** Its disk is formatted, but belongs to no cluster yet. */
  readonly isWaiting: boolean;
}

export interface GenerationWatchOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly generation: DiskGeneration;
  readonly sessionTimeoutMs: number;
  readonly node: () => WatchedNode;
}

export class GenerationWatch {
  readonly #options: GenerationWatchOptions;
  readonly #trouble: TroubleLog;
  readonly #contacting = new Set<string>();
  /** While this node meets another generation without having a quorum. */
  #wait: { readonly sinceMs: number; readonly lastMs: number } | null = null;
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: GenerationWatchOptions) {
    this.#options = options;
    this.#trouble = new TroubleLog(options.logger);
  }

  /** A recovered node contacts those that have not joined it: they may not know its address. */
  start(): void {
    const { clock, generation, node } = this.#options;
    const metadata = node().parts?.metadata.state;
    if (generation.number === 0 || metadata === undefined) return;
    for (const each of metadata.nodes.values()) {
      if (registeredDisk(metadata, each) === undefined) void this.#contact(each.peerAddress);
    }
    // From then on, an old disk that starts finds one of them.
    if (!this.standing().hasMostNodes || metadata.awaitedNodes.size > 0) {
      this.#timer = clock.setTimer(CONTACT_MS, () => this.start());
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** What this node tells those whose handshake it rejects. */
  standing(): GenerationStanding {
    const { parts } = this.#options.node();
    if (parts === null) return { hasQuorum: false, hasMostNodes: false };
    const metadata = parts.metadata.state;
    const hasMostNodes = 2 * registeredPlaces(metadata).length > metadata.nodes.size;
    return { hasQuorum: parts.session.isFresh, hasMostNodes };
  }

  /** Handles a rejected handshake, in either direction. */
  meet({ clusterId: peerId, address, standing }: ForeignPeer): void {
    const { generation, node } = this.#options;
    const { clusterId, parts, isWaiting } = node();
    const theirs = splitPeerId(peerId);
    if (this.#isStopped || theirs.clusterId !== clusterId) return;
    if (parts === null && !isWaiting) return;
    const own = this.#ownSide(parts);
    // Only the side that connects learns the other's standing.
    if (standing === null && own.phase !== 'Empty') {
      void this.#contact(address);
      return;
    }
    const peer = { hasQuorum: false, hasMostNodes: false, ...standing, ...theirs };
    const verdict = verdictOf(own, peer);
    if (verdict === 'Split') this.#trouble.report(address, 'There are two clusters', SPLIT);
    if (verdict !== 'Join' && verdict !== 'Stop') return;
    parts?.raft.stop();
    if (verdict === 'Stop') generation.reject(address);
    else generation.supersede(peer.generation, { address, isOpen: parts !== null });
  }

  #ownSide(parts: NodeParts | null): OwnSide {
    const { clock, generation, node, sessionTimeoutMs } = this.#options;
    const standing = this.standing();
    const nowMs = clock.monotonicMs();
    const last = this.#wait;
    const isContinued = last !== null && nowMs - last.lastMs <= CONTACT_GAP_MS_MAX;
    const sinceMs = isContinued ? last.sinceMs : nowMs;
    this.#wait = standing.hasQuorum ? null : { sinceMs, lastMs: nowMs };
    const quorumWaitMs = Math.max(
      QUORUM_WAIT_MS_MIN,
      QUORUM_WAIT_SESSION_TIMEOUTS * sessionTimeoutMs,
    );
    const isEmpty = parts === null || parts.raft.status().lastIndex === 0;
    return {
      ...standing,
      generation: generation.name,
      phase: isEmpty ? 'Empty' : node().isRegistered ? 'Started' : 'Starting',
      hasWaited: nowMs - sinceMs >= quorumWaitMs || parts?.quorum.isLost() === true,
    };
  }

  /** The handshake is all that matters. */
  async #contact(address: string): Promise<void> {
    if (this.#contacting.has(address)) return;
    this.#contacting.add(address);
    try {
      await this.#options.rpc.call(address, CLUSTER_INFO, null, CONTACT_MS);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    } finally {
      this.#contacting.delete(address);
    }
  }
}
