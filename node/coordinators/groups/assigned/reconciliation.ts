/**
 * Moves members towards their target (KIP-848). A member first gives up what it should not have,
 * then gets the group's epoch, and each new partition once nobody holds it (G1). Pure.
 */
import { assert } from '../../../../base/assert.ts';
import type { AssignedMember } from './member.ts';

export class Reconciliation {
  /** The partitions that members are assigned or still revoking. */
  readonly #held = new Set<string>();

  add({ assigned, revoking }: AssignedMember): void {
    for (const key of [...assigned.keys(), ...revoking.keys()]) {
      assert(!this.#held.has(key), 'G1: a partition has one owner');
      this.#held.add(key);
    }
  }

  /** Frees a member's assigned or revoking partitions. */
  release(partitions: Map<string, number>): void {
    for (const key of partitions.keys()) {
      const wasHeld = this.#held.delete(key);
      assert(wasHeld, 'Only a held partition is released');
    }
    partitions.clear();
  }

  /** Whether a member is behind the group's epoch, or a partition that it waits for is free. */
  canAdvance({ epoch, target }: AssignedMember, groupEpoch: number): boolean {
    return epoch !== groupEpoch || [...target].some((key) => !this.#held.has(key));
  }

  /**
   * @param owned - What the member says it has; null if that is unchanged.
   * @returns whether the member has changed.
   */
  advance(member: AssignedMember, groupEpoch: number, owned: ReadonlySet<string> | null): boolean {
    const { assigned, revoking, target } = member;
    assert(member.epoch <= groupEpoch, 'G2: no member is ahead of its group');
    const isRevoking = (): boolean => [...revoking.keys()].some((key) => owned?.has(key) ?? true);
    if (isReconciled(member, groupEpoch) || isRevoking()) return false;
    const epoch = member.epoch;
    const count = assigned.size;
    this.release(revoking);
    for (const [key, since] of assigned) {
      if (target.has(key)) continue;
      assigned.delete(key);
      revoking.set(key, since);
    }
    if (isRevoking()) return true;
    this.release(revoking);
    member.epoch = groupEpoch;
    for (const key of target) {
      if (this.#held.has(key)) continue;
      assigned.set(key, groupEpoch);
      this.#held.add(key);
    }
    assert(assigned.size <= target.size, 'A member at the group epoch has only its target');
    return member.epoch !== epoch || assigned.size !== count;
  }
}

/** Whether a member has exactly its target. */
export function isReconciled(
  { epoch, assigned, target }: AssignedMember,
  groupEpoch: number,
): boolean {
  return epoch === groupEpoch && assigned.size === target.size;
}
