/** The last disk of a killed cluster of three nodes, with the records `one` and `two`. */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../../base/assert.ts';
import { runChecked, waitForOutput } from '../../cli/walrus.ts';
import { packEntries } from '../recorded.ts';
import { withCluster } from './recording.ts';
import type { Recorded, Recording } from './recording.ts';

export async function recordSurvivor(recording: Recording): Promise<Recorded> {
  const { release, command, directory } = recording;
  await withCluster({ nodesCount: 3, directory, command }, async ({ nodes }) => {
    const { clientAddress, peerAddress } = assertDefined(nodes[2], 'There are three nodes');
    await runChecked(clientAddress, 'topic create orders --replication-factor 3');
    for (const value of ['one', 'two']) await runChecked(clientAddress, ['put', 'orders', value]);
    // Then the other nodes have every record.
    await waitForOutput(clientAddress, ['cluster', 'can-restart', '1'], /may be/, 'stdout');
    fs.writeFileSync(path.join(directory, 'peer-address'), peerAddress);
  });
  return { [`survivor-${release}.json.br`]: packEntries(directory, ['node-3', 'peer-address']) };
}
