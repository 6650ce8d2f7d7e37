/** The console and `walrus doctor` judge real nodes alike. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { expect, test } from '@jest/globals';
import type { Finding } from '../../doctor/finding.ts';
import { walrus } from '../cli/walrus.ts';
import { Cluster } from '../launcher/cluster.ts';

interface Report {
  readonly findings: readonly Finding[];
}

function ofSettings({ findings }: Report): Finding[] {
  return findings.filter(({ what }) => what.startsWith('The setting'));
}

test("every node's console reports a node with other access settings, as doctor does", async () => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-console-'));
  const cluster = await Cluster.start({
    nodesCount: 3,
    directory: directory.path,
    settings: ['--http-api'],
  });
  try {
    const last = cluster.nodes[2]!;
    await last.stop();
    cluster.startNode(last, { extra: ['--access-control', 'log'] });
    await cluster.waitUntilReady();
    const { out } = await walrus(cluster.addresses.join(), 'doctor --json');
    const expected = ofSettings(JSON.parse(out) as Report);
    expect(expected).toMatchObject([
      { severity: 'warning', what: expect.stringContaining('accessControl differs') },
    ]);
    for (const { httpAddress } of cluster.nodes) {
      const response = await fetch(`http://${httpAddress}/api/v1/cluster`);
      expect(ofSettings((await response.json()) as Report)).toEqual(expected);
    }
  } finally {
    await cluster.end();
  }
});
