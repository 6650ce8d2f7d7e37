/** What whole operators do while a platform replaces their hosts. As in scenarios.ts. */
import { NAME, PoolTrial } from './poolTrial.ts';
import type { PoolOptions } from './poolTrial.ts';
import { check } from './scenarios.ts';

const MINUTE_MS = 60_000;

/**
 * Every host is replaced, and nobody helps.
 * @param killedAfter - The write after which the operator is killed.
 * @returns how many writes there were.
 */
export async function poolUpgraded(options: PoolOptions, killedAfter = Infinity): Promise<number> {
  const trial = await PoolTrial.start(options);
  const { nodes, pool } = trial;
  const before = trial.writeCount;
  trial.killAfter = before + killedAfter;
  for (const ordinal of nodes.members) pool.draining.add(ordinal);
  await trial.healed(nodes.members.length);
  return trial.writeCount - before;
}

/** Node 1 serves on a new disk, whose refill has stalled. */
export async function refilling(options: PoolOptions = {}): Promise<PoolTrial> {
  const trial = await PoolTrial.start(options);
  trial.records.isStalled = true;
  trial.pool.draining.add(1);
  await trial.until(() => trial.nodes.lostDisks.size === 1 && trial.world.isSettled(NAME));
  return trial;
}

/** The platform forces a second host out during a refill. Its disk waits for that refill. */
export async function forcedOut(options: PoolOptions = {}): Promise<void> {
  const trial = await refilling(options);
  await trial.run(MINUTE_MS / 2);
  trial.pool.replace(2);
  await trial.run(2 * MINUTE_MS);
  if (trial.nodes.lostDisks.size > 1) throw new Error('OneCopyMissing: a second disk was given up');
  trial.records.isStalled = false;
  await trial.healed(2);
}

/** Nodes 1 and 2 serve on empty disks, because somebody has marked the second one as lost. */
export async function onLastReplica(options: PoolOptions = {}): Promise<PoolTrial> {
  const trial = await refilling(options);
  await loseByHand(trial, 2);
  return trial;
}

/** Destroys a host, and does what `walrus cluster mark-disk-lost --yes` does. */
export async function loseByHand(trial: PoolTrial, ordinal: number): Promise<void> {
  const { diskId = '' } = trial.nodes.disks.get(ordinal) ?? {};
  trial.pool.replace(ordinal);
  trial.nodes.markDiskLost(diskId);
  await trial.run(MINUTE_MS);
}

/** The pod with the last replica crashes for a while, on a host that is being drained. */
export async function lastReplicaUnready(): Promise<void> {
  const trial = await onLastReplica();
  trial.pool.crashing.add(3);
  trial.pool.draining.add(3);
  await trial.run(3 * MINUTE_MS);
  trial.pool.crashing.clear();
  trial.records.isStalled = false;
  await trial.healed(3);
}

/** A pod that never stops crashing does not block the drain of its host. */
export async function crashLoopDrained(): Promise<void> {
  // The empty volume's pod is stuck too during this hold, so the budget has to close again.
  const trial = await PoolTrial.start({ replacement: 'Reimage', storage: { lostDiskHold: '2m' } });
  trial.pool.crashing.add(2);
  await trial.run(MINUTE_MS / 2);
  trial.pool.draining.add(2);
  await trial.healed(1);
}

/** A rollout gets past a budget that stays closed. */
export async function rolledWhileClosed(): Promise<void> {
  const { world } = await refilling();
  world.apply(NAME, { image: 'better', upgrade: { strategy: 'Rolling', catchUpTimeout: '30s' } });
  await world.settle(NAME, 5 * MINUTE_MS);
  check(world);
}
