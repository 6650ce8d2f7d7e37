/** Tells the log what to do while a member of a cluster finds no metadata leader. */
import type { Clock, Timer } from '../../base/system/clock.ts';
import type { Logger } from '../../base/system/log.ts';
import { LOST_QUORUM_ADVICE } from '../../base/cluster/lostQuorum.ts';
import type { RaftDriver } from '../raft/driver/raftDriver.ts';

/** Longer than an election, or the start of a cluster. */
const FIRST_WARNING_MS = 15_000;
const REPEAT_MS = 300_000;

export interface QuorumWatch {
  /** Whether there has been no leader for too long. */
  isLost(): boolean;
  stop(): void;
}

/** Begins to watch. */
export function watchQuorum(
  raft: RaftDriver,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): QuorumWatch {
  let timer: Timer | null = null;
  let isStopped = false;
  let isLost = false;
  const warn = (): void => {
    timer = clock.setTimer(REPEAT_MS, warn);
    isLost = true;
    logger.log('warn', 'the metadata has no quorum', { advice: LOST_QUORUM_ADVICE });
  };
  const update = (): void => {
    if (!isStopped && raft.status().leaderId === null) {
      timer ??= clock.setTimer(FIRST_WARNING_MS, warn);
      return;
    }
    timer?.cancel();
    timer = null;
    isLost = false;
  };
  raft.onChange(update);
  update();
  return {
    isLost: () => isLost,
    stop: () => {
      isStopped = true;
      update();
    },
  };
}
