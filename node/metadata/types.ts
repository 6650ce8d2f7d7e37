/** The replicated metadata, as one node sees and changes it. */
import type { LogIndex } from '../../base/units.ts';
import type { MetadataChange } from '../state/change.ts';
import type { ApplyResult, ApplyValue } from '../state/applyResult.ts';
import type { Command } from '../state/commands.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';

/** Proposes a command. Resolves with its result once it is applied here. */
export type Propose = (command: Command) => Promise<ApplyValue>;

/** The metadata as this node has applied it, and the way to change it. */
export interface MetadataService {
  readonly state: IndexedMetadata;
  /** Whether this node is the Raft leader, as far as it knows. */
  readonly isLeader: boolean;
  /** The metadata leader's peer address; null when none is known. */
  readonly leaderAddress: string | null;
  /**
   * Proposes through the leader. Resolves once the command is applied HERE, so that what follows
   * sees it.
   * @param options - `isOwn`: other nodes may apply it a heartbeat later, or at their next barrier.
   * @throws {WalrusError} TIMED_OUT (outcome unknown), METADATA_UNAVAILABLE (certainly not
   *   proposed), OVERLOADED, SHUTTING_DOWN
   */
  propose(command: Command, options?: { readonly isOwn?: boolean }): Promise<ApplyResult>;
  /**
   * Returns a way to propose what only the metadata leader may decide, in the term in which it
   * leads now. It never proposes through another leader, which may know better by then: for
   * example, it may have given a lease to a node that this leader takes for dead.
   * @returns a Propose that throws NOT_LEADER (certainly not proposed) once this node no longer
   *   leads in that term; TIMED_OUT (outcome unknown), OVERLOADED, SHUTTING_DOWN; and the refusals
   *   of the metadata.
   * @throws {WalrusError} NOT_LEADER
   */
  asLeader(): Propose;
  /**
   * Resolves once everything committed before the call is applied here.
   * @param mayWaitMs - As for Raft's `readBarrier`.
   * @throws {WalrusError} METADATA_UNAVAILABLE
   */
  barrier(mayWaitMs?: number): Promise<void>;
  /**
   * Resolves once everything up to an index is applied here.
   * @throws {WalrusError} TIMED_OUT
   */
  applied(index: LogIndex, timeoutMs: number): Promise<void>;
  /** Calls after each applied command or restored snapshot, in order. */
  onApplied(listener: (change: MetadataChange) => void): void;
  /** Calls when this node gains or loses Raft leadership. */
  onLeadership(listener: (isLeader: boolean) => void): void;
}
