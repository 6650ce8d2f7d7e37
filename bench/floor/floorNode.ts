/**
 * A program that does only what a replicated, synced `PUT` cannot do without. It shows how fast
 * Node.js, the kernel and the disk allow Walrus to be.
 *
 * The leader reads commands, sends them to both followers, writes and syncs them, and answers when
 * a follower has done the same. Like Walrus, it waits a moment for the clients that it has just
 * answered. There are no offsets, checksums or repairs.
 * It takes each read from a client for one command, so a client sends one at a time.
 *
 * Arguments: a file, and for the leader the ports of the followers. It prints its own port.
 */
import fs from 'node:fs';
import net from 'node:net';
import type { AddressInfo } from 'node:net';
import process from 'node:process';
import { encodeTextReply } from '../../protocol/text.ts';

const HOST = '127.0.0.1';
const PAGE_BYTES = 4096;
const FILE_BYTES = 32 * 1024 * 1024;
const GROUP_BYTES_MAX = 1024 * 1024;
const GATHER_MS = 5;
/** Larger groups gain less than they lose by not overlapping. */
const GATHER_COUNT_MAX = 128;
const OK = encodeTextReply({ type: 'OK' });

const [file = '', ...followerPorts] = process.argv.slice(2);
const log = fs.openSync(file, 'w');
for (let at = 0; at < FILE_BYTES; at += PAGE_BYTES) fs.writeSync(log, new Uint8Array(PAGE_BYTES));
fs.fsyncSync(log);

const input = Buffer.alloc(GROUP_BYTES_MAX);
const group = Buffer.alloc(GROUP_BYTES_MAX);
let groupBytes = 0;
let storedBytes = 0;
/** The clients of the group that is being collected, and of the one that waits for a follower. */
let collected: number[] = [];
let waiting: number[] = [];
/** How many clients the next group waits for. */
let expectedCount = 0;
const patience = setTimeout(() => {
  expectedCount = 0;
  replicate();
}, GATHER_MS);

/** The descriptor of a socket: a write to it skips the streams of Node.js. */
function descriptorOf(socket: net.Socket): number {
  return (socket as unknown as { _handle: { fd: number } })._handle.fd;
}

function store(bytes: Buffer, count: number): void {
  fs.writeSync(log, bytes, 0, count, storedBytes % (FILE_BYTES - GROUP_BYTES_MAX));
  fs.fdatasyncSync(log);
  storedBytes += count;
}

/** Reads an accepted connection into `input`, without a buffer for each read. */
function read(accepted: net.Socket, onBytes: (count: number, from: number) => void): void {
  const from = descriptorOf(accepted);
  const { _handle: handle } = accepted as unknown as { _handle: unknown };
  const callback = (count: number): void => onBytes(count, from);
  const socket = new net.Socket({ handle, onread: { buffer: input, callback } } as object);
  socket.on('error', () => undefined);
}

const answer = Buffer.alloc(8);

function follow(count: number, leader: number): void {
  store(input, count);
  answer.writeDoubleLE(storedBytes);
  fs.writeSync(leader, answer);
}

const followers = followerPorts.map((port) => {
  const callback = (count: number): boolean => {
    if (input.readDoubleLE(count - answer.length) < storedBytes) return true;
    if (waiting.length === 0) return true; // the other follower was first
    for (const client of waiting) fs.writeSync(client, OK);
    expectedCount = Math.min(waiting.length + collected.length, GATHER_COUNT_MAX);
    if (collected.length >= expectedCount) setImmediate(replicate);
    waiting = [];
    patience.refresh();
    return true;
  };
  const onread = { buffer: input, callback };
  return net.connect({ host: HOST, port: Number(port), noDelay: true, onread });
});

function replicate(): void {
  if (waiting.length > 0 || groupBytes === 0 || collected.length < expectedCount) return;
  for (const follower of followers) fs.writeSync(descriptorOf(follower), group, 0, groupBytes);
  store(group, groupBytes);
  waiting = collected;
  collected = [];
  groupBytes = 0;
}

function lead(count: number, client: number): void {
  groupBytes += input.copy(group, groupBytes, 0, count);
  if (collected.push(client) === Math.max(1, expectedCount)) setImmediate(replicate);
}

const server = net.createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
  read(socket, followers.length > 0 ? lead : follow);
});
server.listen(0, HOST, () => {
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
});
