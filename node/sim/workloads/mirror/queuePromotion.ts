/**
 * Runs of their own (`--focus promotedOrder`, `promotedSchedule`): a queue with unfinished and
 * failed jobs moves to a second cluster (M8). `promote` is killed, nodes crash, and the workers
 * return to the source between attempts. One ledger follows the jobs through both clusters.
 */
import { SILENT } from '../../../../base/system/log.ts';
import { between, chance, pick } from '../../../../base/system/random.ts';
import { expected } from '../../../../mirror/destination.ts';
import { promoteTopics } from '../../../../mirror/promote.ts';
import { MirrorWorker } from '../../../../mirror/worker/worker.ts';
import { hasHistory } from '../../../state/mirrors/queueParts.ts';
import type { BankWorld } from '../../bank/kafkaCaller.ts';
import { CALM_MS_MAX } from '../../calm.ts';
import { Violation } from '../../history.ts';
import { SimClients } from '../../simClients.ts';
import { SimCluster } from '../../simCluster.ts';
import { newestMetadata } from '../../store/administration.ts';
import { reachLevel } from '../../versionScenarios.ts';
import { KeyedJobUser } from '../keyedJobUser.ts';
import { walrusSides } from './simSides.ts';

const BUSY_MS = 6000;
const INTERRUPTION_COUNT_MAX = 2;
/** Longer than it takes a node to look at the queues that no worker uses. */
const PAUSE_MS_MAX = 20_000;
const PROMOTION_WAIT_MS = 30_000;
/** Far jobs become due meanwhile. */
const FINISH_MS_MAX = 3 * CALM_MS_MAX;

type Mode = 'ordered' | 'scheduled';

/** The mode is also the name of the topic and of the queue. */
interface Move {
  readonly east: BankWorld;
  readonly west: BankWorld;
  readonly mode: Mode;
}

/** Runs on a cluster that has not started, which becomes the source. @throws {Violation} */
export async function runQueuePromotion(east: BankWorld, mode: Mode): Promise<void> {
  const { random } = east;
  const west = standbyOf(east);
  const move = { east, west, mode };
  for (const { cluster } of [east, west]) {
    await cluster.startAll();
    await reachLevel(cluster);
  }
  const options = { name: 'standby', workerCount: 1, workerIndex: 0, logger: SILENT };
  new MirrorWorker(walrusSides(east, west), options)
    .run()
    .catch((error: unknown) => west.cluster.bugs.push(error));
  const user = new KeyedJobUser(east, mode, true);
  await east.cluster.settled(user.runUnfinished(BUSY_MS));
  for (let left = between(random, 0, INTERRUPTION_COUNT_MAX); left > 0; left -= 1) {
    await interruptPromotion(move);
    if (newestMetadata(west.cluster).topics.get(mode)?.mirror?.state !== 'Mirroring') break;
    if (chance(random, 0.5)) await east.cluster.settled(user.runUnfinished(BUSY_MS / 3));
  }
  const obstacles = await west.cluster.settled(promote(move).obstacles, FINISH_MS_MAX);
  if (obstacles.length > 0)
    throw new Violation(
      'MirrorPromotion',
      `the queue's topic is not promoted: ${obstacles.join()}`,
    );
  const finishing = user.finishIn(west, BUSY_MS / 2);
  if (chance(random, 0.5)) await restartNode(west);
  await west.cluster.settled(finishing, FINISH_MS_MAX);
  await east.cluster.run(0); // which reports the bugs of its nodes
  user.check();
}

function standbyOf({ cluster: { scheduler, options }, random }: BankWorld): BankWorld {
  const { trace, observe } = options;
  const cluster = new SimCluster({
    seed: random.uint32(),
    nodeCount: 3,
    scheduler,
    ...(observe && { observe }),
    ...(trace && { trace: (line: string) => trace(`${line} (standby)`) }),
  });
  return { cluster, clients: new SimClients(cluster), random };
}

function promote({ east, west, mode }: Move): { obstacles: Promise<string[]>; kill: () => void } {
  const sides = walrusSides(east, west);
  const rules = { acceptsLosses: () => false, allowsActiveGroups: false };
  const obstacles = promoteTopics(sides, {
    ...rules,
    topics: [mode],
    waitMs: PROMOTION_WAIT_MS,
  }).then(
    (outcomes) => outcomes.flatMap((each) => each.obstacles),
    (error: unknown) => [expected(error).message],
  );
  const kill = (): void => {
    sides.process.kill();
    for (const { clients } of [east, west]) clients.streams.breakDead();
  };
  return { obstacles, kill };
}

/** Kills `promote` once a part of the queue's state has arrived. */
async function interruptPromotion(move: Move): Promise<void> {
  const { cluster, random } = move.west;
  const importedAt = (): number[] =>
    newestMetadata(cluster)
      .shares.ofGroup(move.mode)
      .filter(hasHistory)
      .map(({ changedAt }) => changedAt);
  const before = Math.max(0, ...importedAt());
  const { kill } = promote(move);
  await cluster.runWhile(() => importedAt().every((at) => at <= before), PROMOTION_WAIT_MS);
  await cluster.run(between(random, 0, 10));
  cluster.trace(null, 'promote is killed');
  kill();
  if (chance(random, 0.5)) await restartNode(pick(random, [move.east, move.west]));
  await cluster.run(between(random, 1000, PAUSE_MS_MAX));
}

async function restartNode({ cluster, random }: BankWorld): Promise<void> {
  const machine = pick(random, cluster.machines);
  await cluster.run(between(random, 0, 500));
  cluster.crash(machine);
  await cluster.run(between(random, 100, 3500));
  cluster.start(machine);
  await cluster.runUntil(() => machine.isServing, CALM_MS_MAX);
}
