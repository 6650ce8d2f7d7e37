/** A simulated cluster whose nodes crash, pause and are cut off while actors use it. */
import { type Clock, sleep } from '../../../../base/clock.ts';
import { isWalrusError } from '../../../../base/errors.ts';
import type { GroupConfigName } from '../../../../base/groupConfigs.ts';
import { SeededRandom, between } from '../../../../base/random.ts';
import { within } from '../../../../base/within.ts';
import { APIS } from '../../../../protocol/client/apis.ts';
import type { Api } from '../../../../protocol/client/codec.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { asWalrusError } from '../../../log/append/appender.ts';
import { SimBinaryClient } from '../../../sim/simBinaryClient.ts';
import { clientAddressOf } from '../../../sim/simClients.ts';
import { SimClock, SimProcess } from '../../../sim/simProcess.ts';
import { ConfiguredCluster } from '../configuredCluster.ts';

const NODE_COUNT = 3;
const RESPONSE_MS_MAX = 2500;

export class FaultyCluster extends ConfiguredCluster {
  readonly random: SeededRandom;
  readonly clock: Clock = new SimClock(this.cluster.scheduler, new SimProcess(), { offsetMs: 0 });
  readonly #failures: unknown[] = [];

  constructor(seed: number) {
    super(NODE_COUNT, { seed, config: { metadataVoters: NODE_COUNT, maxSegmentEntries: 40 } });
    this.random = new SeededRandom(seed);
  }

  /** Runs a step again and again. Its first failure fails the next `pass`. */
  repeat(step: () => Promise<void>): void {
    step()
      .then(() => this.idle(20, 150))
      .then(
        () => this.repeat(step),
        (error: unknown) => this.#failures.push(error),
      );
  }

  idle(minMs: number, maxMs: number): Promise<void> {
    return sleep(this.clock, between(this.random, minMs, maxMs));
  }

  /** @returns null if a request fails or takes too long. */
  async attempt<T>(request: Promise<T>): Promise<T | null> {
    const result = request.catch((error: unknown) => asWalrusError(error));
    const response = (await within(this.clock, RESPONSE_MS_MAX, result)) ? await result : null;
    return isWalrusError(response) ? null : response;
  }

  anyNode(): number {
    return between(this.random, 0, NODE_COUNT - 1);
  }

  /** Sends a binary request over a new connection. */
  async ask<Request, Response>(
    api: Api<Request, Response>,
    request: NoInfer<Request>,
    node = this.anyNode(),
  ): Promise<Response> {
    const client = new SimBinaryClient(
      this.clients.streams,
      clientAddressOf(this.cluster.machines[node]!),
    );
    return await client.call(api, request).finally(() => client.stream.end());
  }

  async configure(
    group: string,
    values: Partial<Record<GroupConfigName, string | number>>,
  ): Promise<void> {
    const changes = Object.entries(values).map(([name, value]) => ({ name, value: String(value) }));
    await this.wait(this.ask(APIS.AlterGroupConfigs, { group, changes }));
  }

  /** The id of a topic, and the index of the advertised leader of its first partition. */
  async placeOf(name: string): Promise<{ topicId: string; leader: number }> {
    const {
      topics: [topic],
    } = await this.via()(KAFKA_APIS.Metadata, 12, { topics: [{ name }] });
    return { topicId: topic!.topicId, leader: topic!.partitions[0]!.leaderId - 1 };
  }

  async pass(durationMs: number): Promise<void> {
    await this.cluster.run(durationMs);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Gives each node one fault, and each fault one node. */
  async suffer(): Promise<void> {
    const { cluster, random } = this;
    const first = this.anyNode();
    for (const [at, machine] of cluster.machines.entries()) {
      const fault = (first + at) % NODE_COUNT;
      if (fault === 0) cluster.crash(machine);
      else if (fault === 1) cluster.network.isolate(machine.address);
      else machine.process?.pause();
      await this.pass(between(random, 1000, 3500));
      cluster.network.heal();
      if (fault === 0) cluster.start(machine);
      else machine.process?.resume();
      await this.pass(between(random, 500, 1500));
    }
  }
}
