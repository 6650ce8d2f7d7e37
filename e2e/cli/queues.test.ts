/** `walrus queue` against a real node. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';
import { walrus } from './walrus.ts';

const LIMIT_MS = 120_000;

test(
  'a queue is altered, described, redriven, purged and deleted',
  async () => {
    using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-queues-'));
    const cluster = await Cluster.start({ nodesCount: 1, directory: directory.path });
    const client = await connect({ addresses: cluster.addresses });
    const run = async (line: string): Promise<string> => {
      const { out, err } = await walrus(cluster.addresses.join(), ['queue', ...line.split(' ')]);
      return out + err;
    };
    try {
      await client.admin.createTopic({ name: 'jobs' });
      await cluster.append('jobs', 'bad');
      const queue = await client.queue({ topic: 'jobs', group: 'workers' });
      const running = queue.run((job) => job.reject('Hopeless.'));
      await waitFor('it is listed', LIMIT_MS, async () =>
        /jobs +0 +0 +1 .*Hopeless/.test(await run('failed workers')),
      );
      expect(await run('describe workers')).toContain('gave up on 1 record');
      expect(await run('alter workers --dead-letter-topic dead --backoff 2s --delay 0')).toBe(
        'altered queue workers\n',
      );
      expect([await run('redrive workers'), await run('discard workers')]).toEqual([
        'redrove 1 record\n',
        'discarded 0 records\nDead letters are discarded only with --dead-letters, --key or --job.\n',
      ]);
      await waitFor(
        'the job has failed',
        LIMIT_MS,
        async () => (await client.admin.describeQueue('workers')).partitions[0]?.backlog === 0,
      );
      await Promise.all([queue.close(), running]);
      expect(await run('letters workers')).toMatch(/jobs +0 +0 +1 .*Hopeless/);
      expect(await run('discard workers --key other')).toBe('discarded 0 records\n');
      expect(await run('redrive workers --job jobs/0:0')).toBe('redrove 1 record\n');
      expect(await run('describe workers')).toMatch(/jobs +0 +0 +1 +0 +1 +0 [^]*backoff.ms=2000/);
      expect(await run('jobs workers --state retrying')).toMatch(/jobs\/0 +0 +- +0/);
      expect([await run('pause workers'), await run('resume workers')]).toEqual([
        'paused queue workers\n',
        'resumed queue workers\n',
      ]);
      expect(await run('pause wrokers')).toContain('does not exist');
      expect(await run('fail workers jobs/0 0')).toBe('failed offset 0 of jobs/0\n');
      expect(await run('reset workers jobs --to latest')).toMatch(/jobs +0 +1/);
      await run('alter workers --mode scheduled');
      const file = path.join(directory.path, 'jobs.txt');
      fs.writeFileSync(file, 'a:1\nb:2\na:-\n');
      const flags = ['--delay', '7d', '--key-separator', ':', '--null-marker', '-'];
      await walrus(cluster.addresses.join(), ['produce', 'jobs', file, ...flags]);
      await waitFor('one job is scheduled', LIMIT_MS, async () =>
        /ERROR\njobs\/0 +2 +b +0 [^\n]*\n$/.test(await run('jobs workers --state scheduled')),
      );
      expect([await run('list'), await run('delete workers')]).toEqual([
        'workers\n',
        expect.stringContaining('deleted queue workers\n'),
      ]);
    } finally {
      client.abort();
      await cluster.end();
    }
  },
  LIMIT_MS,
);
