/**
 * Finds the addresses of hosts by name, and remembers them. The DNS servers of a Kubernetes cluster
 * are pods: when a machine dies with one of them, questions are answered after many seconds. New
 * connections between the remaining machines then use the addresses that were found before.
 * If a late answer shows that the host has moved, those connections are told.
 */
import type { Clock, Timer } from '../system/clock.ts';

/**
 * How long to wait for an answer while an earlier one is known. An election may wait for two new
 * connections in a row, and a writer for two more.
 */
const LOOKUP_WAIT_MS = 50;
/** How many hosts are remembered. */
const HOSTS_MAX = 1024;
/** The name does not exist (any more): what is remembered of it is wrong, too. */
const IS_GONE = new Set<unknown>(['ENOTFOUND', 'ENODATA']);

export interface HostAddress {
  readonly address: string;
  readonly family: number;
}

type Answer = (error: Error | null, addresses: HostAddress[]) => void;
/** Asks the system. `dns.lookup` of Node is one. */
export type AskSystem = (host: string, options: { readonly all: true }, done: Answer) => void;

/** The option `lookup` of `net.connect`. */
type Lookup = (
  name: string,
  options: { readonly all?: boolean | undefined },
  done: (error: Error | null, address: HostAddress[] | string, family?: number) => void,
) => void;

interface Host {
  known: HostAddress[] | null;
  /** The system is asked once at a time, since each question may occupy a thread. */
  askedAtMs: number | null;
  /** Each with the end of its patience, if something is known. */
  waiting: Map<Answer, Timer | null>;
  /** Those who got the known addresses while the system is being asked. */
  guessing: ((error: Error) => void)[];
}

export class HostAddresses {
  readonly #ask: AskSystem;
  readonly #clock: Clock;
  readonly #hosts = new Map<string, Host>();

  constructor(ask: AskSystem, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /**
   * Makes the lookup for one connection.
   * @param onMoved - Must end the connection: it got addresses of which none is right any more.
   */
  lookupFor(onMoved: (error: Error) => void): Lookup {
    return (name, { all }, done) => {
      this.#find(name, onMoved, (error, addresses) => {
        const [first] = addresses;
        if (all === true || first === undefined) done(error, addresses);
        else done(error, first.address, first.family);
      });
    };
  }

  #find(name: string, onMoved: (error: Error) => void, done: Answer): void {
    const host = this.#host(name);
    const nowMs = this.#clock.monotonicMs();
    const isAsked = host.askedAtMs !== null;
    host.askedAtMs ??= nowMs;
    const restMs = Math.max(0, host.askedAtMs + LOOKUP_WAIT_MS - nowMs);
    const giveKnown = (): void => {
      host.waiting.delete(done);
      host.guessing.push(onMoved);
      done(null, host.known ?? []);
    };
    const timer = host.known === null ? null : this.#clock.setTimer(restMs, giveKnown);
    host.waiting.set(done, timer);
    if (!isAsked) this.#askFor(name, host);
  }

  #askFor(name: string, host: Host): void {
    this.#ask(name, { all: true }, (error, addresses) => {
      host.askedAtMs = null;
      const guessed = host.known;
      if (error === null) host.known = addresses;
      else if ('code' in error && IS_GONE.has(error.code)) host.known = null;
      const { known, waiting } = host;
      host.waiting = new Map();
      const guessing = host.guessing.splice(0);
      for (const [done, timer] of waiting) {
        timer?.cancel();
        done(known === null ? error : null, known ?? []);
      }
      if (overlap(guessed, known)) return;
      for (const onMoved of guessing) onMoved(error ?? new Error(`${name} has a new address`));
    });
  }

  /** The one asked for last is the last to be forgotten. */
  #host(name: string): Host {
    const host = this.#hosts.get(name) ?? {
      known: null,
      askedAtMs: null,
      waiting: new Map(),
      guessing: [],
    };
    this.#hosts.delete(name);
    this.#hosts.set(name, host);
    for (const oldest of this.#hosts.keys()) {
      if (this.#hosts.size <= HOSTS_MAX) break;
      this.#hosts.delete(oldest);
    }
    return host;
  }
}

function overlap(a: HostAddress[] | null, b: HostAddress[] | null): boolean {
  return (a ?? []).some((one) => (b ?? []).some(({ address }) => address === one.address));
}
