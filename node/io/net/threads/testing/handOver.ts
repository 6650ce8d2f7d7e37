/**
 * Both ends of an I/O thread's channel in one thread, on virtual time. Clients send frames through
 * model sockets, and the event loop echoes them, with random delays, pauses, closes and full
 * buffers. Like the kernel, a model socket reads what it sends only when it sends it, and chooses
 * the size of its next read in advance.
 */
import { assert } from '../../../../../base/assert.ts';
import { BufferPool } from '../../../../../base/binary/bufferPool.ts';
import { crc32c } from '../../../../../base/binary/crc32c.ts';
import { crc32cOfReceived } from '../../../../../base/binary/runningChecksums.ts';
import { SharedRegion } from '../../../../../base/binary/sharedRegion.ts';
import type { ByteStream, StreamHandlers } from '../../../../../base/system/network.ts';
import { SeededRandom, between } from '../../../../../base/system/random.ts';
import { ManualClock } from '../../../../../base/testing/manualClock.ts';
import { KIB, MIB } from '../../../../../base/units.ts';
import { FRAME_HEADER_BYTES, FrameDecoder } from '../../../../../protocol/frame.ts';
import { NOT_ENCRYPTED } from '../../../tls/tlsHandshakes.ts';
import { ReadTurns } from '../../readTurns.ts';
import { PLAIN } from '../../tcpStream.ts';
import { Channel, newRing } from '../channel.ts';
import { LoopEnd } from '../loopEnd.ts';
import { FIRST_CREDIT_BYTES } from '../messages.ts';
import { ThreadEnd } from '../threadEnd.ts';
import { WINDOW_BYTES_MAX } from '../threadReads.ts';

const CLIENT_COUNT = 5;
const FRAME_COUNT = 12;
const READ_BYTES_MAX = 256 * KIB;
const PATTERN = new Uint8Array(MIB).map((_, at) => (at * 31 + (at >> 8)) % 251);

interface World {
  readonly clock: ManualClock;
  readonly random: SeededRandom;
  readonly pool: BufferPool;
  /** Usually soon, but sometimes after a long while. */
  readonly later: (callback: () => void) => void;
}

function framesOf(random: SeededRandom): Uint8Array {
  const frames = Array.from({ length: FRAME_COUNT }, () => {
    const length = between(random, 1, 2 ** (5 + between(random, 0, 14)));
    const start = between(random, 0, MIB - length - 1);
    const header = Buffer.alloc(FRAME_HEADER_BYTES);
    header.writeUInt32LE(length);
    return [header, PATTERN.subarray(start, start + length)];
  });
  return Buffer.concat(frames.flat());
}

/** A client and the kernel, as the thread sees them. */
class ModelSocket implements ByteStream {
  readonly remoteAddress: string;
  readonly pendingBytes = 0;
  readonly input: Uint8Array;
  readBytes = 0;
  /** How much of its input has come back. */
  echoedBytes = 0;
  state: 'open' | 'ending' | 'closed' = 'open';
  wasAborted = false;
  readonly #world: World;
  readonly #own = new Uint8Array(READ_BYTES_MAX);
  readonly #writes: { bytes: Uint8Array; onReleased: (() => void) | undefined }[] = [];
  #owner: StreamHandlers | undefined;
  #next = this.#own.subarray(0, FIRST_CREDIT_BYTES) as Uint8Array;
  #isPaused = false;
  #hasEnded = false;
  #isPlanned = false;

  constructor(world: World, id: number) {
    this.#world = world;
    this.remoteAddress = `client:${id}`;
    this.input = framesOf(world.random);
  }

  own(owner: StreamHandlers): void {
    this.#owner = owner;
    this.#plan();
  }

  write(bytes: Uint8Array, onReleased?: () => void): void {
    if (this.state === 'open') this.#writes.push({ bytes, onReleased });
    this.#plan();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#plan();
  }

  end(): void {
    if (this.state === 'open') this.state = 'ending';
    this.resume();
  }

  destroy(): void {
    this.wasAborted ||= this.state !== 'closed';
    this.#close();
  }

  #close(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.#world.later(() => this.#owner?.onClose(null));
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#world.later(() => {
      this.#isPlanned = false;
      if (this.state !== 'closed') this.#step();
    });
  }

  #step(): void {
    const { random } = this.#world;
    for (let count = between(random, 0, 3); count > 0 && this.#mayRead; count -= 1) this.#read();
    for (let count = between(random, 0, 3); count > 0; count -= 1) this.#send();
    if (this.state === 'ending' && this.#hasEnded && this.#writes.length === 0) this.#close();
    else if (this.#mayRead || this.#writes.length > 0) this.#plan();
  }

  get #mayRead(): boolean {
    return !this.#isPaused && !this.#hasEnded;
  }

  #read(): void {
    const owner = this.#owner as StreamHandlers;
    if (this.readBytes === this.input.length) {
      this.#hasEnded = true;
      owner.onEnd?.();
      return;
    }
    const wantedBytes = between(this.#world.random, 1, READ_BYTES_MAX);
    const end = this.readBytes + Math.min(wantedBytes, this.#next.length);
    const bytes = this.input.subarray(this.readBytes, end);
    this.#next.set(bytes);
    this.readBytes += bytes.length;
    owner.onData(this.#next.subarray(0, bytes.length));
    this.#next = this.#own.subarray(0, owner.readBytesMax?.());
  }

  #send(): void {
    const write = this.#writes.shift();
    if (write === undefined) return;
    const start = this.echoedBytes;
    this.echoedBytes += write.bytes.length;
    const expected = this.input.subarray(start, this.echoedBytes);
    assert(Buffer.compare(write.bytes, expected) === 0, 'A client gets its own bytes');
    write.onReleased?.();
  }
}

/** The event loop's owner of a stream. */
class Echo implements StreamHandlers {
  receivedBytes = 0;
  /** The furthest position that it has ever allowed the thread to read. */
  allowedBytes = FIRST_CREDIT_BYTES;
  closeCount = 0;
  readonly #world: World;
  readonly #stream: ByteStream;
  readonly #decoder: FrameDecoder;
  readonly #isCrowded: boolean;
  #isPaused = false;
  #lentBytes = 0;

  constructor(world: World, stream: ByteStream) {
    this.#world = world;
    this.#stream = stream;
    this.#isCrowded = between(world.random, 0, 1) === 0;
    this.#decoder = new FrameDecoder({
      maxFrameBytes: MIB,
      what: 'frame',
      pool: world.pool,
      onFrame: (frame) => this.#echo(frame),
    });
  }

  readBytesMax(): number {
    const { announcedBytes, pendingBytes } = this.#decoder;
    const max = this.#isCrowded ? 16 * KIB + Math.max(0, announcedBytes - pendingBytes) : Infinity;
    assert(!this.#isPaused, 'A paused stream gives no credit');
    this.#lentBytes = Math.max(0, announcedBytes - pendingBytes + FRAME_HEADER_BYTES);
    const end = this.receivedBytes + Math.min(max, this.#lentBytes + WINDOW_BYTES_MAX);
    this.allowedBytes = Math.max(this.allowedBytes, end);
    return max;
  }

  receiveBuffer(): Uint8Array | null {
    if (between(this.#world.random, 0, 1) === 0) this.#decoder.reserve();
    return this.#decoder.receiveBuffer;
  }

  onData(chunk: Uint8Array): void {
    const { random, later } = this.#world;
    assert(this.closeCount === 0, 'Nothing follows the close');
    this.receivedBytes += chunk.length;
    assert(this.#decoder.push(chunk) === null, 'The frames arrive as they were sent');
    if (between(random, 0, 199) === 0) this.#stream.destroy();
    if (between(random, 0, 3) > 0) return;
    this.#isPaused = true;
    this.#stream.pause();
    later(() => {
      this.#isPaused = false;
      this.#stream.resume();
    });
  }

  onDrain(): void {
    assert(this.#stream.pendingBytes === 0, 'A drained stream has nothing pending');
  }

  onEnd(): void {
    this.#isPaused = false;
    this.#stream.end();
  }

  onClose(): void {
    this.closeCount += 1;
  }

  #echo(frame: Uint8Array): void {
    const { pool, random } = this.#world;
    const batch = frame.subarray(between(random, 0, frame.length), between(random, 0, MIB));
    assert(crc32cOfReceived(batch, 0) === crc32c(batch), 'The noted checksums are right');
    const length = FRAME_HEADER_BYTES + frame.length;
    const isPooled = between(random, 0, 2) > 0;
    const buffer = isPooled ? pool.takeBriefly(length) : new Uint8Array(length);
    new DataView(buffer.buffer, buffer.byteOffset).setUint32(0, frame.length, true);
    buffer.set(frame, FRAME_HEADER_BYTES);
    const cut = between(random, 0, length - 1);
    this.#stream.write(buffer.subarray(0, cut));
    this.#stream.write(buffer.subarray(cut, length), () => isPooled && pool.give(buffer));
  }
}

function connectEnds(world: World, region: SharedRegion, owners: Map<string, Echo>) {
  const { clock, random, later } = world;
  const ringBytes = 2 ** (12 + 3 * between(random, 0, 3));
  const commands = newRing(ringBytes);
  const reports = newRing(ringBytes);
  const wakeThread = (): void => later(() => thread.receive());
  const wakeLoop = (): void => later(() => loop.receive());
  const fail = (): never => {
    throw new Error('The model has no handshakes, and opens no connections');
  };
  const loop: LoopEnd = new LoopEnd({
    channel: new Channel({ outgoing: commands, incoming: reports, wake: wakeThread }),
    region,
    turns: new ReadTurns(clock),
    afterCallback: (callback) => clock.defer(callback),
    onArrived: ({ address }, open) => {
      const stream = open(PLAIN);
      stream.own(owners.getOrInsert(address, new Echo(world, stream)));
    },
    onHandshakeFailed: fail,
  });
  const thread: ThreadEnd = new ThreadEnd({
    channel: new Channel({ outgoing: reports, incoming: commands, wake: wakeLoop }),
    region: region.memory,
    checksumNotes: region.checksumNotes,
    clock,
    connect: fail,
    onStop: fail,
  });
  return { loop, thread };
}

/**
 * Runs one seed until nothing moves.
 * @returns how many clients got all their frames back. The others were closed on purpose.
 * @throws {AssertionError} at the first broken rule.
 */
export function runHandOver(seed: number): number {
  const clock = new ManualClock();
  const random = new SeededRandom(seed);
  const region = new SharedRegion(2 ** (8 + 2 * between(random, 0, 2)) * KIB);
  const world: World = {
    clock,
    random,
    pool: new BufferPool({ maxFreeBytes: MIB, spoils: true, region }),
    later: (callback) =>
      clock.setTimer(between(random, 0, 2 ** between(random, 0, 5) - 1), callback),
  };
  const owners = new Map<string, Echo>();
  const { loop, thread } = connectEnds(world, region, owners);
  const sockets = Array.from({ length: CLIENT_COUNT }, (_, id) => new ModelSocket(world, id));
  for (const socket of sockets) {
    const { remoteAddress: address } = socket;
    socket.own(thread.accept(socket, { portId: 0, address, passage: NOT_ENCRYPTED }));
    if (between(random, 0, 7) === 0)
      clock.setTimer(between(random, 0, 299), () => socket.destroy());
  }
  while (clock.step()) {
    for (const { remoteAddress, readBytes, state } of sockets) {
      const allowedBytes = owners.get(remoteAddress)?.allowedBytes ?? FIRST_CREDIT_BYTES;
      assert(state !== 'open' || readBytes <= allowedBytes, 'A thread reads within its credit');
    }
  }
  const whole = sockets.filter(({ wasAborted }) => !wasAborted);
  assert(
    sockets.every(({ remoteAddress }) => owners.get(remoteAddress)?.closeCount === 1),
    'No stream is left waiting',
  );
  assert(
    whole.every(({ echoedBytes, input }) => echoedBytes === input.length),
    'An orderly end follows all bytes',
  );
  assert(loop.copiedBytes === 0, 'The allowance for copies is whole again');
  return whole.length;
}
