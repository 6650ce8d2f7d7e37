/**
 * Simulated clients of the text protocol on a topic of their own. One sends numbered payloads with
 * PUT, one after the other. One reads from the topic's shared cursor with GET. Both use changing
 * nodes, unless a scenario routes them. A PUT without a reply is not repeated: it may or may not be
 * stored, once.
 */
import { between, pick } from '../../base/system/random.ts';
import type { Random } from '../../base/system/random.ts';
import { checkEmpty } from './checkers/sharedCursor.ts';
import { Violation } from './history.ts';
import type { TextHistory } from './history.ts';
import type { SimClients, SimTextClient } from './simClients.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import type { TextRoute } from './stage.ts';

/** How long a client waits for a reply before it changes its connection. */
const ANSWER_MS_MAX = 8000;

export interface TextOptions {
  readonly cluster: SimCluster;
  readonly clients: SimClients;
  readonly random: Random;
  readonly history: TextHistory;
  readonly putCount: number;
  /** The machines to use now; null: any. */
  readonly route: () => TextRoute | null;
}

interface Connection {
  readonly machine: Machine;
  readonly client: SimTextClient;
}

export class SimTextUser {
  readonly #options: TextOptions;
  readonly #connections: Record<'put' | 'get', Connection | null> = { put: null, get: null };
  #nextPut = 0;
  #isStopped = false;

  constructor(options: TextOptions) {
    this.#options = options;
  }

  /** Whether everything was sent. */
  get isDone(): boolean {
    return this.#nextPut >= this.#options.putCount;
  }

  start(): void {
    this.#put();
    this.#get();
  }

  /** Stops sending GETs automatically. */
  stop(): void {
    this.#isStopped = true;
  }

  #connection(kind: 'put' | 'get'): SimTextClient {
    const { cluster, clients, random } = this.#options;
    const current = this.#connections[kind];
    const routed = this.#options.route()?.[kind];
    const isChanging =
      routed === undefined ? between(random, 0, 30) === 0 : routed !== current?.machine;
    if (current !== null && !current.client.isClosed && !isChanging) return current.client;
    current?.client.stream.end(); // it has read everything
    const machine = routed ?? pick(random, cluster.machines);
    const client = clients.text(machine);
    this.#connections[kind] = { machine, client };
    return client;
  }

  /** Sends a command. Calls back once, with CLOSED if there was no reply. */
  #ask(kind: 'put' | 'get', command: string, done: (reply: string) => void): void {
    const client = this.#connection(kind);
    const timer = this.#options.cluster.scheduler.schedule(ANSWER_MS_MAX, () => {
      client.stream.destroy();
    });
    void client.ask(command).then((reply) => {
      timer.cancel();
      this.#options.cluster.trace(null, `text client: ${command}: ${reply}`);
      done(reply);
    });
  }

  #put(): void {
    const { history, cluster, random } = this.#options;
    if (this.isDone) return;
    const value = `${history.topic}/${this.#nextPut}`;
    history.puts.push(value);
    this.#ask('put', `PUT ${history.topic} ${value}`, (reply) => {
      if (reply === 'OK') history.acknowledged.push(value);
      else if (reply === 'CLOSED') history.unknownPuts += 1;
      // An ERR says that the record is not stored, or that this is unknown. In both cases, the next
      // one follows.
      this.#nextPut += 1;
      cluster.scheduler.schedule(between(random, 1, 60), () => this.#put());
    });
  }

  #get(): void {
    const { cluster, random, route } = this.#options;
    if (this.#isStopped) return;
    this.#getOnce((isEmpty) => {
      // At the pace of the PUTs, it would not work off a backlog, and never get an EMPTY to check.
      const isCatchingUp = !isEmpty && route() !== null;
      cluster.scheduler.schedule(isCatchingUp ? 1 : between(random, 1, 60), () => this.#get());
    });
  }

  #getOnce(done: (isEmpty: boolean) => void): void {
    const { history, cluster } = this.#options;
    const acknowledgedCount = history.acknowledged.length;
    this.#ask('get', `GET ${history.topic}`, (reply) => {
      const { nowMs } = cluster.scheduler;
      if (reply.startsWith('OK ')) history.got.push(reply.slice(3));
      else if (reply === 'CLOSED') history.unansweredMs.push(nowMs);
      else if (reply === 'EMPTY') this.#checkEmpty(acknowledgedCount, nowMs);
      done(reply === 'EMPTY');
    });
  }

  #checkEmpty(acknowledgedCount: number, nowMs: number): void {
    try {
      checkEmpty(this.#options.history, acknowledgedCount, nowMs);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#options.cluster.bugs.push(error);
    }
  }

  /** Reads the rest until there is nothing left. Call it after the faults have ended. */
  async drain(withinMs: number): Promise<boolean> {
    const state = { isEmpty: false };
    const again = (): void => {
      this.#getOnce((isEmpty) => {
        state.isEmpty = isEmpty;
        if (!isEmpty) this.#options.cluster.scheduler.schedule(1, again);
      });
    };
    again();
    await this.#options.cluster.runWhile(() => !state.isEmpty, withinMs);
    return state.isEmpty;
  }
}
