/** One node for a test that needs no cluster. */
import path from 'node:path';
import { NodeProcess } from './nodeProcess.ts';
import { freePorts } from '../../base/testing/ports.ts';

const COMMAND = [path.resolve('cli', 'walrus.mjs'), 'node'];

/** A node that has not started yet. Its data and its logs are in `directory`. */
export async function loneNode(directory: string, nodeId = 1): Promise<NodeProcess> {
  const [client = 0, peer = 0, http = 0] = await freePorts(3);
  return new NodeProcess({
    nodeId,
    command: COMMAND,
    ports: { client, peer, http },
    dataDir: path.join(directory, 'data'),
    logDir: directory,
    onUnexpectedEnd: () => undefined,
  });
}
