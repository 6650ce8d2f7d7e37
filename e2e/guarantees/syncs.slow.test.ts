/** Real nodes acknowledge only what a quorum has synced. `syncGate.ts` holds their syncs. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { connect, type Client } from '../../client/index.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { NODE_COMMAND, WITH_IO_THREADS } from '../launcher/nodeProcess.ts';

const TEST_MS_MAX = 180_000;
/** Time for a wrong acknowledgement to arrive. A slow machine cannot fail the test by it. */
const HOLD_MS = 300;
const TOPIC = 'synced';

let cluster: Cluster;
let client: Client;

beforeAll(async () => {
  cluster = await Cluster.start({
    nodesCount: 3,
    directory: fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-syncs-')),
    command: ['--require', path.join(__dirname, 'syncGate.ts'), ...NODE_COMMAND],
    settings: [WITH_IO_THREADS],
  });
  client = await connect({ addresses: cluster.addresses });
  await waitFor('all vote', WHOLE_MS_MAX, async () => (await cluster.votersCount()) === 3);
  await cluster.createTopic(TOPIC);
  await cluster.append(TOPIC, 'first');
}, TEST_MS_MAX);

afterAll(async () => {
  client.abort();
  await cluster.remove();
}, TEST_MS_MAX);

/** Holds the syncs of a text on all nodes but one, while a request stores it. */
async function expectToWait(
  freeId: number,
  text: string,
  request: () => Promise<unknown>,
): Promise<void> {
  const gates = cluster.nodes
    .filter(({ nodeId }) => nodeId !== freeId)
    .map(({ dataDir }) => dataDir);
  for (const gate of gates) {
    fs.rmSync(`${gate}.held`, { force: true });
    fs.writeFileSync(`${gate}.new`, text);
    fs.renameSync(`${gate}.new`, `${gate}.hold`);
  }
  const state = { hasEnded: false };
  const ended = request().finally(() => (state.hasEnded = true));
  ended.catch(() => undefined); // it is awaited below
  try {
    const areHeld = (): boolean => gates.every((gate) => fs.existsSync(`${gate}.held`));
    await waitFor('both nodes sync it', WHOLE_MS_MAX, () => state.hasEnded || areHeld());
    await pause(HOLD_MS);
    expect({ ...state, areHeld: areHeld() }).toEqual({ hasEnded: false, areHeld: true });
  } finally {
    for (const gate of gates) fs.rmSync(`${gate}.hold`);
    await ended;
  }
}

// One sync is no quorum, so any node that counts too early, as leader or follower, fails a case.
describe.each([1, 2, 3])('while only node %d can sync', (freeId) => {
  test.each([
    ['small', 0],
    ['large', 200_000],
  ])(
    'a %s record is not acknowledged',
    async (size, paddingBytes) => {
      const text = `${size} record beside node ${freeId}`;
      await expectToWait(freeId, text, () => cluster.append(TOPIC, text.padEnd(paddingBytes)));
    },
    TEST_MS_MAX,
  );

  test(
    'a change of the metadata is not acknowledged',
    async () => {
      const name = `topic-beside-node-${freeId}`;
      await expectToWait(freeId, name, () => client.admin.createTopic({ name, ifNotExists: true }));
    },
    TEST_MS_MAX,
  );
});
