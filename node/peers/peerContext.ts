/**
 * What both directions of the peer transport share: the identity of this node, the check of its
 * peers, and the log.
 */
import type { BufferPool } from '../../base/binary/bufferPool.ts';
import { OLDEST_PEER_VERSION, predatesOldestPeer } from '../../base/cluster/oldestPeer.ts';
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import type { Network, PeerMembership } from '../../base/system/network.ts';
import type { Random } from '../../base/system/random.ts';
import type { NodeId } from '../../base/units.ts';
import { generationNumber, splitPeerId } from './generation.ts';
import type { PeerAuthenticator, PeerSecrets } from './peerAuthenticator.ts';

/** How many peer addresses are remembered. */
export const MAX_PEERS = 1024;

/**
 * The identity that this node tells its peers. It is read for each connection, because a joining
 * node learns its cluster later.
 */
export interface LocalPeer {
  /** '' while a joining node does not know it. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The address at which this node accepts messages: `host:port`. */
  readonly address: string;
  readonly softwareVersion: string;
}

export interface PeerTransportOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly buffers: BufferPool;
  readonly local: () => LocalPeer;
  /** How many bytes may wait for one peer (setting `maxPeerQueueBytes`). */
  readonly maxQueueBytes?: number;
  /** Whether the network has faster connections for bulk data (`ConnectHandlers`). */
  readonly hasBulkLane?: boolean;
  /** The largest message. */
  readonly maxMessageBytes?: number;
  /** For a node with an admin token. */
  readonly secrets?: PeerSecrets | undefined;
  /** Called for each message that was dropped because its queue was full. */
  readonly onDropped?: () => void;
}

/** What both directions need to know. */
export type PeerContext = Required<Omit<PeerTransportOptions, 'onDropped' | 'secrets'>> &
  Pick<PeerMembership, 'onMismatch' | 'standing'> & {
    readonly authenticator: PeerAuthenticator;
    /** Added to each timeout of a connection. */
    graceMs(): number;
  };

/** How long a hello or its answer may take. */
export const HELLO_TIMEOUT_MS = 5_000;

/**
 * Why a peer does not belong to this cluster; null if it does. A joining node does not know its
 * cluster yet.
 * @returns a WRONG_CLUSTER error.
 */
export function clusterMismatch(ours: string, theirs: string, peer: string): WalrusError | null {
  if (ours === theirs || ours === '' || theirs === '') return null;
  const own = splitPeerId(ours);
  const other = splitPeerId(theirs);
  const problem =
    own.clusterId === other.clusterId
      ? `is separated from this one by a forced recovery (it has had ${generationNumber(other.generation)}, this node ${generationNumber(own.generation)}): see docs/disaster-recovery.md`
      : `belongs to cluster ${theirs}, not to ${ours}: check its addresses and data directory`;
  const details = { clusterId: theirs, expected: ours };
  return new WalrusError('WRONG_CLUSTER', `The node at ${peer} ${problem}`, { details });
}

/**
 * Why a peer is too old to talk to; null if it is not. Both nodes log the text, so it names both.
 * @returns an UNSUPPORTED_VERSION error.
 */
export function versionMismatch(
  local: LocalPeer,
  peer: Pick<LocalPeer, 'address' | 'softwareVersion'>,
): WalrusError | null {
  const { address, softwareVersion: peerVersion } = peer;
  if (!predatesOldestPeer(peerVersion)) return null;
  const problem = `The node at ${local.address} runs ${local.softwareVersion}, which works only beside ${OLDEST_PEER_VERSION} or later, but the node at ${address} reports ${peerVersion}`;
  // Neither node can tell the two cases apart before it has heard from a majority.
  const remedy = `If a majority of the voters has run ${local.softwareVersion}, the cluster cannot go back: start ${address} on that release too. Otherwise, put ${local.address} back on its former release and upgrade by way of ${OLDEST_PEER_VERSION}, or stop all nodes, copy their data directories, and start them all on ${local.softwareVersion} (docs/upgrading.md)`;
  const details = { peerVersion };
  return new WalrusError('UNSUPPORTED_VERSION', `${problem}. ${remedy}`, { details });
}

/** Logs a problem with a peer when it is new, not at every retry. */
export class TroubleLog {
  readonly #logger: Logger;
  readonly #last = new Map<string, string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** @param peer - The peer with the problem. Only a limited number is remembered. */
  report(peer: string, message: string, error: unknown): void {
    const reason = messageOf(error);
    const text = `${message}: ${reason}`;
    if (this.#last.get(peer) === text) return;
    this.#last.delete(peer);
    this.#last.set(peer, text);
    for (const oldest of this.#last.keys()) {
      if (this.#last.size <= MAX_PEERS) break;
      this.#last.delete(oldest);
    }
    this.#logger.log('warn', message, { peer, reason });
  }

  /** The problem is over, so the next one is new. @returns whether there was one. */
  clear(peer: string): boolean {
    return this.#last.delete(peer);
  }
}
