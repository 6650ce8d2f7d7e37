/** Pool upgrades that have to finish with nobody acting. As in scenarios.ts. */
import { SeededRandom, between, chance, pick } from '../../base/system/random.ts';
import { FATES, ModelPlatform } from './modelPlatform.ts';

const NOTICE_MS = 20_000;

/** Replaces every host, with a random mix of troubles, and kills the operator on the way. */
export async function upgradedUnattended(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const replicas = pick(random, [3, 3, 5]);
  const platform = await ModelPlatform.start({
    replicas,
    hasUnreplicatedTopic: chance(random, 0.7),
  });
  const { trial } = platform;
  const hosts = trial.nodes.members.map((ordinal) => platform.hostOf(ordinal));
  const next = (): string => hosts.splice(between(random, 0, hosts.length - 1), 1).join();
  if (chance(random, 0.5)) {
    platform.slow(between(random, 1, replicas));
    trial.records.areLaggardsBypassed = chance(random, 0.5);
    platform.addHost();
    await trial.run(NOTICE_MS);
  }
  if (chance(random, 0.4)) for (const host of hosts) trial.pool.cordon(host);
  trial.killAfter = trial.writeCount + between(random, 1, 60);
  trial.isUnforced = chance(random, 0.7);
  if (!trial.isUnforced) platform.force(next());
  while (hosts.length > 0) await platform.replace(next(), pick(random, FATES));
  await platform.healed();
}

/** Every host is cordoned first, as on EKS, and they are drained in the least convenient order. */
async function allCordoned(nodesPerHost?: number): Promise<void> {
  const shared = nodesPerHost !== undefined && { nodesPerHost, replicas: 3 * nodesPerHost };
  const platform = await ModelPlatform.start({ hasUnreplicatedTopic: true, ...shared });
  const { trial } = platform;
  trial.isUnforced = true;
  const hosts = [...new Set(trial.nodes.members.map((ordinal) => platform.hostOf(ordinal)))];
  for (const host of hosts) trial.pool.cordon(host);
  for (const host of hosts.reverse()) await platform.replace(host);
  await platform.healed();
}

/** Node 2 lags, and the host of this node is drained. */
async function drainedBesideLag(ordinal: number, isBypassed = false): Promise<void> {
  const platform = await ModelPlatform.start({ hasUnreplicatedTopic: true });
  platform.trial.isUnforced = true;
  platform.slow(2);
  platform.trial.records.areLaggardsBypassed = isBypassed;
  await platform.trial.run(NOTICE_MS);
  await platform.replace(platform.hostOf(ordinal));
  if (platform.trial.nodes.isUp(2) && !platform.trial.nodes.isCaughtUp(2))
    throw new Error('OneCopyMissing: a healthy host went while node 2 lagged');
  platform.addHost();
  await platform.healed();
}

/** A host vanishes with sole replicas, and the upgrade continues before anybody accepts that. */
async function soleReplicasVanish(): Promise<void> {
  const platform = await ModelPlatform.start({ hasUnreplicatedTopic: true });
  platform.force(platform.hostOf(1));
  await platform.replace(platform.hostOf(2));
  await platform.healed();
  await platform.followAdvice('WalrusClusterUnavailable');
  await platform.trial.healed(2);
}

/** It returns with them after its disk was given up, and no other host is free. */
async function soleReplicasReturn(): Promise<void> {
  const platform = await ModelPlatform.start({ hasUnreplicatedTopic: true });
  platform.force(platform.hostOf(1), 'ReturnsIntact');
  await platform.trial.run(10 * NOTICE_MS);
  if (platform.provisioner.erased.size > 0)
    throw new Error('NoRecordLost: their volume was erased');
  await platform.followAdvice('WalrusClusterNotReady');
  await platform.healed();
}

/** Two of five hosts are forced out at once, and every record has a replica left. */
async function twoForcedOut(): Promise<void> {
  const platform = await ModelPlatform.start({ replicas: 5 });
  for (const ordinal of [1, 3]) platform.force(platform.hostOf(ordinal));
  await platform.healed();
}

export const UNATTENDED_SCENARIOS = {
  allCordoned: () => allCordoned(),
  allSharedCordoned: () => allCordoned(2),
  laggardDrained: () => drainedBesideLag(2),
  drainedBesideLaggard: () => drainedBesideLag(1),
  drainedBesideBypassed: () => drainedBesideLag(1, true),
  soleReplicasVanish,
  soleReplicasReturn,
  twoForcedOut,
} as const;
