/** What whole operators do with several nodes per host. As in poolScenarios.ts. */
import { NAME, PoolTrial } from './poolTrial.ts';
import type { PoolOptions } from './poolTrial.ts';
import { NAMESPACE } from './world.ts';

const MINUTE_MS = 60_000;
/** Of nodes 1 and 2, and of 3 and 4. */
export const HOST_A = 'host-1';
export const HOST_B = 'host-3';
const HOST_C = 'host-5';

/** Starts three hosts with two nodes each, and waits until evictions are allowed. */
export async function onSharedHosts(options: PoolOptions = {}): Promise<PoolTrial> {
  const trial = await PoolTrial.start({ replicas: 6, nodesPerHost: 2, ...options });
  await trial.healed(0);
  trial.isUnforced = true;
  return trial;
}

/** Lists the nodes that do not serve, as `1,2`. */
export function down({ nodes }: PoolTrial): string {
  return nodes.members.filter((ordinal) => !nodes.isUp(ordinal)).join();
}

function demand(property: string, actual: string | number, expected: string | number): void {
  if (actual !== expected) throw new Error(`${property}: ${actual} instead of ${expected}`);
}

/** All hosts are drained at once, and replaced. @returns how many writes there were. */
export async function hostsUpgraded(
  options: PoolOptions = {},
  killedAfter = Infinity,
): Promise<number> {
  const trial = await onSharedHosts(options);
  const before = trial.writeCount;
  trial.killAfter = before + killedAfter;
  for (const host of trial.nodes.hosts.values()) trial.pool.drainHost(host);
  await trial.healed(trial.nodes.members.length);
  return trial.writeCount - before;
}

/** Rolls out an image. @returns the nodes that were down together, as `6 5 3,4`. */
export async function rolled(trial: PoolTrial, image = 'better'): Promise<string> {
  const waves: string[] = [];
  trial.world.apply(NAME, { image });
  await trial.until(() => {
    if (waves.at(-1) !== down(trial)) waves.push(down(trial));
    return trial.world.isSettled(NAME);
  });
  return waves.filter((wave) => wave !== '').join(' ');
}

/** Evicts a pod if the budget allows it. */
function evict({ world }: PoolTrial, ordinal: number): void {
  const pod = world.server.find('Pod', NAMESPACE, `${NAME}-${ordinal}`);
  if (pod !== null) world.evict(pod);
}

/** Somebody drains a host, and deletes one of its pods regardless of the budget. */
async function forceFirstPod(trial: PoolTrial, ordinal: number): Promise<void> {
  trial.pool.drainHost(trial.nodes.hostOf(ordinal) ?? '');
  trial.world.server.remove('Pod', NAMESPACE, `${NAME}-${ordinal}`);
  trial.nodes.stop(ordinal);
  await trial.run(MINUTE_MS);
}

/** Host B has two of three voters. */
async function withCrowdedVoters(): Promise<PoolTrial> {
  const trial = await onSharedHosts();
  trial.nodes.pinnedVoters = [1, 3, 4];
  trial.world.apply(NAME, { metadataVoters: 3 });
  await trial.run(MINUTE_MS);
  return trial;
}

/** The nodes of host A serve on new disks, whose refill has stalled. */
async function refillingHost(): Promise<PoolTrial> {
  const trial = await onSharedHosts();
  trial.records.isStalled = true;
  trial.pool.replaceHost(HOST_A);
  await trial.until(() => trial.nodes.lostDisks.size === 2 && trial.world.isSettled(NAME));
  await trial.run(MINUTE_MS / 2);
  return trial;
}

export const HOST_SCENARIOS = {
  async 'without an operator, drains take one pod'(): Promise<void> {
    const trial = await onSharedHosts();
    trial.killOperator();
    for (const host of [HOST_A, HOST_B, HOST_C]) trial.pool.cordon(host);
    for (const ordinal of [2, 3, 5, 1]) evict(trial, ordinal);
    await trial.run(MINUTE_MS / 2);
    demand('OneHostAtATime', down(trial), '2');
    await trial.until(() => down(trial) === '1,2');
    trial.pool.cordon(HOST_A, false);
    await trial.healed(0);
  },

  async 'neither a cordon nor an unschedulable pod is a drain'(): Promise<void> {
    const trial = await onSharedHosts();
    trial.pool.cordon(HOST_A);
    await trial.run(MINUTE_MS);
    trial.world.kubernetes.hostless.add(`${NAME}-3`);
    evict(trial, 3);
    await trial.run(MINUTE_MS);
    demand('StopsOnlyDrained', down(trial), '3');
  },

  async 'a drain waits for a node on another host'(): Promise<void> {
    const trial = await onSharedHosts();
    trial.pool.crashing.add(6);
    await trial.run(MINUTE_MS / 4);
    await forceFirstPod(trial, 3);
    demand('OneHostAtATime', down(trial), '3,6');
    trial.pool.crashing.clear();
    await trial.healed(2);
  },

  async 'a drain waits for a refill'(): Promise<void> {
    const trial = await refillingHost();
    await forceFirstPod(trial, 3);
    demand('OneCopyMissing', down(trial), '3');
  },

  async 'a host with most voters is not drained'(): Promise<void> {
    const trial = await withCrowdedVoters();
    trial.pool.drainHost(HOST_B);
    await trial.run(MINUTE_MS);
    demand('SpreadsFirst', down(trial), '');
    await forceFirstPod(trial, 3);
    demand('KeepsQuorum', down(trial), '3');
  },

  async 'a host with most voters restarts pod by pod'(): Promise<void> {
    const waves = await rolled(await withCrowdedVoters());
    demand('KeepsQuorum', waves.split(' ').length, 6);
  },

  async 'a failing revision stops one pod'(): Promise<void> {
    const trial = await onSharedHosts();
    trial.world.kubernetes.badImages.add('bad');
    trial.world.apply(NAME, { image: 'bad' });
    await trial.run(2 * MINUTE_MS);
    demand('StopsWhereItFails', down(trial), '6');
    await rolled(trial, 'good');
  },

  async 'a pod that is slow to stop restarts once'(): Promise<void> {
    const trial = await onSharedHosts();
    const { world } = trial;
    world.kubernetes.lingering.add(`${NAME}-3`);
    world.apply(NAME, { image: 'better' });
    await trial.until(() => down(trial) === '4');
    await trial.run(MINUTE_MS / 2);
    world.kubernetes.lingering.clear();
    await rolled(trial);
    demand('RestartsOnce', world.actions.filter((type) => type === 'RestartPod').length, 4);
  },

  async 'a second lost host waits for the refill'(): Promise<void> {
    const trial = await refillingHost();
    trial.isUnforced = false;
    trial.pool.replaceHost(HOST_B);
    await trial.run(2 * MINUTE_MS);
    demand('OneCopyMissing', trial.nodes.lostDisks.size, 2);
    trial.records.isStalled = false;
    await trial.healed(4);
  },

  async 'replicas wait for a late replacement host'(): Promise<void> {
    const trial = await onSharedHosts();
    trial.world.kubernetes.isPoolExhausted = true;
    trial.pool.replaceHost(HOST_A);
    await trial.run(MINUTE_MS);
    demand('KeepsHostsApart', trial.nodes.lostDisks.size, 1);
    trial.world.kubernetes.isPoolExhausted = false;
    await trial.healed(2);
    trial.pool.drainHost(HOST_B);
    await trial.healed(4);
  },
};
