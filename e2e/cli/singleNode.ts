/** One real node in a temporary directory, for tests of commands. */
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { Cluster } from '../launcher/cluster.ts';

export interface SingleNode {
  readonly address: string;
  readonly httpAddress: string;
  /** Restarts it with these flags in addition. */
  restart(extra: readonly string[]): Promise<void>;
  stop(): Promise<void>;
}

/** Resolves once the node serves. */
export async function startNode(settings: readonly string[]): Promise<SingleNode> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  const cluster = await Cluster.start({ nodesCount: 1, directory, settings });
  const node = assertDefined(cluster.nodes[0], 'the cluster has a node');
  return {
    address: node.clientAddress,
    httpAddress: node.httpAddress,
    async restart(extra) {
      await node.kill();
      cluster.startNode(node, { isCreator: true, extra });
      await cluster.waitUntilReady();
    },
    stop: () => cluster.remove(),
  };
}
