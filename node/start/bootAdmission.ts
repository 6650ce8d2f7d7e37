/**
 * How a process is admitted to the metadata's Raft group, and how it admits others (ADR 0121).
 * node/raft/boot decides what the answers mean; this file asks, waits and answers.
 *
 * The process asks the members of the newest configuration that it knows, those in its own log, and
 * the addresses in the settings. It repeats this while it waits, because that knowledge may change.
 * So a server that does not know the members yet learns of them from any one of them.
 */
import { KEEP_DISK, REPLACE_DISK } from '../../base/cluster/diskAdvice.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { randomHex } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { logIndex, nodeId, term } from '../../base/units.ts';
import type { NodeId } from '../../base/units.ts';
import { BOOT } from '../../protocol/peer/boot.ts';
import type { BootMember, BootRequest, BootResponse } from '../../protocol/peer/boot.ts';
import type { PeerRpc } from '../peers/types.ts';
import { ANSWER_LIFETIME_MS, Admission } from '../raft/boot/admission.ts';
import { membersOf } from '../raft/configuration.ts';
import type { RaftDriver } from '../raft/driver/raftDriver.ts';
import { diskOfServer, nodeOfServer, serverId } from '../raft/types.ts';
import type { IndexedConfiguration, Member, ServerId } from '../raft/types.ts';
import { isRemoval, isRemoved, removalOf } from '../state/handlers/removal.ts';
import type { Metadata } from '../state/types.ts';
import type { DiskIdentity } from '../storage/types.ts';

/** How long a request waits for its response before it is retried. */
const REPEAT_MS = 200;
/** A later response still counts: the member may be far away, or have a slow disk. */
const ASK_TIMEOUT_MS = ANSWER_LIFETIME_MS;
/** How often to check whom to ask: the log or an answer may have brought new members. */
const PASS_INTERVAL_MS = 50;
/**
 * The pause after an answer before the same address is asked again. It is well below the lifetime
 * of an answer.
 */
const RENEWAL_MS = 200;
const PROCESS_ID_BYTES = 16;

export interface BootAdmissionOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly rpc: PeerRpc;
  readonly identity: DiskIdentity;
  readonly raft: RaftDriver;
  /** Peer addresses of members from the settings. They may be newer than those in the log. */
  readonly join: readonly string[];
  /** The address of this node. */
  readonly ownAddress: string;
  /** How long to wait for all members before a majority is enough: an election timeout. */
  readonly waitForAllMs: number;
  /** The boot is refused: this node must stop. */
  readonly onRefused: (error: WalrusError) => void;
}

/** Asks the members to confirm this process's boot, until it is admitted or refused. */
export class BootAdmission {
  readonly #options: BootAdmissionOptions;
  readonly #process: string;
  readonly #id: ServerId;
  readonly #admission: Admission;
  /** The addresses with an open request, and when to retry it. */
  readonly #asked = new Map<string, number>();
  /** When each address last answered. */
  readonly #answeredAtMs = new Map<string, number>();
  readonly #timers: { pass: Timer | null; waitForAll: Timer | null } = {
    pass: null,
    waitForAll: null,
  };
  #hasWaited = false;
  #isOver = false;
  #isAdmitted = false;
  readonly #over = Promise.withResolvers<undefined>();

  constructor(options: BootAdmissionOptions) {
    this.#options = options;
    const { identity, random } = options;
    this.#process = randomHex(random, PROCESS_ID_BYTES);
    this.#id = serverId(identity.nodeId, identity.diskId);
    this.#admission = new Admission(this.#id, this.#process);
  }

  get isAdmitted(): boolean {
    return this.#isAdmitted;
  }

  /** Resolves when this process is admitted or refused, or is told to stop. */
  get over(): Promise<unknown> {
    return this.#over.promise;
  }

  start(): void {
    const { clock, waitForAllMs } = this.#options;
    this.#timers.waitForAll = clock.setTimer(waitForAllMs, () => {
      this.#hasWaited = true;
      this.#decide();
      if (this.#isOver) return;
      this.#options.logger.log(
        'info',
        'waiting for a majority of the voters to confirm this start',
      );
    });
    this.#pass();
  }

  stop(): void {
    this.#isOver = true;
    this.#timers.pass?.cancel();
    this.#timers.waitForAll?.cancel();
    this.#over.resolve(undefined);
  }

  #pass(): void {
    this.#admission.forgetSilent(this.#options.clock.monotonicMs());
    this.#decide();
    if (this.#isOver) return;
    for (const address of this.#addressesToAsk()) void this.#ask(address);
    this.#timers.pass = this.#options.clock.setTimer(PASS_INTERVAL_MS, () => this.#pass());
  }

  #addressesToAsk(): ReadonlySet<string> {
    const { clock, raft, join, ownAddress } = this.#options;
    const own = raft.latestConfiguration();
    const members = [...membersOf(this.#admission.newest(own)), ...membersOf(own.configuration)]
      .filter(({ id }) => id !== this.#id)
      .flatMap(({ id, address }) => [raft.heardAddressOf(id) ?? address, address]);
    const soonerMs = clock.monotonicMs() - RENEWAL_MS;
    const isDue = (address: string): boolean =>
      (this.#asked.get(address) ?? -Infinity) <= clock.monotonicMs() &&
      (this.#answeredAtMs.get(address) ?? soonerMs) <= soonerMs;
    return new Set(
      [...members, ...join].filter((address) => address !== ownAddress && isDue(address)),
    );
  }

  async #ask(address: string): Promise<void> {
    const { clock, rpc, logger } = this.#options;
    const repeatAtMs = clock.monotonicMs() + REPEAT_MS;
    this.#asked.set(address, repeatAtMs);
    try {
      const answer = await rpc.call(address, BOOT, this.#request(), ASK_TIMEOUT_MS);
      this.#heardFrom(address, answer);
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      logger.log('debug', 'a voter does not confirm this start yet', {
        address,
        code: error.code,
      });
    } finally {
      if (this.#asked.get(address) === repeatAtMs) this.#asked.delete(address);
    }
  }

  #request(): BootRequest {
    const { identity, raft } = this.#options;
    const { epoch, nonce } = raft.boot;
    return {
      nodeId: identity.nodeId,
      diskId: identity.diskId,
      epoch,
      nonce,
      diskBootEpoch: identity.bootEpoch,
      diskBootNonce: identity.bootNonce,
      process: this.#process,
    };
  }

  #heardFrom(address: string, response: BootResponse): void {
    if (this.#isOver) return;
    const { clock, raft } = this.#options;
    const nowMs = clock.monotonicMs();
    const from = serverId(response.nodeId, response.diskId);
    this.#answeredAtMs.set(address, nowMs);
    raft.learnAddress(from, address);
    const { process, refusal } = response;
    const answer = { process, refusal: refusal ?? null, configuration: configurationIn(response) };
    this.#admission.answered(from, answer, nowMs);
    this.#decide();
  }

  #decide(): void {
    if (this.#isOver) return;
    const { raft } = this.#options;
    const state = this.#admission.decide(raft.latestConfiguration(), this.#hasWaited);
    if (state.type === 'Admitted') this.#admit();
    if (state.type !== 'Refused') return;
    this.stop();
    const code = isRemoval(state.refusal) ? 'NODE_REMOVED' : 'DISK_REFUSED';
    this.#options.onRefused(new WalrusError(code, state.refusal));
  }

  #admit(): void {
    this.stop();
    this.#isAdmitted = true;
    const { raft, logger } = this.#options;
    logger.log('info', 'a majority of the voters has confirmed this start', {
      boot: raft.boot.epoch,
    });
    raft.admit();
  }
}

/** The configuration that came with an answer. */
function configurationIn(response: BootResponse): IndexedConfiguration {
  const memberOf = ({ nodeId, diskId, address }: BootMember): Member => ({
    id: serverId(nodeId, diskId),
    address,
  });
  return {
    term: term(response.configurationTerm),
    index: logIndex(response.configurationIndex),
    configuration: {
      voters: response.voters.map(memberOf),
      learners: response.learners.map(memberOf),
    },
  };
}

export interface BootJudgeOptions {
  readonly rpc: PeerRpc;
  readonly identity: DiskIdentity;
  readonly raft: RaftDriver;
  /** What this node has applied of the metadata. */
  readonly metadata: () => Metadata;
}

/** Answers nodes that ask to have their boot confirmed. */
export function serveBoots({ rpc, identity, raft, metadata }: BootJudgeOptions): void {
  const { nodeId, diskId } = identity;
  rpc.handle(BOOT, async (request, from) => {
    const id = serverId(request.nodeId, request.diskId);
    raft.learnAddress(id, from.address);
    // What is applied here counts as seen, so a member that joined late knows of earlier boots.
    const refusal =
      refusalByMetadata(metadata(), request, nodeId) ?? refusalByPeer(raft, request, nodeId);
    if (refusal === undefined) await raft.whenDurable();
    return { nodeId, diskId, process: request.process, refusal, ...latestConfigurationOf(raft) };
  });
}

type AnsweredConfiguration = Pick<
  BootResponse,
  'configurationTerm' | 'configurationIndex' | 'voters' | 'learners'
>;

/** The newest configuration in this server's log, with the newest addresses that it knows. */
function latestConfigurationOf(raft: RaftDriver): AnsweredConfiguration {
  const { term: configurationTerm, index, configuration } = raft.latestConfiguration();
  const describe = ({ id, address }: Member): BootMember => ({
    nodeId: nodeId(nodeOfServer(id)),
    diskId: diskOfServer(id),
    address: raft.heardAddressOf(id) ?? address,
  });
  return {
    configurationTerm,
    configurationIndex: index,
    voters: configuration.voters.map(describe),
    learners: configuration.learners.map(describe),
  };
}

/** The reason in the metadata to refuse a boot, if there is one. */
function refusalByMetadata(
  metadata: Metadata,
  request: BootRequest,
  by: NodeId,
): string | undefined {
  const disk = metadata.disks.get(request.diskId);
  if (disk === undefined) return undefined;
  if (isRemoved(metadata, disk)) return removalOf(disk);
  if (disk.state === 'LOST') {
    return (
      `Disk ${disk.diskId} of node ${disk.nodeId} was declared lost and cannot come back: ` +
      `move the data directory aside, so that the node joins with a new disk. ${KEEP_DISK}`
    );
  }
  const { bootEpoch, bootNonce } = disk;
  const asked = request.diskBootEpoch;
  const isOther = asked === bootEpoch && request.diskBootNonce !== bootNonce;
  return asked < bootEpoch || isOther ? refusalOf(request, by, [asked, bootEpoch]) : undefined;
}

/** The reason to refuse a boot because this server has confirmed a later one. */
function refusalByPeer(raft: RaftDriver, request: BootRequest, by: NodeId): string | undefined {
  const { nodeId, diskId, epoch, nonce } = request;
  const known = raft.confirmBoot(serverId(nodeId, diskId), { epoch, nonce });
  return known === null ? undefined : refusalOf(request, by, [epoch, known.epoch]);
}

function refusalOf(
  { nodeId, diskId }: BootRequest,
  by: NodeId,
  [asked, known]: readonly [number, number],
): string {
  const problem =
    asked === known
      ? `another copy of it has already made start ${asked}`
      : `this is its start ${asked}, but node ${by} has already seen start ${known}`;
  return (
    `Disk ${diskId} of node ${nodeId} is an older state or a copy of that disk: ${problem}. ` +
    'Only the copy that was started first can continue; if that is the wrong one, stop it. ' +
    `This one counts as lost: ${REPLACE_DISK}`
  );
}
