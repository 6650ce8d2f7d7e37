/** A node of this version beside peers that are too old, played from their recorded frames. */
import { expect } from '@jest/globals';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { OLDEST_PEER_VERSION } from '../../base/cluster/oldestPeer.ts';
import { SUPERBLOCK_PATH, decodeSuperblock } from '../../node/storage/identity/superblock.ts';
import { FRAME_HEADER_BYTES } from '../../protocol/frame.ts';
import { decodeHello } from '../../protocol/peer/envelope.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { walrus } from '../cli/walrus.ts';
import { WHOLE_MS_MAX } from '../launcher/cluster.ts';
import { createNode } from '../launcher/nodeProcess.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { LOOPBACK } from '../launcher/serverProcess.ts';
import { exchangeFrames } from './record/handshake.ts';
import type { Handshake } from './record/handshake.ts';
import { TESTDATA, readJson } from './recorded.ts';

/** Waits until `/readyz` and `walrus doctor` say why a node does not serve. */
export async function waitForReason(node: NodeProcess, wanted: RegExp): Promise<void> {
  await waitFor(`/readyz says ${wanted.source}`, WHOLE_MS_MAX, async () => {
    const response = await fetch(`http://${node.httpAddress}/readyz`).catch(() => null);
    return response?.status === 503 && wanted.test(await response.text());
  });
  const { out } = await walrus(node.clientAddress, `doctor --http ${node.httpAddress}`);
  expect(out).toMatch(wanted);
  expect(out).not.toContain('cluster recover');
}

/** What decides whether the release can open its disk again. */
function readFormats({ dataDir }: NodeProcess): unknown {
  const superblock = decodeSuperblock(fs.readFileSync(path.join(dataDir, SUPERBLOCK_PATH)));
  const raft = fs.globSync('raft/{log,snapshot}*', { cwd: dataDir }).sort();
  return {
    disk: superblock?.formatVersion,
    raft: raft.map((name) => [name, hash('sha256', fs.readFileSync(path.join(dataDir, name)))]),
  };
}

/** Starts node 3 of a recorded cluster. It must give the remedy, and leave its disk's formats. */
export async function expectRollRefused(
  release: string,
  directory: string,
  settings: readonly string[],
): Promise<void> {
  const { hello, answer } = readJson(TESTDATA, `handshake-${release}.json`) as Handshake;
  const helloFrame = Buffer.from(hello, 'hex');
  // Not always the release: 0.2.0 calls itself 0.1.0.
  const { softwareVersion } = decodeHello(helloFrame.subarray(FRAME_HEADER_BYTES));
  const refusal = new RegExp(
    `works only beside ${RegExp.escape(OLDEST_PEER_VERSION)} or later.* reports ${RegExp.escape(softwareVersion)}.*stop all nodes, copy their data directories`,
  );
  await using peer = net.createServer((socket) => {
    socket.on('error', () => undefined); // the node drops the connection
    socket.once('data', () => socket.end(answer, 'hex'));
  });
  await once(peer.listen(0, LOOPBACK), 'listening');
  const node = await createNode(directory, 3);
  const formats = readFormats(node);
  node.start([...settings, '--join', `${LOOPBACK}:${(peer.address() as net.AddressInfo).port}`]);
  try {
    await waitForReason(node, refusal);
    // The older node logs this text.
    expect(String(await exchangeFrames(node, helloFrame))).toMatch(refusal);
  } finally {
    await node.stop();
  }
  expect(readFormats(node)).toEqual(formats);
}
