/**
 * Real nodes reach their limits, which are lowered for this, and the printed advice is followed.
 */
import { afterAll, expect } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { testInFull } from '../../base/testing/testInFull.ts';
import { Cluster, WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { waitForOutput, walrus } from '../cli/walrus.ts';

const TEST_MS_MAX = 180_000;
const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-limits-'));
let cluster: Cluster;

afterAll(() => fs.rmSync(root, { recursive: true }));

/** Defines a test on four nodes whose constants with these names are `max`. */
function testAt(constants: readonly string[], max: number, body: () => Promise<void>): void {
  const names = constants.join('|');
  const hook = `import { registerHooks } from 'node:module';
    registerHooks({ load(url, context, next) {
      const loaded = next(url, context);
      if (!url.endsWith('/state/limits.ts')) return loaded;
      return { ...loaded, source: String(loaded.source).replace(/(${names}) = .*/g, '$1 = ${max};') };
    } });`;
  const preload = `data:text/javascript,${encodeURIComponent(hook)}`;
  // The hook cannot find the module in a bundle.
  const command = ['--import', preload, path.resolve('cli/main.ts'), 'node'];
  testInFull(
    `the advice at ${names} works`,
    async () => {
      const source = fs.readFileSync('node/state/limits.ts', 'utf8');
      expect(constants.filter((name) => !source.includes(`const ${name} = `))).toEqual([]);
      const directory = fs.mkdtempSync(path.join(root, 'cluster-'));
      cluster = await Cluster.start({
        nodesCount: 4,
        directory,
        command,
        settings: ['--max-segment-entries', '1', '--access-control', 'log'],
      });
      try {
        await cluster.createTopic('orders');
        await body();
        expect(cluster.failures).toEqual([]);
      } finally {
        await cluster.end();
      }
    },
    TEST_MS_MAX,
  );
}

async function run(line: string): Promise<string> {
  const { out, err } = await walrus(cluster.addresses.join(','), line);
  return out + err;
}

for (const [name, limit, scope, remedy] of [
  ['MAX_SEGMENTS', 'segments', 'cluster', 'topic delete-records orders --before latest'],
  [
    'MAX_SEGMENTS_PER_PARTITION',
    'partition_segments',
    'partition',
    'topic alter orders --retention 1s',
  ],
] as const) {
  testAt([name], 5, async () => {
    for (let i = 0; i < 8; i += 1) await cluster.append('orders', 'record');
    await waitForOutput(cluster.addresses.join(), 'cluster status', 'of its limit of 5 segments');
    const { ports } = (await cluster.metadataLeader())!;
    const metrics = await (await fetch(`http://127.0.0.1:${ports.http}/metrics`)).text();
    expect(metrics).toContain(`walrus_limit_usage_ratio{limit="${limit}"} 1`);
    const { nodeId } = (await cluster.leaderOf('orders'))!;
    for (const line of [`node decommission ${nodeId}`, 'node list', 'doctor']) {
      await waitForOutput(
        cluster.addresses.join(),
        line,
        `orders/0 cannot roll over, because the ${scope} is at its limit of 5`,
      );
    }
    await run(remedy);
    await waitFor('the node has left', WHOLE_MS_MAX, async () => {
      const { nodes } = await cluster.insist('nodes', (admin) => admin.describeNodes());
      return nodes.length === 3;
    });
    await waitForOutput(cluster.addresses.join(), `node decommission ${nodeId}`, 'it has left');
  });
}

testAt(
  ['MAX_TOPICS', 'MAX_GROUPS', 'MAX_OFFSETS_PER_GROUP', 'MAX_USERS', 'MAX_ACLS'],
  1,
  async () => {
    const file = path.join(root, 'password');
    fs.writeFileSync(file, 'a long enough password');
    for (const [unit, cause, remedy] of [
      ['users.', `user create ann --new-password-file ${file}`, 'user delete ann'],
      ['users with quotas', 'quota set ann --requests 100', 'quota set ann --requests default'],
      ['ACLs', 'acl allow ann --read --topic orders', 'acl remove ann --read --topic orders'],
      ['groups with committed', 'group set-offsets billing orders/0 0', 'group delete billing'],
      [
        'committed offsets in one group (audit)',
        'group set-offsets audit orders/0 0',
        'topic delete orders',
      ],
      ['topics', 'topic create more', 'topic delete more'],
    ] as const) {
      await run(cause);
      expect(await run('doctor')).toContain(`limit of 1 ${unit}`);
      await run(remedy);
      expect(await run('doctor')).not.toContain(`limit of 1 ${unit}`);
    }
  },
);
