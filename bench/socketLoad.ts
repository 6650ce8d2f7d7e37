/** One request again and again on many connections, whatever the protocol is. */
import { assert } from '../base/assert.ts';
import { DirectWriter, readInto } from '../node/io/socketShortcuts.ts';
import { Latencies } from './stats.ts';
import type { Sample } from './types.ts';
import type { Wire } from './wire.ts';

/** The part of a leg that is not counted: connections open, code gets compiled. */
export const WARM_UP_SHARE = 0.2;
/** How long after the end of a leg its last replies may come. */
const LAST_REPLY_MS_MAX = 30_000;
const PACE_EVERY_MS = 1;
/** All connections read into this. Streams would make the load cost as much as a server. */
const INPUT = Buffer.alloc(64 * 1024);

export interface SocketLoadOptions {
  readonly connections: number;
  /** Requests under way on each connection; with a `rate`, at most so many. */
  readonly depth: number;
  readonly seconds: number;
  /** Requests a second of all connections. Latencies then count from when a request was due. */
  readonly rate?: number | undefined;
}

/** Runs a load; the rate counts replies. @throws {Error} when one is wrong or missing. */
export async function runSocketLoad(
  open: (index: number) => Promise<Wire>,
  options: SocketLoadOptions,
): Promise<Sample> {
  const wires = await Promise.all(Array.from({ length: options.connections }, (_, i) => open(i)));
  try {
    return await new SocketLoad(options).run(wires);
  } finally {
    for (const { socket } of wires) socket.destroy();
  }
}

class SocketLoad {
  readonly #options: SocketLoadOptions;
  readonly #latencies = new Latencies(4_000_000);
  readonly #startMs = performance.now();
  readonly #countsFromMs: number;
  readonly #endMs: number;
  /** Between two requests of a connection; 0 without a rate. */
  readonly #intervalMs: number;
  /** For each connection, what sends the requests that are due. */
  readonly #senders: (() => void)[] = [];
  #lastMs = 0;

  constructor(options: SocketLoadOptions) {
    const { seconds, connections, rate } = options;
    this.#options = options;
    this.#countsFromMs = this.#startMs + WARM_UP_SHARE * 1000 * seconds;
    this.#endMs = this.#countsFromMs + 1000 * seconds;
    this.#intervalMs = rate === undefined ? 0 : (1000 * connections) / rate;
  }

  async run(wires: readonly Wire[]): Promise<Sample> {
    const giveUp = (): void => {
      for (const { socket } of wires) socket.destroy(new Error('a reply did not come'));
    };
    const sendDue = (): void => {
      for (const send of this.#senders) send();
    };
    const deadline = setTimeout(giveUp, this.#endMs - this.#startMs + LAST_REPLY_MS_MAX);
    const pace = this.#intervalMs > 0 ? setInterval(sendDue, PACE_EVERY_MS) : undefined;
    try {
      await Promise.all(wires.map((wire) => this.#drive(wire)));
    } finally {
      clearTimeout(deadline);
      clearInterval(pace);
    }
    const { p50, p99 } = this.#latencies.summary();
    const countedMs = this.#lastMs - this.#countsFromMs;
    return { rate: (1000 * this.#latencies.count) / countedMs, p50Ms: p50, p99Ms: p99 };
  }

  /** Sends until the end, then waits for the replies. */
  #drive({ socket, request, countReplies }: Wire): Promise<void> {
    const { depth } = this.#options;
    const intervalMs = this.#intervalMs;
    /** `depth` requests one after the other, so that any number of them is one write. */
    const requests = Buffer.concat(Array<Uint8Array>(depth).fill(request));
    /** When the request of each place was sent, or due. */
    const sentMs = new Float64Array(depth);
    const direct = new DirectWriter(socket);
    const write = (length: number): void => {
      const taken = socket.writableLength === 0 ? direct.write(requests, length) : 0;
      if (taken < length) socket.write(requests.subarray(taken, length));
    };
    let sent = 0;
    let answered = 0;
    return new Promise((resolve, reject) => {
      const send = (nowMs = performance.now()): void => {
        if (nowMs >= this.#endMs) {
          if (answered === sent) resolve();
          return;
        }
        const due = intervalMs === 0 ? Infinity : Math.ceil((nowMs - this.#startMs) / intervalMs);
        const count = Math.min(due, answered + depth) - sent;
        for (let i = 0; i < count; i += 1, sent += 1) {
          sentMs[sent % depth] = intervalMs === 0 ? nowMs : this.#startMs + sent * intervalMs;
        }
        if (count > 0) write(count * request.length);
      };
      const callback = (length: number): boolean => {
        try {
          const end = answered + countReplies(INPUT, length);
          const nowMs = performance.now();
          for (; answered < end; answered += 1) this.#count(nowMs, sentMs[answered % depth] ?? 0);
          send(nowMs);
        } catch (error) {
          socket.destroy(error as Error);
        }
        return true;
      };
      assert(readInto(socket, { buffer: INPUT, callback }), 'A socket reads into a given buffer');
      socket.resume();
      socket.on('error', reject);
      socket.on('close', () => reject(new Error('a connection was closed')));
      this.#senders.push(send);
      send();
    });
  }

  #count(nowMs: number, sentMs: number): void {
    if (nowMs < this.#countsFromMs || nowMs > this.#endMs) return;
    this.#latencies.add(nowMs - sentMs);
    this.#lastMs = nowMs;
  }
}
