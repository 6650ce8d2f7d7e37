/** Sends a consumer with `client.rack` to replicas in its zone (KIP-392). One per connection. */
import type { NodeId } from '../../../base/units.ts';
import type { PartitionName } from '../../log/router.ts';
import type { Principal } from '../../security/principal.ts';
import type { Services } from '../../services/services.ts';

/**
 * A partition is considered once in this time. A client that returns sooner could not use the
 * replica, and is served here.
 */
export const REDIRECT_INTERVAL_MS = 10_000;

export class RackRedirects {
  readonly #services: Services;
  readonly #principal: Principal;
  /** Holds existing partitions only. */
  readonly #considered = new Set<string>();
  #untilMs = 0;

  constructor(services: Services, principal: Principal) {
    this.#services = services;
    this.#principal = principal;
  }

  /** @returns the preferred read replica of those partitions that have one. */
  async find(rack: string, names: readonly PartitionName[]): Promise<Map<PartitionName, NodeId>> {
    const { node, fetch, context } = this.#services;
    const redirects = new Map<PartitionName, NodeId>();
    if (rack === '' || rack === node.zone) return redirects;
    const nowMs = context.clock.monotonicMs();
    if (nowMs >= this.#untilMs) {
      this.#considered.clear();
      this.#untilMs = nowMs + REDIRECT_INTERVAL_MS;
    }
    const due = names.filter(
      (name) => !this.#considered.has(keyOf(name)) && node.mayRedirect(name),
    );
    if (due.length === 0) return redirects;
    const replicas = await fetch.replicasIn(this.#principal, rack, due);
    for (const [at, name] of due.entries()) {
      this.#considered.add(keyOf(name));
      if (replicas[at] !== undefined) redirects.set(name, replicas[at]);
    }
    return redirects;
  }
}

function keyOf({ topic, partition }: PartitionName): string {
  return `${topic}/${partition}`;
}
