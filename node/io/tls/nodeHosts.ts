/** The hosts at which this node knows other nodes, for the rule of the peer port. */
import { parseAddress } from '../../../base/net/address.ts';

/** Far more than a cluster has nodes. Beyond it, the least recently dialed host is forgotten. */
const DIALED_COUNT_MAX = 1024;

export class NodeHosts {
  /** Returns the peer addresses of the members, once the node has opened its disk. */
  members: () => readonly string[] = () => [];
  readonly #configured: readonly string[];
  /** A node that is joining knows the metadata leader only from a redirect. */
  readonly #dialed = new Set<string>();

  constructor(configured: readonly string[]) {
    this.#configured = configured;
  }

  noteDialed(address: string): void {
    this.#dialed.delete(address);
    this.#dialed.add(address);
    const [oldest = ''] = this.#dialed;
    if (this.#dialed.size > DIALED_COUNT_MAX) this.#dialed.delete(oldest);
  }

  list(): string[] {
    const addresses = new Set([...this.#configured, ...this.#dialed, ...this.members()]);
    return [...addresses].flatMap((address) => parseAddress(address)?.host ?? []);
  }
}
