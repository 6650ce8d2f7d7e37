/** Sends raw requests to one system as a correct client would, and records the results. */
import { messageOf } from '../../../base/errors.ts';
import { SeededRandom, between, chance, pick } from '../../../base/system/random.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { pause, waitFor } from '../../../scripts/tools/wait.ts';
import { Wire } from '../wire.ts';
import type { ApiName, Request, Response } from '../wire.ts';
import { Normalizer, errorsIn } from './normalize.ts';
import type { Scenario, Target } from './scenario.ts';

export const TIMEOUT_MS = 30_000;
export const TOPIC_RESOURCE = 2;
const RETRY_MS = 20;
const LAST_PRODUCE_WITH_NAMES = 12;
const EDGE_PROBABILITY = 0.12;
/** The request had no effect, and every client retries it. */
const TRANSIENT = new Set<number>([
  KAFKA_ERROR.LEADER_NOT_AVAILABLE,
  KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERROR.COORDINATOR_LOAD_IN_PROGRESS,
  KAFKA_ERROR.COORDINATOR_NOT_AVAILABLE,
  KAFKA_ERROR.NOT_COORDINATOR,
  // Kafka returns it until a transaction's markers are written. Walrus does not wait for them.
  KAFKA_ERROR.CONCURRENT_TRANSACTIONS,
]);

interface Call<Name extends ApiName> {
  /** Default: a random one when the request is observed, otherwise the highest. */
  readonly version?: number;
  /** Routes to this group's coordinator. Default: the nodes take turns. */
  readonly group?: string;
  /** Routes to this node. */
  readonly address?: string;
  /** Whether the request changes state if it succeeds. */
  readonly writes?: boolean;
  /** Stands for the request in the transcript. */
  readonly shown?: unknown;
  /** What is compared. Default: the whole response. */
  readonly view?: (response: Response<Name>) => unknown;
}

export class Session {
  readonly random: SeededRandom;
  /** Begins the name of each topic and group. */
  readonly prefix: string;
  readonly target: Target;
  readonly wire = new Wire();
  readonly #normalizer = new Normalizer();
  #turn = 0;
  #barriersCount = 0;

  constructor(target: Target, prefix: string, seed: number) {
    this.target = target;
    this.prefix = prefix;
    this.random = new SeededRandom(seed);
  }

  pick<const T>(items: readonly T[]): T {
    return pick(this.random, items);
  }

  /** Draws the usual value, and sometimes an edge value. */
  mostly<T>(usual: T, edges: readonly T[]): T {
    const edge = this.pick(edges);
    return chance(this.random, EDGE_PROBABILITY) ? edge : usual;
  }

  /** Draws a version that both systems serve. */
  version(name: ApiName, lowest = 0): number {
    const [min, max] = this.#versions(name);
    return between(this.random, Math.max(min, lowest), max);
  }

  /** Sends a request and records its result. */
  async observe<Name extends ApiName>(
    name: Name,
    request: Request<Name>,
    call: Call<Name> = {},
  ): Promise<Response<Name>> {
    const versioned = {
      version: Math.min(this.version(name), this.#highest(name, request)),
      ...call,
    };
    const response = await this.send(name, request, versioned);
    this.record(name, request, response, versioned);
    return response;
  }

  record<Name extends ApiName>(
    name: Name,
    request: Request<Name>,
    response: Response<Name>,
    call: Call<Name>,
  ): void {
    this.target.observe({
      action: this.#describe(name, request, call),
      result: this.#normalizer.response(call.view === undefined ? response : call.view(response)),
      hasChangedState: call.writes === true && errorsIn(response).length === 0,
    });
  }

  /** Sends a request without recording it. Retries transient errors until the timeout. */
  async send<Name extends ApiName>(
    name: Name,
    request: Request<Name>,
    call: Call<Name> = {},
  ): Promise<Response<Name>> {
    const { version = this.#highest(name, request), group } = call;
    const endMs = performance.now() + TIMEOUT_MS;
    for (;;) {
      const response = await this.wire
        .send(call.address ?? (await this.#route(group)), name, version, request)
        .catch((cause: unknown) => {
          throw new Error(`${this.#describe(name, request, call)}: ${messageOf(cause)}`, { cause });
        });
      const isTransient = errorsIn(response).some((code) => TRANSIENT.has(code));
      if (!isTransient || performance.now() > endMs) return response;
      await pause(RETRY_MS);
    }
  }

  /** Creates a topic that a scenario needs, and waits until every node knows it. */
  async createTopic(name: string, numPartitions = 1): Promise<void> {
    const topics = [{ name, numPartitions, replicationFactor: -1 }];
    const [code] = errorsIn(await this.send('CreateTopics', { topics }));
    if (code !== undefined) throw new Error(`cannot create the topic ${name}: error ${code}`);
    await this.settle();
  }

  /**
   * Waits until every node has applied all earlier metadata changes. Both systems apply them in
   * order, so it makes a change of its own and waits for that. It does so twice, because Kafka
   * shows a batch of changes before it has acted on all of them.
   */
  async settle(): Promise<void> {
    const resource = { resourceType: TOPIC_RESOURCE, resourceName: `barrier-${this.prefix}` };
    if (this.#barriersCount === 0) {
      const topics = [{ name: resource.resourceName, numPartitions: 1, replicationFactor: -1 }];
      await this.send('CreateTopics', { topics });
    }
    for (let round = 0; round < 2; round += 1) {
      this.#barriersCount += 1;
      const config = { name: 'retention.bytes', value: String(this.#barriersCount) };
      await waitFor('the barrier is set', TIMEOUT_MS, async () => {
        const resources = [{ ...resource, configs: [config] }];
        return errorsIn(await this.send('IncrementalAlterConfigs', { resources })).length === 0;
      });
      const resources = [{ ...resource, configurationKeys: [config.name] }];
      for (const address of this.target.addresses) {
        await waitFor(`${address} reaches the barrier`, TIMEOUT_MS, async () => {
          const { results } = await this.wire.send(address, 'DescribeConfigs', 1, { resources });
          return results[0]?.configs[0]?.value === config.value;
        });
      }
    }
  }

  #describe<Name extends ApiName>(name: Name, request: Request<Name>, call: Call<Name>): string {
    const { version = this.#highest(name, request), shown = request } = call;
    return `${name} v${version} ${this.#normalizer.request(shown)}`;
  }

  /** The highest version in which a request can be sent. */
  #highest<Name extends ApiName>(name: Name, request: Request<Name>): number {
    const lacksIds =
      name === 'Produce' && (request as Request<'Produce'>).topicData?.[0]?.topicId === undefined;
    return lacksIds ? LAST_PRODUCE_WITH_NAMES : this.#versions(name)[1];
  }

  #versions(name: ApiName): readonly [number, number] {
    const { key, versions } = KAFKA_APIS[name];
    const served = this.target.versions.get(key);
    if (served === undefined) throw new Error(`${name} is not served by both systems`);
    return [Math.max(served[0], versions[0]), served[1]];
  }

  async #route(group: string | undefined): Promise<string> {
    if (group !== undefined) {
      const found = await this.send('FindCoordinator', { key: group }, { version: 3 });
      if (found.errorCode === 0) return `${found.host}:${found.port}`;
    }
    const { addresses } = this.target;
    this.#turn += 1;
    return addresses[this.#turn % addresses.length] ?? '';
  }
}

/** Defines a scenario that begins with an empty topic of its own name, `session.prefix`. */
export function scripted(name: string, script: (session: Session) => Promise<void>): Scenario {
  return {
    name,
    async run(target) {
      const session = new Session(target, name, 0);
      try {
        await session.createTopic(name);
        await script(session);
      } finally {
        session.wire.close();
      }
    },
  };
}
