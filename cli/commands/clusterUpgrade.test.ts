/** `cluster upgrade` against HTTP ports that respond as earlier releases do. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { SOFTWARE_VERSION as NEW } from '../../base/version.ts';
import { FEATURE_LEVEL_MAX } from '../../base/cluster/features.ts';
import type { CommandContext } from '../command.ts';
import { clusterUpgrade } from './clusterUpgrade.ts';

interface Cluster {
  /** The level of the metadata leader's release. At level 1, no node has the route. */
  readonly level: number;
  readonly versions: readonly string[];
  readonly lostId?: number;
}

async function run({ level, versions, lostId }: Cluster, ...flags: string[]): Promise<string> {
  const status = { featureLevel: level, featureLevelMax: level, nodesBehind: [], finalInMs: null };
  const server = http.createServer((_request, response) => {
    response.writeHead(level === 1 ? 404 : 200, { connection: 'close' });
    response.end(JSON.stringify(level === 1 ? {} : status));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const httpAddress = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const nodes = versions.map((version, at) => {
    return { nodeId: at + 1, diskId: `disk-${at}`, version, httpAddress, isAlive: true };
  });
  const disks = nodes.map(({ nodeId, diskId }) => {
    return { diskId, state: nodeId === lostId ? 'LOST' : 'REGISTERED' };
  });
  const admin = { describeCluster: () => Promise.resolve({ nodes, disks }) };
  let printed = '';
  const context = {
    flags: new Map(flags.map((flag) => [flag, ['true']])),
    client: () => Promise.resolve({ admin }),
    output: { result: (_json: unknown, text: string) => (printed = text) },
  };
  try {
    await clusterUpgrade.run(context as unknown as CommandContext);
    return printed;
  } finally {
    server.close();
  }
}

const RELEASES = [
  [2, '0.1.0'],
  [3, '0.3.0-dev'],
  [4, '0.4.0-dev'],
  [5, '0.5.0'],
  [6, '0.6.0'],
  [7, '0.7.0'],
] as const;

test.each(RELEASES)('names the older nodes while level %i leads', async (level, old) => {
  const cluster = { level, versions: [old, NEW, old] };
  const waits = 'waits for nodes 1, 3 to run the new version and to respond';
  expect(await run(cluster)).toBe(
    `feature level ${level}, ${FEATURE_LEVEL_MAX} is possible: the upgrade ${waits}`,
  );
  await expect(run(cluster, 'finalize')).rejects.toMatchObject({
    code: 'FEATURE_UNAVAILABLE',
    message: `Cannot finalize the upgrade yet: it ${waits}`,
  });
});

test.each([[1, '0.1.0'] as const, ...RELEASES])(
  'reports a cluster whose nodes all run the release of level %i as final',
  async (level, old) => {
    const cluster = { level, versions: [old, old, old] };
    const final = `feature level ${level}: the upgrade is final`;
    expect([await run(cluster), await run(cluster, 'finalize')]).toEqual([final, final]);
  },
);

test('ignores the version of a node whose disk is lost', async () => {
  const cluster = { level: 7, versions: ['0.7.0', NEW, '0.7.0'], lostId: 2 };
  expect(await run(cluster)).toBe('feature level 7: the upgrade is final');
});
