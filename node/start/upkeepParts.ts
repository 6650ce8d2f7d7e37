/** Assembles the background work on sealed segments, and the budget that paces it. */
import { inTurns } from '../../base/scheduling/sliced.ts';
import type { Clock } from '../../base/system/clock.ts';
import { BackgroundBudget } from '../replication/budget/backgroundBudget.ts';
import { REPLICA_REPORT } from '../../protocol/peer/replicaReport.ts';
import { Cleaner } from '../compaction/cleaner.ts';
import type { CleanerOptions } from '../compaction/cleaner.ts';
import { Deletion } from '../segments/deletion.ts';
import { Repair } from '../repair/repair.ts';
import { Scrub } from '../repair/scrub.ts';
import { replicaReport } from '../segments/replicaReport.ts';
import { StoreJobs } from '../backup/storeJobs.ts';
import type { TieringOptions } from '../backup/storeJobs.ts';
import type { WalrusNodeOptions } from './nodeOptions.ts';
import type { NodeParts } from './nodeParts.ts';
import type { Stops } from './stops.ts';
import { COLLECT_LOAD } from '../../protocol/peer/load.ts';
import { LoadMeter } from '../metrics/loadMeter.ts';

type Upkeep = Pick<NodeParts, 'load' | 'repair' | 'scrub' | 'deletion' | 'cleaner' | 'tiering'>;

type Needed = Omit<NodeParts, keyof Upkeep | 'admission' | 'quorum'> &
  Pick<CleanerOptions, 'clock' | 'random' | 'logger' | 'metrics' | 'buffers' | 'compactor'> &
  Pick<TieringOptions, 'stateMachine'>;

/** @param parts - Called only once the node is assembled. */
export function backgroundBudget(
  clock: Clock,
  { moves, compaction }: WalrusNodeOptions,
  parts: () => Pick<NodeParts, 'space' | 'load' | 'bounds'>,
): BackgroundBudget {
  return new BackgroundBudget({
    clock,
    caps: {
      move: moves.bytesPerSecond,
      balance: Math.min(moves.bytesPerSecond, moves.balanceBytesPerSecond),
      compaction: compaction.bytesPerSecond,
    },
    isLowOnSpace: () => parts().space.level !== 'Enough',
    throttlesBalancing: () => parts().load.throttlesHistory,
    onStarved: () => parts().bounds.note('BackgroundFloor'),
  });
}

export function upkeepParts(
  parts: Needed,
  { scrub, compaction }: WalrusNodeOptions,
  stops: Stops,
): Upkeep {
  const shared = { ...parts, diskId: parts.self.diskId };
  const load = new LoadMeter(parts.clock);
  parts.rpc.handle(COLLECT_LOAD, (request) => load.collect(request));
  const repair = stops.add(new Repair(shared));
  parts.rpc.handle(REPLICA_REPORT, () => inTurns(parts.clock, replicaReport({ ...parts, repair })));
  return {
    load,
    repair,
    scrub: stops.add(new Scrub({ ...shared, settings: scrub })),
    deletion: stops.add(new Deletion(shared)),
    cleaner: stops.add(
      new Cleaner({ ...shared, producers: parts.segments.producers, settings: compaction }),
    ),
    tiering: stops.add(new StoreJobs({ ...shared, ...parts.remote })),
  };
}
