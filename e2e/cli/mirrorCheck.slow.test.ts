/** `mirror check` and `mirror import-access`, with a Walrus node as the source. */
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { Cluster } from '../launcher/cluster.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { runChecked, walrus } from './walrus.ts';

const LIMIT_MS = 180_000;
const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-mirror-check-'));
const clusters: Cluster[] = [];

afterAll(async () => {
  for (const cluster of clusters) await cluster.end();
  fs.rmSync(root, { recursive: true, force: true });
}, LIMIT_MS);

async function start(): Promise<Cluster> {
  const directory = fs.mkdtempSync(path.join(root, 'cluster-'));
  const cluster = await Cluster.start({
    nodesCount: 1,
    directory,
    settings: ['--access-control', 'log'],
  });
  clusters.push(cluster);
  await reachLevel(cluster);
  return cluster;
}

async function run(cluster: Cluster, line: string, exitCode = 0): Promise<string> {
  return (await runChecked(cluster.addresses.join(), line, exitCode)).out;
}

test(
  'the advice of a check resolves its findings',
  async () => {
    const [source, destination] = await Promise.all([start(), start()]);
    const mirror = (line: string, exitCode = 0) =>
      run(destination, `mirror ${line} --from ${source.addresses.join()}`, exitCode);
    for (const each of [source, destination]) await run(each, 'topic create orders');
    await run(source, 'put orders one');
    await run(source, 'acl allow ann --read --topic orders');
    expect(await mirror('check', 1)).toMatch(
      /^orders +1 +1 [^]*BLOCKER[^]*walrus topic delete[^]*import-access/m,
    );
    await run(destination, 'topic delete orders');
    expect(await mirror('check')).toMatch(/Only one batch of each topic[^]*0 blockers/);

    expect(await mirror('import-access')).toContain('Add --apply to import 2 ACLs');
    expect(await run(destination, 'acl list')).not.toContain('orders');
    await mirror('import-access --implied-configs --apply');
    expect(await run(destination, 'acl list')).toBe(await run(source, 'acl list'));

    await destination.end();
    expect(await mirror('check')).toContain('The destination was not checked');
  },
  LIMIT_MS,
);

test.each(['check', 'import-access', 'run', 'verify orders', 'promote orders'])(
  'mirror %s recognizes a Kafka broker at --addr',
  async (command) => {
    // Like Kafka, it drops an oversized frame. All else gets an empty ApiVersions response.
    const broker = net.createServer((socket) => {
      socket.on('error', () => socket.destroy());
      socket.once('data', (frame: Buffer) => {
        if (frame[0] !== 0) socket.destroy();
        else
          socket.end(
            Buffer.concat([Buffer.of(0, 0, 0, 10), frame.subarray(8, 12), Buffer.alloc(6)]),
          );
      });
    });
    await once(broker.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(broker.address() as net.AddressInfo).port}`;
    const { code, err } = await walrus(address, `mirror ${command} --from ${address}`.split(' '));
    broker.close();
    expect([code, err]).toEqual([2, expect.stringContaining('Are --from and --addr swapped?')]);
  },
  LIMIT_MS,
);
