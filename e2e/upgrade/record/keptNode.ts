/** A stopped node and its bucket, with the data of oldData.ts. */
import fs from 'node:fs';
import path from 'node:path';
import { connect } from '../../../client/index.ts';
import { inventoryOf, writeOldData } from '../oldData.ts';
import type { Inventory } from '../oldData.ts';
import { packEntries } from '../recorded.ts';
import { toJson, withCluster } from './recording.ts';
import type { Recorded, Recording } from './recording.ts';

/** What `kept.json` in the archive has. */
export interface Kept {
  readonly stoppedAtMs: number;
  /** What the release itself has served. */
  readonly inventory: Inventory;
}

/** Nodes reject new ACLs while access control is off. */
export const KEPT_SETTINGS = [
  '--max-segment-age=1s',
  '--shutdown-timeout=5s',
  '--access-control=log',
];

export async function recordKeptNode(recording: Recording): Promise<Recorded> {
  const { release, command, directory } = recording;
  const settings = [...KEPT_SETTINGS, '--object-store', path.join(directory, 'bucket')];
  await withCluster({ nodesCount: 1, directory, command, settings }, async (cluster) => {
    const { addresses, nodes } = cluster;
    await using client = await connect({ addresses });
    const site = { client, address: addresses.join(), nowMs: Date.now };
    await writeOldData(site);
    const inventory = await inventoryOf(site);
    await nodes[0]?.stop();
    const kept: Kept = { stoppedAtMs: Date.now(), inventory };
    fs.writeFileSync(path.join(directory, 'kept.json'), toJson(kept));
  });
  return { [`kept-${release}.json.br`]: packEntries(directory, ['node-1', 'bucket', 'kept.json']) };
}
