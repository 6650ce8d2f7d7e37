/** The first frame that a node sends to a peer, as the connecting and as the accepting side. */
import { once } from 'node:events';
import net from 'node:net';
import { assertDefined } from '../../../base/assert.ts';
import { nodeId } from '../../../base/units.ts';
import { SOFTWARE_VERSION } from '../../../base/version.ts';
import {
  PEER_PROTOCOL_VERSION,
  encodeHello,
  encodePeerFrame,
} from '../../../protocol/peer/envelope.ts';
import { FRAME_HEADER_BYTES } from '../../../protocol/frame.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { WHOLE_MS_MAX } from '../../launcher/cluster.ts';
import { createNodes } from '../../launcher/nodeProcess.ts';
import type { NodeProcess } from '../../launcher/nodeProcess.ts';
import { LOOPBACK } from '../../launcher/serverProcess.ts';
import { toJson } from './recording.ts';
import type { Recorded, Recording } from './recording.ts';

/** Whole frames, in hex. */
export interface Handshake {
  readonly hello: string;
  readonly answer: string;
}

/** Reads a frame with its header, and closes the socket. */
async function readFrame(socket: net.Socket): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    if (bytes.length < FRAME_HEADER_BYTES) continue;
    const end = FRAME_HEADER_BYTES + bytes.readUInt32LE();
    if (bytes.length >= end) return bytes.subarray(0, end);
  }
  throw new Error('The peer has closed the connection before the end of its frame');
}

/** Sends a frame to a node's peer port, and returns the frame that it responds with. */
export function exchangeFrames({ ports }: NodeProcess, frame: Uint8Array): Promise<Buffer> {
  const socket = net.connect(ports.peer, LOOPBACK);
  socket.write(frame);
  return readFrame(socket);
}

async function takeHello(node: NodeProcess): Promise<Buffer> {
  await using server = net.createServer().listen(0, LOOPBACK);
  await once(server, 'listening');
  node.start(['--join', `${LOOPBACK}:${(server.address() as net.AddressInfo).port}`]);
  try {
    const [socket] = (await once(server, 'connection')) as [net.Socket];
    server.on('connection', (further) => further.destroy());
    return await readFrame(socket);
  } finally {
    await node.kill();
  }
}

async function takeAnswer(node: NodeProcess, address: string): Promise<Buffer> {
  const hello = encodeHello({
    protocolVersion: PEER_PROTOCOL_VERSION,
    clusterId: '',
    nodeId: nodeId(3),
    address,
    softwareVersion: SOFTWARE_VERSION,
  });
  node.start([]);
  try {
    await waitFor('it serves', WHOLE_MS_MAX, () => node.isReady());
    return await exchangeFrames(node, Buffer.concat(encodePeerFrame([hello])));
  } finally {
    await node.kill();
  }
}

export async function recordHandshake(recording: Recording): Promise<Recorded> {
  const { release, command, directory } = recording;
  const nodes = await createNodes(directory, 2, { command });
  const accepting = assertDefined(nodes[0], 'There are two nodes');
  const connecting = assertDefined(nodes[1], 'There are two nodes');
  const handshake: Handshake = {
    hello: (await takeHello(connecting)).toString('hex'),
    answer: (await takeAnswer(accepting, connecting.peerAddress)).toString('hex'),
  };
  return { [`handshake-${release}.json`]: toJson(handshake) };
}
