/**
 * An unwell node stays degraded until it has been well for its probation, which doubles with each
 * relapse (U2). The metadata leader decides. The other nodes keep a copy, so the next leader
 * continues with it.
 */
import { assert } from '../../../base/assert.ts';
import { Backoff } from '../../../base/scheduling/backoff.ts';
import type { DegradedNode, Symptom } from '../../../protocol/peer/health.ts';
import { Cooldown } from './cooldown.ts';

export const PROBATION = new Backoff({ minMs: 10_000, maxMs: 600_000 });
/** A node that was well for this long starts again with the shortest probation. */
export const FORGIVEN_MS = 3_600_000;

interface Episode extends Pick<DegradedNode, 'nodeId' | 'bootEpoch' | 'symptom' | 'probationMs'> {
  readonly beganMs: number;
  /** When the node was last unwell. */
  readonly unwellMs: number;
  /** Its place in the minority has gone to a node that is unwell now. */
  isCutShort: boolean;
}

export class Probation {
  readonly #cooldown = new Cooldown();
  /** The last one of each node. */
  readonly #episodes = new Map<number, Episode>();
  readonly #bootEpochOf: (nodeId: number) => number | undefined;

  constructor(bootEpochOf: (nodeId: number) => number | undefined) {
    this.#bootEpochOf = bootEpochOf;
  }

  /** @returns null unless the node is degraded. */
  of(nodeId: number, nowMs: number): DegradedNode | null {
    const episode = this.#episodes.get(nodeId);
    if (episode === undefined) return null;
    const { beganMs, unwellMs, isCutShort, ...node } = episode;
    const wellMs = Math.round(nowMs - unwellMs);
    const isOver = isCutShort || wellMs >= node.probationMs;
    if (isOver || node.bootEpoch !== this.#bootEpochOf(nodeId)) return null;
    return { ...node, wellMs, ageMs: Math.round(nowMs - beganMs) };
  }

  all(nowMs: number): DegradedNode[] {
    return [...this.#episodes.keys()].flatMap((id) => this.of(id, nowMs) ?? []);
  }

  /** Whether the degradation of another node has yet to show that it helped (U6). */
  isCoolingDown(nodeId: number, nowMs: number): boolean {
    const cause = this.#cooldown.cause(nowMs);
    if (cause === null || cause.nodeId === nodeId) return false;
    return cause.bootEpoch === this.#bootEpochOf(cause.nodeId);
  }

  /** On the metadata leader. At most a minority of the nodes is degraded afterwards. */
  judge(unwell: ReadonlyMap<number, Symptom>, nodeCount: number, nowMs: number): void {
    const present = this.all(nowMs).map(({ nodeId }) => nodeId);
    const ranked = new Set([
      ...present.filter((id) => unwell.has(id)),
      ...unwell.keys(),
      ...present,
    ]);
    const countMax = Math.max(0, nodeCount - 1) >> 1;
    const chosen = [...ranked].slice(0, countMax);
    for (const [id, symptom] of unwell) if (chosen.includes(id)) this.#extend(id, symptom, nowMs);
    this.#keepOnly(chosen);
    this.#cooldown.note(this.all(nowMs), nowMs);
    assert(this.all(nowMs).length <= countMax, 'At most a minority is degraded');
  }

  /** On the other nodes. */
  adopt(degraded: readonly DegradedNode[], nowMs: number): void {
    for (const { ageMs, wellMs, ...node } of degraded) {
      const times = { beganMs: nowMs - ageMs, unwellMs: nowMs - wellMs };
      this.#episodes.set(node.nodeId, { ...node, ...times, isCutShort: false });
    }
    this.#keepOnly(degraded.map(({ nodeId }) => nodeId));
    this.#cooldown.note(degraded, nowMs);
  }

  #keepOnly(nodeIds: readonly number[]): void {
    for (const [id, episode] of this.#episodes) {
      if (this.#bootEpochOf(id) === undefined) this.#episodes.delete(id);
      else episode.isCutShort ||= !nodeIds.includes(id);
    }
  }

  #extend(nodeId: number, symptom: Symptom, nowMs: number): void {
    const last = this.#episodes.get(nodeId);
    const now = { nodeId, symptom, unwellMs: nowMs, isCutShort: false };
    if (last !== undefined && this.of(nodeId, nowMs) !== null) {
      this.#episodes.set(nodeId, { ...last, ...now });
      return;
    }
    const isRelapse = last !== undefined && nowMs - last.unwellMs < FORGIVEN_MS;
    this.#episodes.set(nodeId, {
      ...now,
      bootEpoch: this.#bootEpochOf(nodeId) ?? 0,
      beganMs: nowMs,
      probationMs: isRelapse ? PROBATION.after(last.probationMs) : PROBATION.minMs,
    });
  }
}
