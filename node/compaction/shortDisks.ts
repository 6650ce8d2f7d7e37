/** Which other nodes are short of space: a partition's cleaner need not be the one that is. */
import type { Clock } from '../../base/system/clock.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { NodeId } from '../../base/units.ts';
import { NODE_FACTS } from '../../protocol/peer/nodeFacts.ts';
import type { PartitionRecord } from '../state/types.ts';
import type { OutputServices } from './stagedOutput.ts';

/** How often a node is asked at most. */
const REFRESH_MS = 10_000;
const REQUEST_TIMEOUT_MS = 2000;

type Options = OutputServices & { readonly clock: Clock };

export class ShortDisks {
  readonly #options: Options;
  readonly #askedMs = new Map<NodeId, number>();
  readonly #short = new Set<NodeId>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether one of them has a replica of a partition, as last heard. Never waits. */
  hold({ segments }: PartitionRecord): boolean {
    const { metadata, self } = this.#options;
    const places = segments.flatMap((id) => metadata.state.segments.get(id)?.ensemble ?? []);
    const holders = new Set(places.map(({ nodeId }) => nodeId));
    holders.delete(self.nodeId);
    for (const nodeId of holders) void this.#refresh(nodeId);
    return [...holders].some((nodeId) => this.#short.has(nodeId));
  }

  async #refresh(nodeId: NodeId): Promise<void> {
    const { clock, metadata, rpc } = this.#options;
    const address = metadata.state.nodes.get(nodeId)?.peerAddress;
    const ageMs = clock.monotonicMs() - (this.#askedMs.get(nodeId) ?? -Infinity);
    if (address === undefined || ageMs < REFRESH_MS) return;
    this.#askedMs.set(nodeId, clock.monotonicMs());
    try {
      const { space } = await rpc.call(address, NODE_FACTS, null, REQUEST_TIMEOUT_MS);
      if (space === 'Enough') this.#short.delete(nodeId);
      else this.#short.add(nodeId);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      this.#short.delete(nodeId);
    }
  }
}
