/**
 * A node that is degraded or cut off closes its Kafka connections (U4). Their clients would
 * otherwise stay until their next metadata refresh, which is minutes away. It does not refuse new
 * ones: it may be the only node that a client knows, or the last one that has the records.
 */
import type { ServerContext } from '../server/serverContext.ts';

type Context = ServerContext<'health' | 'self' | 'session'>;

type Stage = 'Serving' | 'Noticed' | 'Finishing' | 'Released';

/** `Noticed` and `Finishing` end within HANDOVER_MS_MAX of health.ts. */
const STAGE_MS: Readonly<Record<Stage, number>> = {
  Serving: 0,
  /** Until the other nodes name other leaders. */
  Noticed: 600,
  /** For the requests in progress. */
  Finishing: 1500,
  /** Before clients that have come back are sent away again. */
  Released: 3500,
};

export interface KafkaClients {
  /** Reads no more requests, and closes each connection once it has its responses. */
  finish(): void;
  /** Drops the queued batches, so that none overtakes its retry, and closes the connections. */
  abort(): void;
}

export class ClientRelease {
  readonly #context: Context;
  readonly #clients: KafkaClients;
  #stage: Stage = 'Serving';
  #sinceMs = 0;
  #checkedMs = Infinity;

  constructor(context: Context, clients: KafkaClients) {
    this.#context = context;
    this.#clients = clients;
  }

  /** Moves on to the next stage if that is due. */
  check(): void {
    const nowMs = this.#context.clock.monotonicMs();
    // With so little CPU, requests would not finish, and each stage would take seconds.
    const isStarved = nowMs - this.#checkedMs >= STAGE_MS.Finishing;
    this.#checkedMs = nowMs;
    if (nowMs - this.#sinceMs < STAGE_MS[this.#stage]) return;
    do this.#stage = this.#next();
    while (isStarved && (this.#stage === 'Noticed' || this.#stage === 'Finishing'));
    this.#sinceMs = nowMs;
  }

  #next(): Stage {
    const why = this.#whyLeave();
    if (why === null) return 'Serving';
    switch (this.#stage) {
      case 'Serving':
        this.#context.logger.log('warn', 'sending Kafka clients to other nodes', { why });
        return 'Noticed';
      case 'Noticed':
      case 'Released':
        this.#clients.finish();
        return 'Finishing';
      case 'Finishing':
        this.#clients.abort();
        return 'Released';
    }
  }

  #whyLeave(): string | null {
    const { health, self, session } = this.#context;
    if (health.isCutOff) return 'this node is cut off from the metadata leader';
    if (!health.isDegraded(self.nodeId)) return null;
    const hasOther = [...session.stayingNodeIds].some((id) => id !== self.nodeId);
    return hasOther ? 'this node is degraded' : null;
  }
}
