/** What takes an administrator's consent: a team's access, and giving up a doubtful volume. */
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { ModelPlatform } from './modelPlatform.ts';
import type { PoolOptions } from './poolTrial.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';

const MINUTE_MS = 60_000;
export const ZFS_LABEL = 'openebs.io/nodeid';

/** @param key - By which its volumes name their hosts; null for no affinity. */
export async function withDriver(
  key: string | null,
  options: PoolOptions = {},
): Promise<ModelPlatform> {
  const platform = await ModelPlatform.start(options);
  for (const ordinal of [1, 2, 3]) {
    const matchExpressions = [{ key, operator: 'In', values: [platform.hostOf(ordinal)] }];
    const nodeAffinity = {
      required: { nodeSelectorTerms: key === null ? [] : [{ matchExpressions }] },
    };
    const spec = {
      nodeAffinity,
      csi: { driver: 'example.com' },
      persistentVolumeReclaimPolicy: 'Delete',
    };
    const metadata = { namespace: '', name: platform.volumeOf(ordinal) };
    platform.trial.world.server.put({ kind: 'PersistentVolume', metadata, spec });
  }
  platform.trial.killOperator(); // it reads each volume only once
  await platform.trial.run(1.5 * MINUTE_MS);
  return platform;
}

/** A host vanishes whose volume names it by a label that might name several hosts. */
async function doubtfulVolumeVanishes(): Promise<void> {
  const platform = await withDriver(ZFS_LABEL);
  await platform.replace(platform.hostOf(2));
  await platform.trial.run(12 * MINUTE_MS);
  if (platform.trial.nodes.lostDisks.size > 0)
    throw new Error('WaitsForConsent: the disk was given up');
}

/** A team asks for what belongs to others, and then loses its grant. */
async function teamOverreaches(): Promise<void> {
  const world = await TeamWorld.open({ readTopics: ['news'] });
  const check = (found: readonly string[], expected: string): void => {
    if (found.join() !== expected)
      throw new Error(`StaysWithinGrant: expected [${expected}], found [${found.join()}]`);
  };
  world.topics.create(world.nodes, 'shop-old');
  for (const name of ['shop-old', 'shop-new', 'billing-new'])
    await world.declare(TOPIC_KIND, `shop/${name}`);
  await world.declare(USER_KIND, 'shop/shop-api', allow('Read Topic news', 'Write Topic news'));
  const serviceAccount = { name: 'api', namespace: 'billing' };
  await world.declare(USER_KIND, 'shop/pod', { serviceAccount, ...allow('Read Topic news') });
  check(world.rules, 'shop-api Read news');
  world.server.delete(TOPIC_KIND, 'shop', 'shop-old');
  await world.run(PASS_MS);
  world.grant({});
  await world.run(PASS_MS);
  check([...world.userNames, ...world.rules], '');
  world.server.delete(TOPIC_KIND, 'shop', 'shop-new');
  await world.run(PASS_MS);
  check(world.topicNames, 'shop-new,shop-old');
}

export const CONSENT_SCENARIOS = { doubtfulVolumeVanishes, teamOverreaches } as const;
