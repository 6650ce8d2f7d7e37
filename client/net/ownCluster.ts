/** Binds a client to the first cluster that it reaches, so that records are never mixed. */
import { WalrusError } from '../../base/errors.ts';

export class OwnCluster {
  readonly #given: ReadonlySet<string>;
  #id: string | null = null;
  /** A given address has led to another cluster, and none to this one since. */
  #isReplaced = false;

  /** @param given - The addresses that the application has named. */
  constructor(given: readonly string[]) {
    this.#given = new Set(given);
  }

  /** null until a connection is open. */
  get id(): string | null {
    return this.#id;
  }

  noteOpen(clusterId: string): void {
    this.#id = clusterId;
    this.#isReplaced = false;
  }

  /**
   * The metadata keeps the address of a node that is down, and another cluster may take it over.
   * That is no reason to give up, so such a node only counts as unreachable.
   */
  objectionTo(address: string, clusterId: string): WalrusError | null {
    if (this.#id === null || this.#id === clusterId) return null;
    this.#isReplaced ||= this.#given.has(address);
    const message = `The node at ${address} belongs to the cluster ${clusterId}, the others to ${this.#id}`;
    return this.#isReplaced
      ? new WalrusError('WRONG_CLUSTER', `${message}: give addresses of one cluster`)
      : new WalrusError('CONNECTION_FAILED', message, { details: { address } });
  }
}
