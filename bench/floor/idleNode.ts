/**
 * A program that wakes up as often as an idle node must with the default timeouts, and does
 * nothing else: every 200 ms, the leader sends Raft's heartbeat, and each follower that of its
 * session. Each heartbeat is one byte, and is answered.
 *
 * Arguments as for floorNode.ts. It prints its own port.
 */
import net from 'node:net';
import type { AddressInfo } from 'node:net';
import process from 'node:process';

const HOST = '127.0.0.1';
const followerPorts = process.argv.slice(3);
const BEAT_MS = 200;
const BEAT = Buffer.from('?');
const ANSWER = Buffer.from('!');

const peers: net.Socket[] = [];

function meet(socket: net.Socket): void {
  peers.push(socket);
  socket.on('error', () => undefined);
  socket.on('data', (bytes: Buffer) => bytes.includes(BEAT) && socket.write(ANSWER));
}

for (const port of followerPorts) meet(net.connect(Number(port), HOST).setNoDelay(true));
setInterval(() => peers.forEach((peer) => peer.write(BEAT)), BEAT_MS);

const server = net.createServer({ noDelay: true }, meet).listen(0, HOST, () => {
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
});
