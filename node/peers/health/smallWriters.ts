/**
 * Whether a client of any node has recently made small writes, which would wait behind bulk writes
 * (docs/adr/0410). Nodes fill each other's disks, so each reports its own clients in its probes.
 */

/** How long a small write counts. */
const OWN_MS_MAX = 10_000;
/** How long a peer's report counts: several probes. */
const PEER_MS_MAX = 2000;

export class SmallWriters {
  /** Countdowns, so that a write need not read the clock. */
  #ownMs = 0;
  #peerMs = 0;

  get areOnThisNode(): boolean {
    return this.#ownMs > 0;
  }

  get areInCluster(): boolean {
    return this.#ownMs > 0 || this.#peerMs > 0;
  }

  noteWrite(): void {
    this.#ownMs = OWN_MS_MAX;
  }

  notePeerReport(): void {
    this.#peerMs = PEER_MS_MAX;
  }

  advance(elapsedMs: number): void {
    this.#ownMs = Math.max(0, this.#ownMs - elapsedMs);
    this.#peerMs = Math.max(0, this.#peerMs - elapsedMs);
  }
}
