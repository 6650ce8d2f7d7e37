/** An I/O thread's end of its channel, with the relays of its streams. */
import { BufferPool } from '../../../../base/binary/bufferPool.ts';
import type { Clock } from '../../../../base/system/clock.ts';
import type {
  ByteStream,
  ConnectHandlers,
  StreamHandlers,
} from '../../../../base/system/network.ts';
import { MIB } from '../../../../base/units.ts';
import type { Received } from './channel.ts';
import { COMMAND, REPORT } from './messages.ts';
import type { Arrived, Command, Dial, HandshakeFailure, ThreadChannel } from './messages.ts';
import { Relay, type RelayLink } from './relay.ts';

/** How long a report that is not urgent waits for one that is. */
const REPORT_DELAY_MS = 10;
const FREE_BYTES_MAX = 2 * MIB;

export interface ThreadEndOptions {
  readonly channel: ThreadChannel;
  readonly region: SharedArrayBuffer;
  readonly checksumNotes: Int32Array;
  readonly clock: Pick<Clock, 'defer' | 'setTimer'>;
  connect(dial: Dial, handlers: ConnectHandlers): ByteStream;
  /** Called after all earlier commands have had their effect. */
  onStop(): void;
}

export class ThreadEnd implements RelayLink {
  readonly channel: ThreadChannel;
  readonly region: Uint8Array;
  readonly checksumNotes: Int32Array;
  readonly buffers = new BufferPool({ maxFreeBytes: FREE_BYTES_MAX });
  readonly clock: ThreadEndOptions['clock'];
  readonly #options: ThreadEndOptions;
  readonly #relays = new Map<number, Relay>();
  #lastId = 0;
  /** Those with reports for the end of this turn, and those that are filling a buffer. */
  readonly #reporting = new Set<Relay>();
  readonly #filling = new Set<Relay>();
  #isUrgent = false;
  #hasTimer = false;

  constructor(options: ThreadEndOptions) {
    this.#options = options;
    this.channel = options.channel;
    this.region = new Uint8Array(options.region);
    this.checksumNotes = options.checksumNotes;
    this.clock = options.clock;
  }

  /** Takes what the event loop has commanded. */
  receive(): void {
    this.channel.receive(this.#take);
  }

  /** Tells the event loop of a new connection, and returns its owner. */
  accept(stream: ByteStream, arrived: Arrived): StreamHandlers {
    this.#lastId += 1;
    const relay = this.#open(this.#lastId);
    relay.attach(stream);
    this.channel.sendValue({ kind: REPORT.ARRIVED, id: this.#lastId }, arrived);
    this.planReport(relay, true);
    return relay;
  }

  reportFailure(failure: HandshakeFailure): void {
    this.channel.sendValue({ kind: REPORT.HANDSHAKE_FAILED, id: 0 }, failure);
    this.channel.publish(true);
  }

  planReport(relay: Relay, isUrgent: boolean): void {
    if (this.#reporting.size === 0) this.clock.defer(this.#endTurn);
    this.#reporting.add(relay);
    this.#isUrgent ||= isUrgent;
  }

  planProgress(relay: Relay): void {
    this.#filling.add(relay);
    this.#wakeLater();
  }

  forget(id: number): void {
    this.#relays.delete(id);
  }

  readonly #endTurn = (): void => {
    for (const relay of this.#reporting) relay.reportSent();
    this.#reporting.clear();
    this.channel.publish(this.#isUrgent);
    if (!this.#isUrgent) this.#wakeLater();
    this.#isUrgent = false;
  };

  #wakeLater(): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.clock.setTimer(REPORT_DELAY_MS, () => {
      this.#hasTimer = false;
      for (const relay of this.#filling) relay.reportFilled();
      this.#filling.clear();
      this.channel.publish(true);
    });
  }

  readonly #take = (command: Received<Command>): void => {
    const { kind, id, value } = command;
    if (kind === COMMAND.STOP) this.clock.defer(() => this.#options.onStop());
    else if (kind === COMMAND.CONNECT) {
      const relay = this.#open(id);
      relay.attach(this.#options.connect(value as Dial, relay));
    } else this.#relays.get(id)?.take(command); // the stream may have closed meanwhile
  };

  #open(id: number): Relay {
    const relay = new Relay(id, this);
    this.#relays.set(id, relay);
    return relay;
  }
}
