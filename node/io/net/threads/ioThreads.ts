/**
 * The threads that own the sockets for bulk data, with their TLS (docs/adr/0724). The event loop
 * still listens, and moves each accepted socket before its first read. The threads take turns.
 */
import type net from 'node:net';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { assertDefined } from '../../../../base/assert.ts';
import type { SharedRegion } from '../../../../base/binary/sharedRegion.ts';
import { WalrusError, messageOf } from '../../../../base/errors.ts';
import { RealClock, afterCallback } from '../../process/realClock.ts';
import { installSharedCopy } from '../../threads/sharedCopy.ts';
import { withoutPreloads } from '../../threads/threadOptions.ts';
import type { TlsGate } from '../../tls/tlsGate.ts';
import { ReadTurns } from '../readTurns.ts';
import { moveOrClose } from '../socketShortcuts.ts';
import type { BulkPort, BulkThreads, Take } from '../tcpNetwork.ts';
import { PLAIN, type ManagedStream } from '../tcpStream.ts';
import { Channel, newRing } from './channel.ts';
import { LoopEnd } from './loopEnd.ts';
import { COMMAND } from './messages.ts';
import type { Dial, IoWorkerData, PortMessage } from './messages.ts';

const YOUNG_HEAP_MIB = 4;

export interface IoThreadsOptions {
  readonly count: number;
  readonly region: SharedRegion;
  /** A thread has died, and its connections with it. */
  onFailed(error: WalrusError): void;
}

interface Thread {
  readonly worker: Worker;
  readonly end: LoopEnd;
  readonly exited: Promise<void>;
}

export class IoThreads implements BulkThreads {
  readonly #options: IoThreadsOptions;
  readonly #threads: readonly Thread[];
  /** By their ids. */
  readonly #ports: { readonly gate: TlsGate | null; readonly take: Take }[] = [];
  readonly #turns = new ReadTurns(new RealClock());
  #dialCount = 0;
  #isClosing = false;

  constructor(options: IoThreadsOptions) {
    installSharedCopy();
    this.#options = options;
    this.#threads = Array.from({ length: options.count }, () => this.#start());
  }

  connect(dial: Dial): ManagedStream {
    this.#dialCount += 1;
    return this.#threadFor(this.#dialCount).end.connect(dial);
  }

  openPort(gate: TlsGate | null, take: Take): BulkPort {
    const portId = this.#ports.push({ gate, take }) - 1;
    gate?.watchSettings((settings) => this.#tellAll({ type: 'Secure', portId, settings }));
    let count = portId;
    return {
      move: (socket: net.Socket) => {
        count += 1;
        const message = { type: 'Take', portId, socket } satisfies PortMessage;
        const { worker } = this.#threadFor(count);
        moveOrClose(socket, () => worker.postMessage(message, [socket]));
      },
      close: () => this.#tellAll({ type: 'Close', portId }),
    };
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    for (const { worker, end } of this.#threads) {
      worker.ref();
      end.channel.send({ kind: COMMAND.STOP, id: 0 });
      end.channel.publish(true);
    }
    await Promise.all(this.#threads.map(({ exited }) => exited));
  }

  #threadFor(count: number): Thread {
    return assertDefined(this.#threads[count % this.#threads.length], 'There is an I/O thread');
  }

  #tellAll(message: PortMessage): void {
    for (const { worker } of this.#threads) worker.postMessage(message);
  }

  #start(): Thread {
    const { region, count: threadCount } = this.#options;
    const commands = newRing();
    const reports = newRing();
    const { memory, checksumNotes } = region;
    const data: IoWorkerData = { region: memory, checksumNotes, commands, reports, threadCount };
    // The npm package runs compiled files.
    const file = new URL(`./ioWorker${path.extname(import.meta.url)}`, import.meta.url);
    const worker = new Worker(file, {
      name: 'io',
      workerData: data,
      ...withoutPreloads(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    });
    const wake = (): void => worker.postMessage(null);
    const end = this.#openEnd(new Channel({ outgoing: commands, incoming: reports, wake }));
    // Node.js takes up to a thousand messages in a row, so the channel is read after them.
    worker.on('message', () => setImmediate(() => end.receive()));
    worker.unref(); // a node that fails before it listens must be able to exit
    return { worker, end, exited: this.#watch(worker, end) };
  }

  #openEnd(channel: LoopEnd['channel']): LoopEnd {
    const portOf = (portId: number) => assertDefined(this.#ports[portId], 'A port has been opened');
    return new LoopEnd({
      channel,
      region: this.#options.region,
      turns: this.#turns,
      afterCallback,
      onArrived: ({ portId, address, passage }, open) => {
        const { gate, take } = portOf(portId);
        const host = address.slice(0, address.lastIndexOf(':'));
        const stream = open(gate?.judge(passage, host) ?? PLAIN);
        stream.own(take(stream));
      },
      onHandshakeFailed: ({ portId, host, reason }) =>
        portOf(portId).gate?.noteFailure(host, reason),
    });
  }

  #watch(worker: Worker, end: LoopEnd): Promise<void> {
    let cause: unknown = 'it has exited';
    worker.on('error', (error) => (cause = error));
    return new Promise((resolve) => {
      worker.once('exit', () => {
        const message = `An I/O thread has failed: ${messageOf(cause)}`;
        const failure = new WalrusError('SHUTTING_DOWN', message, { cause });
        const error = this.#isClosing ? null : failure;
        if (error !== null) this.#options.onFailed(error);
        end.closeAll(error);
        resolve();
      });
    });
  }
}
