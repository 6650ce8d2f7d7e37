/**
 * One node's view of the replicated metadata. It proposes changes through the Raft leader, and
 * waits until a decision is applied here, so a caller always sees its own changes.
 */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { nodeId } from '../../base/units.ts';
import type { LogIndex } from '../../base/units.ts';
import { PROPOSE, PROPOSE_OWN } from '../../protocol/peer/requests.ts';
import { nodeOfServer } from '../raft/types.ts';
import type { RaftNode, RaftStatus, ServerId, StateMachine } from '../raft/types.ts';
import type { MetadataChange } from '../state/change.ts';
import { encodeCommand } from '../state/codec/commandCodec.ts';
import { MAX_COMMAND_BYTES } from '../state/limits.ts';
import type { ApplyResult } from '../state/applyResult.ts';
import type { Command } from '../state/commands.ts';
import { checkLevel, levelOf } from '../state/featureLevel.ts';
import type { MetadataStateMachine } from '../state/metadataStateMachine.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import { ForwardedProposals } from './forwardedProposals.ts';
import type { MetadataService, Propose } from './types.ts';
import type { PeerRpc } from '../peers/types.ts';

/** How long a proposal may take before its outcome counts as unknown. */
export const PROPOSE_TIMEOUT_MS = 5000;
/** How many results of applied commands are kept for their proposers. */
const RESULT_COUNT_MAX = 4096;
/** How often to look for a leader while none is known. */
const LEADER_POLL_MS = 20;

interface Waiter {
  readonly index: LogIndex;
  resolve(): void;
}

export interface RaftMetadataOptions {
  readonly clock: Clock;
  readonly rpc: PeerRpc;
  readonly starvation: { readonly ownGraceMs: number };
  readonly stateMachine: MetadataStateMachine;
}

/**
 * Stands between Raft and the state machine: hand `stateMachine` to the Raft node, then call
 * `attach`.
 */
export class RaftMetadata implements MetadataService {
  readonly #options: RaftMetadataOptions;
  /** A ring, by log index. */
  readonly #results = new Array<{ index: LogIndex; result: ApplyResult }>(RESULT_COUNT_MAX);
  readonly #leadershipListeners: ((isLeader: boolean) => void)[] = [];
  readonly #forwarded: ForwardedProposals;
  #waiters: Waiter[] = [];
  #raft: RaftNode | null = null;
  #wasLeader = false;

  constructor(options: RaftMetadataOptions) {
    this.#options = options;
    this.#forwarded = new ForwardedProposals(options.clock);
    options.rpc.handle(PROPOSE, async ({ command }) => {
      const { index } = await this.#attached().propose(command.slice());
      return { index };
    });
    options.rpc.handle(PROPOSE_OWN, async ({ command, serverId }) => {
      const { index } = await this.#attached().propose(
        command.slice(),
        undefined,
        serverId as ServerId,
      );
      return { index };
    });
  }

  /** The state machine for Raft: the real one, with results kept for their proposers. */
  get stateMachine(): StateMachine {
    const machine = this.#options.stateMachine;
    return {
      apply: (index, command) => {
        const result = machine.apply(index, command);
        this.#results[index % RESULT_COUNT_MAX] = { index, result };
        return result;
      },
      snapshot: () => machine.snapshot(),
      load: (index, snapshot) => machine.load(index, snapshot),
    };
  }

  attach(raft: RaftNode): void {
    assert(this.#raft === null, 'A metadata service has one Raft node');
    this.#raft = raft;
    raft.onChange((status) => this.#onChange(status));
  }

  #attached(): RaftNode {
    assert(this.#raft !== null, 'The Raft node is attached before the metadata is used');
    return this.#raft;
  }

  get state(): IndexedMetadata {
    return this.#options.stateMachine.metadata;
  }

  get isLeader(): boolean {
    return this.#attached().standing.role === 'Leader';
  }

  get leaderAddress(): string | null {
    const { leaderId } = this.#attached().standing;
    return leaderId === null ? null : this.#addressOf(leaderId);
  }

  /**
   * The address in the server's own messages is the newest: all nodes may have moved at once, and
   * none can register before it has found the leader. The registered address comes next. It is
   * newer than the one in the Raft configuration.
   */
  #addressOf(id: ServerId): string | null {
    const heard = this.#attached().heardAddressOf(id);
    if (heard !== null) return heard;
    const node = this.state.nodes.get(nodeId(nodeOfServer(id)));
    if (node !== undefined) return node.peerAddress;
    const { configuration } = this.#attached().status();
    const members = [...configuration.voters, ...configuration.learners];
    return members.find((member) => member.id === id)?.address ?? null;
  }

  onApplied(listener: (change: MetadataChange) => void): void {
    this.#options.stateMachine.onApplied(listener);
  }

  onLeadership(listener: (isLeader: boolean) => void): void {
    this.#leadershipListeners.push(listener);
  }

  #onChange(status: RaftStatus): void {
    const ready = this.#waiters.filter((waiter) => waiter.index <= status.lastApplied);
    if (ready.length > 0) {
      this.#waiters = this.#waiters.filter((waiter) => waiter.index > status.lastApplied);
      for (const waiter of ready) waiter.resolve();
    }
    this.#forwarded.noteLeader(status.leaderId);
    const isLeader = status.role === 'Leader';
    if (isLeader === this.#wasLeader) return;
    this.#wasLeader = isLeader;
    for (const listener of this.#leadershipListeners) listener(isLeader);
  }

  async propose(command: Command, { isOwn = false } = {}): Promise<ApplyResult> {
    // A node that has just started may not have replayed the log up to the cluster's level.
    if (levelOf(command.type) > this.state.featureLevel) await this.barrier();
    const deadlineMs = this.#newDeadlineMs();
    const bytes = this.#encode(command);
    for (;;) {
      const index = await this.#proposeOnce(bytes, deadlineMs, isOwn);
      if (index !== null) return await this.#resultAt(index, deadlineMs);
      if (this.#options.clock.monotonicMs() + LEADER_POLL_MS > deadlineMs) {
        const waited = `no leader accepted it within ${PROPOSE_TIMEOUT_MS} ms`;
        throw new WalrusError('METADATA_UNAVAILABLE', `Cannot change the metadata: ${waited}`);
      }
      await this.#sleep(LEADER_POLL_MS);
    }
  }

  asLeader(): Propose {
    const raft = this.#attached();
    const { role, currentTerm } = raft.status();
    if (role !== 'Leader') {
      throw new WalrusError('NOT_LEADER', 'This node is not the metadata leader');
    }
    return async (command) => {
      const deadlineMs = this.#newDeadlineMs();
      const { index } = await raft.propose(this.#encode(command), currentTerm);
      const result = await this.#resultAt(index, deadlineMs);
      if (!result.ok) throw new WalrusError(result.code, result.message);
      return result.value;
    };
  }

  #newDeadlineMs(): number {
    const { clock, starvation } = this.#options;
    return clock.monotonicMs() + PROPOSE_TIMEOUT_MS + starvation.ownGraceMs;
  }

  /** @throws {WalrusError} FEATURE_UNAVAILABLE */
  #encode(command: Command): Uint8Array {
    checkLevel(command.type, this.state.featureLevel);
    const bytes = encodeCommand(command);
    // Only the partitions of a large topic may take more, up to Raft's limit.
    if (bytes.length <= MAX_COMMAND_BYTES || 'plans' in command) return bytes;
    const why = `a command has at most ${MAX_COMMAND_BYTES}`;
    throw new WalrusError('TOO_LARGE', `Cannot propose ${bytes.length} bytes: ${why}`);
  }

  /** null: the command was certainly not proposed, and the leader has to be found again. */
  async #proposeOnce(
    command: Uint8Array,
    deadlineMs: number,
    isOwn: boolean,
  ): Promise<LogIndex | null> {
    const { rpc } = this.#options;
    const raft = this.#attached();
    const serverId = isOwn ? raft.standing.id : undefined;
    try {
      if (this.isLeader) return (await raft.propose(command, undefined, serverId)).index;
      const address = this.leaderAddress;
      if (address === null) return null;
      const timeoutMs = deadlineMs - this.#options.clock.monotonicMs();
      const response =
        serverId === undefined
          ? rpc.call(address, PROPOSE, { command }, timeoutMs)
          : rpc.call(address, PROPOSE_OWN, { serverId, command }, timeoutMs);
      return (await this.#forwarded.watch(raft.standing.leaderId, response)).index;
    } catch (error) {
      if (isWalrusError(error, 'NOT_LEADER', 'CONNECTION_FAILED')) return null;
      throw error;
    }
  }

  async #resultAt(index: LogIndex, deadlineMs: number): Promise<ApplyResult> {
    const timeoutMs = Math.max(1, deadlineMs - this.#options.clock.monotonicMs());
    await this.applied(index, timeoutMs);
    const kept = this.#results[index % RESULT_COUNT_MAX];
    if (kept?.index !== index) {
      // Applied as part of a snapshot: the command took effect, but its result is not known here.
      throw new WalrusError(
        'TIMED_OUT',
        `The outcome of the metadata change at ${index} is unknown`,
      );
    }
    return kept.result;
  }

  applied(index: LogIndex, timeoutMs: number): Promise<void> {
    if (this.#attached().standing.lastApplied >= index) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const timer = this.#options.clock.setTimer(timeoutMs, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        reject(
          new WalrusError('TIMED_OUT', `The metadata change at ${index} is not applied here yet`),
        );
      });
      const waiter: Waiter = {
        index,
        resolve: () => {
          timer.cancel();
          resolve();
        },
      };
      this.#waiters.push(waiter);
    });
  }

  async barrier(mayWaitMs?: number): Promise<void> {
    try {
      await this.#attached().readBarrier(mayWaitMs);
    } catch (cause) {
      if (!isWalrusError(cause)) throw cause;
      throw new WalrusError('METADATA_UNAVAILABLE', `Cannot read the metadata: ${cause.message}`, {
        cause,
      });
    }
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#options.clock.setTimer(delayMs, resolve));
  }
}
