/** The event loop's end of the channel to one I/O thread, with that thread's streams. */
import type { SharedRegion } from '../../../../base/binary/sharedRegion.ts';
import type { ReadTurns } from '../readTurns.ts';
import type { StreamStart } from '../tcpStream.ts';
import type { Received } from './channel.ts';
import { COMMAND, REPORT } from './messages.ts';
import type { Arrived, Dial, HandshakeFailure, LoopChannel, Report } from './messages.ts';
import { type StreamLink, ThreadStream } from './threadStream.ts';

export interface LoopEndOptions {
  readonly channel: LoopChannel;
  readonly region: SharedRegion;
  readonly turns: Pick<ReadTurns, 'read'>;
  /** Calls back once the present callback and its promises are through. */
  afterCallback(callback: () => void): void;
  /** Must call `open`, and give that stream an owner. */
  onArrived(arrived: Arrived, open: (start: StreamStart) => ThreadStream): void;
  onHandshakeFailed(failure: HandshakeFailure): void;
}

export class LoopEnd implements StreamLink {
  readonly channel: LoopChannel;
  readonly region: SharedRegion;
  readonly turns: Pick<ReadTurns, 'read'>;
  copiedBytes = 0;
  readonly #options: LoopEndOptions;
  readonly #streams = new Map<number, ThreadStream>();
  #planned = new Set<ThreadStream>();
  /** The thread numbers the streams that it accepts upwards, and this counts downwards. */
  #lastId = 0;

  constructor(options: LoopEndOptions) {
    this.#options = options;
    this.channel = options.channel;
    this.region = options.region;
    this.turns = options.turns;
  }

  /** The caller gives the stream an owner at once. */
  connect(dial: Dial): ThreadStream {
    this.#lastId -= 1;
    const id = this.#lastId;
    this.channel.sendValue({ kind: COMMAND.CONNECT, id }, dial);
    this.channel.publish(true);
    return this.#open(id, dial.address, { security: null, refusal: null });
  }

  /** Takes what the thread has reported. */
  receive(): void {
    this.channel.receive(this.#take);
  }

  planFlush(stream: ThreadStream): void {
    if (this.#planned.size === 0) this.#options.afterCallback(this.#flush);
    this.#planned.add(stream);
  }

  /** The thread has exited, so its sockets are closed, and it uses no buffer. */
  closeAll(error: Error | null): void {
    for (const stream of this.#streams.values()) stream.close(error);
  }

  readonly #flush = (): void => {
    const streams = this.#planned;
    this.#planned = new Set();
    let hasNews = false;
    for (const stream of streams) if (stream.flush()) hasNews = true;
    if (hasNews) this.channel.publish(true);
  };

  readonly #take = (report: Received<Report>): void => {
    const { kind, id, value } = report;
    if (kind === REPORT.HANDSHAKE_FAILED) {
      this.#options.onHandshakeFailed(value as HandshakeFailure);
    } else if (kind === REPORT.ARRIVED) {
      const arrived = value as Arrived;
      this.#options.onArrived(arrived, (start) => this.#open(id, arrived.address, start));
    } else this.#streams.get(id)?.take(report);
  };

  #open(id: number, address: string, { security, refusal }: StreamStart): ThreadStream {
    const stream = new ThreadStream(id, this, { address, security, refusal });
    this.#streams.set(id, stream);
    stream.onceClosed(() => this.#streams.delete(id));
    return stream;
  }
}
