/** Real processes lose the last replica of a segment, and continue by following the messages. */
import { afterAll, expect, test } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';
import { waitForOutput, walrus } from '../cli/walrus.ts';
import type { Outcome } from '../cli/walrus.ts';
import { WALRUS } from '../launcher/nodeProcess.ts';

const TEST_MS_MAX = 300_000;
const WAIT_MS_MAX = 90_000;
const hasKcat = spawnSync('kcat', ['-V']).status === 0;

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-loss-'));
let cluster: Cluster;

afterAll(async () => {
  await cluster.end();
  fs.rmSync(directory, { recursive: true });
}, TEST_MS_MAX);

function run(line: string): Promise<Outcome> {
  return walrus(cluster.addresses.join(), line);
}

async function until(line: string, wanted: RegExp): Promise<void> {
  await waitForOutput(cluster.addresses.join(), line, wanted);
}

async function untilLostGaugeIs(count: number): Promise<void> {
  await waitFor(`${count} segments are lost`, WAIT_MS_MAX, async () => {
    const leader = await cluster.metadataLeader();
    if (leader === null) return false;
    const response = await fetch(`http://${leader.httpAddress}/metrics`, {
      headers: { connection: 'close' },
    });
    return (await response.text()).includes(`\nwalrus_cluster_segments_lost ${count}\n`);
  });
}

test(
  'lost records are named everywhere, and consumers continue once the loss is accepted',
  async () => {
    cluster = await Cluster.start({ nodesCount: 3, directory });
    await until('cluster status', /( voter .*){2}/s);
    await run('topic create orders --replication-factor 1');
    for (const value of ['one', 'two']) await cluster.append('orders', value);
    const victim = (await cluster.leaderOf('orders'))!;
    await victim.stop(); // the next segment opens elsewhere
    await until('doctor', /critical: Records are offline: orders\/0 offsets 0-1/);
    expect((await run('cluster accept-loss --yes')).out).not.toContain('gave up');
    const { nodes } = JSON.parse((await run('cluster status --json')).out) as {
      nodes: { nodeId: number; diskId: string }[];
    };
    const { diskId } = nodes.find(({ nodeId }) => nodeId === victim.nodeId)!;
    await until(`cluster mark-disk-lost ${diskId}`, /cannot replace orders\/0 offsets 0-1/);

    await until(`cluster mark-disk-lost ${diskId} --yes`, / is lost|already marked/);
    await until('doctor', /critical: Records are lost: orders\/0 offsets 0-1/);
    await untilLostGaugeIs(1);
    await until(
      'consume orders',
      /lost with their disks: orders\/0 offsets 0-1.*accept-loss --topic orders/,
    );
    await until('cluster accept-loss', /would give up orders\/0 offsets 0-1/);
    expect((await run('doctor')).code).toBe(4);

    cluster.startNode(victim, { mayEnd: true });
    await victim.ended();
    expect(victim.readLog()).toMatch(/move the data directory aside.*Do not delete this directory/);
    const aside = path.join(directory, 'aside');
    fs.renameSync(victim.dataDir, aside);
    cluster.startNode(victim);
    const dump = [WALRUS, 'dump', 'orders', '--data-dir', aside, '--format', 'value'];
    expect(spawnSync(process.execPath, dump, { encoding: 'utf8' }).stdout).toBe('one\ntwo\n');
    await cluster.waitUntilReady();

    await until('cluster accept-loss --topic orders --yes', /gave up orders\/0 offsets 0-1/);
    await until('cluster status', /Every record has all its replicas: yes/);
    await untilLostGaugeIs(0);
    await cluster.append('orders', 'three');
    expect(await run('consume orders')).toMatchObject({ code: 0, out: 'three\n' });
    expect(cluster.failures).toEqual([]);
    if (!hasKcat) return;
    const args = ['-qCe', '-b', cluster.addresses.join(), '-t', 'orders'];
    const { status, stdout } = spawnSync('kcat', args, { encoding: 'utf8', timeout: WAIT_MS_MAX });
    expect([status, stdout]).toEqual([0, 'three\n']);
  },
  TEST_MS_MAX,
);
