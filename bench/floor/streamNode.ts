/**
 * A program that does only what batches cannot do without, as floorNode.ts does for single records.
 *
 * A connection begins with one byte. After `w`, it brings batches: the node checks their sum,
 * passes them to its followers, writes and syncs them, and answers with the number of bytes that it
 * and a follower have synced. After `r`, the node sends its file again and again, and checks its
 * sum, too.
 *
 * Arguments: a file, and for the leader the ports of the followers. It prints its own port.
 */
import fs from 'node:fs';
import net from 'node:net';
import type { AddressInfo } from 'node:net';
import process from 'node:process';
import { crc32c } from '../../base/binary/crc32c.ts';
import { useNativeCrc32c } from '../../client/io/system.ts';
import { readInto } from '../../node/io/socketShortcuts.ts';

const HOST = '127.0.0.1';
const PIECE_BYTES = 256 * 1024;
const FETCH_BYTES = 2 * 1024 * 1024;
const FILE_BYTES = 256 * 1024 * 1024;
/** More than a client has in flight: what is passed on stays in it until it is sent. */
const RING_BYTES = 16 * 1024 * 1024;
const COUNT_BYTES = 8;

useNativeCrc32c();
const [file = '', ...followerPorts] = process.argv.slice(2);
const log = fs.openSync(file, 'w+');
const input = Buffer.alloc(PIECE_BYTES);
const ring = Buffer.alloc(RING_BYTES + PIECE_BYTES);
for (let at = 0; at < FILE_BYTES; at += PIECE_BYTES) fs.writeSync(log, input);
fs.fsyncSync(log);

let writer: net.Socket | undefined;
let writtenBytes = 0;
let syncedBytes = 0;
let followedBytes = followerPorts.length > 0 ? 0 : Infinity;
let isSyncing = false;

function answer(): void {
  const count = Buffer.allocUnsafe(COUNT_BYTES);
  count.writeDoubleLE(Math.min(syncedBytes, followedBytes));
  writer?.write(count);
}

function sync(): void {
  if (isSyncing || syncedBytes === writtenBytes) return;
  const bytes = writtenBytes;
  isSyncing = true;
  fs.fdatasync(log, () => {
    isSyncing = false;
    syncedBytes = bytes;
    answer();
    sync();
  });
}

const followers = followerPorts.map((port) => {
  const follower = net.connect({ host: HOST, port: Number(port), noDelay: true });
  follower.write('w');
  follower.once('data', () =>
    follower.on('data', (counts: Buffer) => {
      followedBytes = Math.max(followedBytes, counts.readDoubleLE(counts.length - COUNT_BYTES));
      answer();
    }),
  );
  return follower;
});

function store(length: number): boolean {
  const at = writtenBytes % RING_BYTES;
  crc32c(input.subarray(0, length));
  if (followers.length > 0) input.copy(ring, at, 0, length);
  for (const follower of followers) follower.write(ring.subarray(at, at + length));
  fs.writeSync(log, input, 0, length, writtenBytes % (FILE_BYTES - PIECE_BYTES));
  writtenBytes += length;
  setImmediate(sync);
  return true;
}

function send(reader: net.Socket, position: number): void {
  const bytes = ring.subarray(0, fs.readSync(log, ring, 0, FETCH_BYTES, position % FILE_BYTES));
  crc32c(bytes);
  reader.write(bytes, (error) => {
    if (!error) send(reader, position + FETCH_BYTES);
  });
}

const server = net.createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => undefined);
  socket.once('data', (first: Buffer) => {
    if (first.toString() === 'r') {
      send(socket, 0);
      return;
    }
    writer = socket;
    readInto(socket, { buffer: input, callback: store });
    socket.write('!');
  });
});
server.listen(0, HOST, () => {
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
});
