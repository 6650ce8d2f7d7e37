/** Assembles a node's part in backups, and serves the requests about them (ADR 0270). */
import { sleep } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import { Semaphore } from '../../base/scheduling/semaphore.ts';
import type { BackupAction, BackupStatus, StoreFailure } from '../../protocol/admin/tiering.ts';
import { CUT_NOW, CUT_NOW_TIMEOUT_MS } from '../../protocol/peer/cuts.ts';
import {
  BACK_UP,
  DECIDE_ON_BACKUPS,
  LIST_TOPIC_RESTORES,
  RESTORE_TOPIC,
  VERIFY_TAILS,
} from '../../protocol/peer/tiering.ts';
import { checkLeads } from '../controller/checkLeads.ts';
import { Countdown } from '../controller/countdown.ts';
import { formerStores } from '../state/tiering/inheritance.ts';
import type { CheckOptions } from '../tiering/objectCheck.ts';
import { adoptedLineages, findRunningAncestor, markAsSuccessor } from './adoption.ts';
import { backupPolicyOf } from './backupPolicy.ts';
import { BackupTerm } from './backupTerm.ts';
import type { BackupTermOptions } from './backupTerm.ts';
import { DailyCheck } from './dailyCheck.ts';
import { advanceBackup } from './fullBackup.ts';
import { FullStore } from './fullStore.ts';
import { collectGarbage } from './garbageCollection.ts';
import { Ownership } from './ownership.ts';
import { Predecessors } from './predecessors.ts';
import { TailUploads } from './tailUploads.ts';
import type { TailUploadsOptions } from './tailUploads.ts';
import { TopicRestorer } from './topicRestorer.ts';
import type { RestorerOptions } from './topicRestorer.ts';
import { NO_TAILS } from './verifyTails.ts';

/** The pauses between rounds. A round of cuts in which nothing is due costs nothing. */
const CUTS_MS = 100;
const RESTORES_MS = 500;
const PREDECESSORS_MS = 1000;
const COLLECTION_MS_MAX = 5000;
const RATE_WINDOW_MS = 300_000;
/** How often in one of its pauses the daily check looks whether anything is due. */
const CHECK_ROUND_COUNT = 10;
/** In checks of the ownership. */
const ADOPTION_CHECK_COUNT = 6;
/** The share of the cache's size that tails take. They must not queue behind whole segments. */
const TAILS_SHARE = 1 / 4;

export type BackupsOptions = Omit<
  BackupTermOptions & TailUploadsOptions & RestorerOptions & CheckOptions,
  'ownership' | 'tails'
> & {
  /** Those of all nodes. */
  readonly failures: () => readonly StoreFailure[];
};

/** Work for the metadata leader, while it can read the store. */
export interface BackupJob {
  readonly name: string;
  readonly pauseMs: number;
  readonly round: (nowMs: number) => Promise<void>;
}

export class Backups {
  readonly #options: BackupsOptions & { readonly ownership: Ownership };
  readonly #tails: TailUploads;
  readonly #restorer: TopicRestorer;
  readonly #fullStore: FullStore;
  #term: BackupTerm | null = null;
  #dailyCheck: DailyCheck | null = null;
  #adoptionObstacle: string | null = null;
  readonly #predecessors: Predecessors;
  /** What the other stores had when that was last more than nothing, and when it no longer was. */
  #inherited = { sizeBytes: 0, endIndex: 0 };
  readonly #inheritedCountdown = new Countdown(RATE_WINDOW_MS);

  constructor(given: BackupsOptions) {
    const options = (this.#options = { ...given, ownership: new Ownership(given) });
    const { rpc, metadata, settings } = options;
    this.#tails = new TailUploads({
      ...options,
      budget: new Semaphore(TAILS_SHARE * settings.cacheBytes),
    });
    this.#restorer = new TopicRestorer(options);
    this.#fullStore = new FullStore(options);
    this.#predecessors = new Predecessors(options);
    metadata.onLeadership(() => {
      this.#term = null;
      this.#dailyCheck = null;
    });
    rpc.handle(BACK_UP, ({ ticket }) =>
      advanceBackup({ ...options, term: () => this.#presentTerm() }, ticket),
    );
    rpc.handle(VERIFY_TAILS, ({ from }) =>
      this.#lead(false).then(() => this.#term?.verify(from) ?? NO_TAILS),
    );
    rpc.handle(CUT_NOW, () => this.#cutNow());
    rpc.handle(DECIDE_ON_BACKUPS, (action) => this.#decide(action).then(() => null));
    rpc.handle(
      RESTORE_TOPIC,
      async (request) => await this.#restorer.begin(request, await this.#lead(true)),
    );
    rpc.handle(LIST_TOPIC_RESTORES, () => this.#lead(false).then(() => this.#restorer.list()));
  }

  /** Called once the node is registered: what it has replayed before is history. */
  start(): void {
    const { stateMachine, ownership } = this.#options;
    stateMachine.onCommand((index, command, bytes) => {
      if (command.type === 'Cut') this.#tails.note(index);
      ownership.onCommand(command);
      this.#term?.onCommand(index, command, bytes);
    });
  }

  get jobs(): readonly BackupJob[] {
    const options = this.#options;
    const { ownerCheckMs, checkPauseMs, backupRetentionMs } = options.settings;
    const adopt = async (nowMs: number): Promise<void> => {
      await options.ownership.findSuccessors();
      const { lineages, obstacle } = await adoptedLineages(options, nowMs);
      this.#adoptionObstacle = obstacle;
      await markAsSuccessor(options, lineages);
      await this.#detach();
    };
    return [
      { name: 'backup', pauseMs: CUTS_MS, round: (nowMs) => this.#backUp(nowMs) },
      { name: 'ownership', pauseMs: ownerCheckMs, round: (nowMs) => this.#checkOwner(nowMs) },
      { name: 'adoption', pauseMs: ADOPTION_CHECK_COUNT * ownerCheckMs, round: adopt },
      { name: 'predecessors', pauseMs: PREDECESSORS_MS, round: () => this.#predecessors.round() },
      {
        name: 'check',
        pauseMs: checkPauseMs / CHECK_ROUND_COUNT,
        round: (nowMs) => this.#check(nowMs),
      },
      { name: 'restore', pauseMs: RESTORES_MS, round: (nowMs) => this.#restorer.round(nowMs) },
      {
        name: 'deletion',
        pauseMs: Math.min(COLLECTION_MS_MAX, backupRetentionMs / 2),
        round: (nowMs) => collectGarbage(options, nowMs),
      },
    ];
  }

  /** On the metadata leader. @param inheritedBytes - By the present metadata. */
  status(inheritedBytes: number): BackupStatus {
    const { ownership, clock } = this.#options;
    this.#inheritedCountdown.note(clock.monotonicMs(), inheritedBytes);
    const metadata = this.#options.metadata.state;
    const policy = backupPolicyOf(this.#options);
    const term = this.#presentTerm();
    const { restorable, isCutting } = term;
    const { point, ageMs } = term.newest(this.#nowMs);
    const neededBytes = this.#stillInherited(inheritedBytes, point?.index ?? 0);
    return {
      restorableAtMs: point?.atMs ?? null,
      restorableAgeMs: Math.max(0, Math.round(ageMs)),
      intervalMs: Math.min(policy.backupIntervalMs, isCutting ? policy.cutIntervalMs : Infinity),
      incompletePartitions: restorable?.incompleteCount ?? 0,
      check: this.#dailyCheck?.result(this.#nowMs) ?? null,
      standing: ownership.standing,
      successors: ownership.successors,
      predecessors: this.#predecessors.found,
      inheritedFrom: [...formerStores(metadata), ...(neededBytes > 0 ? this.#listDetached() : [])],
      inheritedBytes: neededBytes,
      inheritedRemainingMs: inheritedBytes > 0 ? this.#inheritedCountdown.remainingMs : null,
      adoptionObstacle: this.#adoptionObstacle,
      heldTopicCount: metadata.tiering.heldTopicIds.length,
    };
  }

  /** Their folders. They belong to running clusters, so nobody is told when they may go. */
  #listDetached(): string[] {
    const { metadata, settings } = this.#options;
    return metadata.state.tiering.ancestors
      .filter(({ isDetached }) => isDetached)
      .map(({ clusterId }) => `${settings.location.replace(/\/$/, '')}/${clusterId}`);
  }

  /** The cluster is independent only once its newest restore point is. */
  #stillInherited(sizeBytes: number, restorableIndex: number): number {
    const { logger } = this.#options;
    const metadata = this.#options.metadata.state;
    const known = this.#inherited;
    if (sizeBytes > 0) this.#inherited = { sizeBytes, endIndex: Infinity };
    else if (known.endIndex === Infinity) known.endIndex = metadata.lastApplied;
    else if (known.sizeBytes > 0 && restorableIndex > known.endIndex) {
      known.sizeBytes = 0;
      logger.log('info', 'this cluster no longer needs the store that it was restored from', {});
    }
    return this.#inherited.sizeBytes;
  }

  get #nowMs(): number {
    return this.#options.controller.facts.wallMs() ?? Math.floor(this.#options.clock.wallMs());
  }

  /** @throws {WalrusError} NOT_LEADER */
  #presentTerm(): BackupTerm {
    return (this.#term ??= new BackupTerm({ ...this.#options, tails: this.#tails }));
  }

  async #detach(): Promise<void> {
    const { metadata, logger } = this.#options;
    const clusterId = await findRunningAncestor(this.#options);
    if (clusterId === null) return;
    await metadata.asLeader()({ type: 'DetachAncestor', clusterId });
    logger.log('info', 'the original still runs, so its objects are copied', { clusterId });
  }

  async #backUp(nowMs: number): Promise<void> {
    const term = this.#presentTerm();
    await this.#fullStore.round(nowMs, () => term.startOver());
    if (this.#options.stores.mayWrite) await term.round(nowMs);
  }

  async #check(nowMs: number): Promise<void> {
    if (!this.#options.stores.mayWrite) return; // it takes no backups, which is reported
    this.#dailyCheck ??= new DailyCheck(this.#options, () => this.#presentTerm().checkNewest());
    await this.#dailyCheck.round(nowMs);
  }

  async #checkOwner(nowMs: number): Promise<void> {
    const { ownership } = this.#options;
    await ownership.check(nowMs);
    if (ownership.isBackupMissing) this.#term?.startOver();
  }

  async #cutNow(): Promise<null> {
    const { clock, stores, metadata } = this.#options;
    const term = this.#presentTerm();
    const index = metadata.state.lastApplied;
    const deadlineMs = clock.monotonicMs() + CUT_NOW_TIMEOUT_MS;
    const isAwaited = (): boolean =>
      term.isCutting && stores.mayWrite && (term.restorable?.index ?? 0) <= index;
    // While uploads lag, each deletion would wait in vain.
    const { cutIntervalMs } = backupPolicyOf(this.#options);
    const { cutWaitMs } = this.#options.settings;
    if (term.newest(this.#nowMs).ageMs > cutIntervalMs + cutWaitMs) return null;
    term.requestUrgentCut();
    while (isAwaited() && clock.monotonicMs() < deadlineMs) await sleep(clock, CUTS_MS / 4);
    return null;
  }

  /** @returns the time. @throws {WalrusError} NOT_LEADER, INVALID_CONFIG */
  async #lead(needsStore: boolean): Promise<number> {
    const { metadata: service, settings } = this.#options;
    await service.barrier();
    checkLeads(service);
    if (!needsStore || settings.location !== '') return this.#nowMs;
    throw new WalrusError(
      'INVALID_CONFIG',
      'The cluster has no object store (node setting objectStore), and so no backups',
    );
  }

  async #decide(action: BackupAction): Promise<void> {
    const { metadata: service, ownership } = this.#options;
    const nowMs = await this.#lead(action.type === 'Claim' || action.type === 'Adopt');
    switch (action.type) {
      case 'Claim':
        await ownership.claim(nowMs);
        return;
      case 'Adopt':
        await service.asLeader()({ type: 'AdoptAncestor', clusterId: action.clusterId });
        await markAsSuccessor(this.#options, []);
        return;
      case 'CancelTopicRestore':
        await this.#restorer.cancel(action.topic);
        return;
      case 'ReleaseRetention': {
        const topicId =
          action.topic === null ? null : service.state.topics.get(action.topic)?.topicId;
        if (topicId === undefined)
          throw new WalrusError('TOPIC_NOT_FOUND', `Topic ${action.topic ?? ''} does not exist`);
        await service.asLeader()({ type: 'ReleaseRetention', topicId });
      }
    }
  }
}
