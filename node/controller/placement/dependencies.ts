/** Counts, for each zone and host, the quorums that would not outlast its loss. */
import type { DomainKind } from '../../../protocol/admin/failureDomains.ts';
import type { Location } from './failureDomains.ts';

/** Names a node's zone, or its host: `host`, or `zone/host` where there are zones. */
export function domainName(kind: DomainKind, { zone, host }: Location): string {
  if (kind === 'zone') return zone;
  return zone === '' ? host : `${zone}/${host}`;
}

export class Dependencies {
  readonly #counts = { zone: new Map<string, number>(), host: new Map<string, number>() };

  /** Adds something that needs `needed` of its members, of which those in `up` are up. */
  add(up: readonly Location[], needed: number): void {
    const spare = up.length - needed;
    for (const one of up) {
      const inZone = up.filter(({ zone }) => zone === one.zone);
      if (inZone.length > spare && inZone[0] === one) this.#count('zone', one);
      // One name in several zones may be one machine, so assume that it is.
      const onHost = up.filter(({ host }) => host === one.host);
      const isFirst = onHost.find(({ zone }) => zone === one.zone) === one;
      if (onHost.length > spare && isFirst) this.#count('host', one);
    }
  }

  /** How many depend on this domain. */
  on(kind: DomainKind, name: string): number {
    return this.#counts[kind].get(name) ?? 0;
  }

  #count(kind: DomainKind, location: Location): void {
    const name = domainName(kind, location);
    this.#counts[kind].set(name, this.on(kind, name) + 1);
  }
}
