/** `npm run release:record`: stores what the previous release writes, for all later ones. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { OLDEST_PEER_VERSION as release } from '../../../base/cluster/oldestPeer.ts';
import { TESTDATA } from '../recorded.ts';
import { installPrevious, previousCommand } from '../released.ts';
import { recordHandshake } from './handshake.ts';
import { recordKeptNode } from './keptNode.ts';
import { recordKilledCluster } from './killedCluster.ts';
import { recordStore } from './store.ts';
import { recordSurvivor } from './survivor.ts';

const folder = await installPrevious();
const command = await previousCommand('node');
const recorders = [
  recordKilledCluster,
  recordHandshake,
  recordKeptNode,
  recordSurvivor,
  recordStore,
];
for (const record of recorders) {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-record-'));
  const files = await record({ release, folder, command, directory: directory.path });
  for (const [name, content] of Object.entries(files)) {
    const file = path.join(TESTDATA, name);
    // A file that exists is frozen.
    const exists = fs.existsSync(file);
    if (!exists) fs.writeFileSync(file, content);
    process.stdout.write(`${exists ? 'kept ' : 'wrote'} ${path.relative('.', file)}\n`);
  }
}
