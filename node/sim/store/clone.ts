/** A cluster on copies of another's disks. It has its own network, but the same object store. */
import { DECIDE_ON_BACKUPS } from '../../../protocol/peer/tiering.ts';
import { CALM_MS_MAX } from '../calm.ts';
import { Violation } from '../history.ts';
import { SimCluster } from '../simCluster.ts';
import type { SimClusterOptions } from '../simCluster.ts';
import { metadataLeader } from '../stage.ts';
import { deleteTopics } from './administration.ts';

/** Long enough for its backups to expire, and with them the objects of its deleted topics. */
const LIFE_MS = 25_000;
/** Enough for a backup that shows a claim. */
const CLAIM_MS = 3000;

/** Copies all disks at this moment. Nothing runs on them yet. */
export function cloneOf(original: SimCluster, options: Partial<SimClusterOptions>): SimCluster {
  const clone = new SimCluster({ ...original.options, ...options, scheduler: original.scheduler });
  for (const [at, machine] of clone.machines.entries()) {
    const { disk, wall, location } = original.machines[at] ?? machine;
    machine.disk.restoreState(disk.snapshotState());
    machine.wall.offsetMs = wall.offsetMs;
    machine.location = location;
  }
  return clone;
}

/** Starts it beside the original, deletes its topics, and ends it. */
export async function runClone(clone: SimCluster): Promise<void> {
  await clone.startAll(CALM_MS_MAX);
  await deleteTopics(clone);
  await clone.run(LIFE_MS);
  for (const machine of clone.machines) clone.kill(machine);
}

/** Names the original as the owner. It must have noticed its clone. */
export async function claimStore(original: SimCluster): Promise<void> {
  const { parts, address = '' } = metadataLeader(original) ?? {};
  const standing = parts?.metadata.state.tiering.standing;
  if (!parts || standing !== 'Shared')
    throw new Violation(
      'StoreOwned',
      `beside a clone, the original has the standing ${standing ?? 'none'}`,
    );
  await original.settled(parts.rpc.call(address, DECIDE_ON_BACKUPS, { type: 'Claim' }, CLAIM_MS));
  await original.run(CLAIM_MS);
}
