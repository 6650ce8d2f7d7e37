/**
 * How good a place each node's disk is, as the metadata leader knows from its facts: full, nearly
 * full and slow disks lead and store new segments only where there is no better one.
 */
import type { Clock } from '../../../base/system/clock.ts';
import type { Logger } from '../../../base/system/log.ts';
import type { NodeId } from '../../../base/units.ts';
import type { DiskStatus } from '../../../protocol/admin/types.ts';
import type { HeartbeatRequest } from '../../../protocol/peer/requests.ts';
import type { Health } from '../../peers/health/health.ts';
import { GRACE_MS_MAX, type Starvation } from '../../peers/starvation.ts';
import type { Metadata } from '../../state/types.ts';
import type { FactsPoll } from './factsPoll.ts';
import type { DiskRank } from '../placement/placement.ts';
import { SlowDisks } from './slowDisks.ts';

const RANKS = { Enough: 0, Low: 1, Full: 2 } as const;

export interface DiskRanksOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly health: Pick<Health, 'degraded'>;
  readonly starvation: Pick<Starvation, 'requestedMs'>;
}

export class DiskRanks {
  readonly #options: DiskRanksOptions;
  readonly #facts: Pick<FactsPoll, 'of'>;
  readonly #slow = new SlowDisks();

  constructor(options: DiskRanksOptions, facts: Pick<FactsPoll, 'of'>) {
    this.#options = options;
    this.#facts = facts;
  }

  /** This node begins to lead the metadata. */
  begin(): void {
    this.#slow.begin();
  }

  /** Compares the disks once. @param busyIds - As for SlowDisks. */
  pass({ nodes }: Metadata, busyIds: readonly NodeId[] = []): void {
    const syncMs = new Map<NodeId, number>();
    for (const id of nodes.keys()) {
      const ms = this.#facts.of(id)?.syncMs;
      // A process that rarely runs sees its syncs end late, on any disk.
      const { health, starvation } = this.#options;
      const isPaused =
        health.degraded(id)?.symptom === 'Paused' || starvation.requestedMs(id) >= GRACE_MS_MAX;
      if (ms !== undefined && !isPaused) syncMs.set(id, ms);
    }
    for (const id of this.#slow.note(syncMs, this.#options.clock.monotonicMs(), busyIds)) {
      const isSlow = this.#slow.isSlow(id);
      const what = isSlow ? 'the disk of a node has turned slow' : 'a slow disk is fast again';
      this.#options.logger.log(isSlow ? 'warn' : 'info', what, {
        slowNodeId: id,
        syncMs: syncMs.get(id) ?? 0,
      });
    }
  }

  isSlow(id: NodeId): boolean {
    return this.#slow.isSlow(id);
  }

  /** @param beat - The node's heartbeat, which may arrive before its facts. */
  rankOf(id: NodeId, beat: Pick<HeartbeatRequest, 'isDiskFull'> | null): DiskRank {
    const space = this.#facts.of(id)?.space ?? (beat?.isDiskFull === true ? 'Full' : 'Enough');
    return this.#slow.isSlow(id) && space === 'Enough' ? 1 : RANKS[space];
  }

  /** For people; undefined while the node has not said anything. */
  statusOf(id: NodeId): DiskStatus | undefined {
    const facts = this.#facts.of(id);
    if (facts === undefined) return undefined;
    const { space, freeBytes, secondsUntilFull = null, fullReason, syncMs = null } = facts;
    return {
      space,
      freeBytes,
      secondsUntilFull,
      fullReason,
      isSlow: this.#slow.isSlow(id),
      syncMs,
    };
  }
}
