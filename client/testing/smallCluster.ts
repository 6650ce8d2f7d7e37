/** Real nodes on virtual time, and clients with the real encoders and tracer. */
import { SecuredNode } from '../../node/testing/securedNode.ts';
import { clientAddressOf } from '../../node/sim/simClients.ts';
import { SimClock, SimProcess } from '../../node/sim/simProcess.ts';
import { Client } from '../client.ts';
import type { ClientOptions } from '../clientOptions.ts';
import { systemWorld } from '../io/system.ts';
import { TextClient } from '../textClient.ts';
import type { ClientWorld } from '../world.ts';

export class SmallCluster extends SecuredNode {
  /** What the clients have warned of. */
  readonly warnings: string[] = [];
  #topicCount = 0;

  constructor(nodeCount = 1, metadataVoters = 1) {
    super('off', { nodeCount, config: { metadataVoters } });
  }

  client(options: Partial<ClientOptions> = {}, process = new SimProcess()): Client {
    const addresses = this.cluster.machines.map(clientAddressOf);
    return new Client(this.#worldOf(process), { addresses, ...options });
  }

  textClient(): TextClient {
    const [address = ''] = this.cluster.machines.map(clientAddressOf);
    return new TextClient(this.#worldOf(new SimProcess()), address, { timeoutMs: 15_000 });
  }

  #worldOf(process: SimProcess): ClientWorld {
    const { scheduler, random } = this.cluster;
    return {
      ...systemWorld(),
      lookUp: () => undefined,
      warn: (message) => void this.warnings.push(message),
      clock: new SimClock(scheduler, process, { offsetMs: 1_700_000_000_000 }),
      random: random.fork(),
      network: this.clients.streams.network(process),
    };
  }

  /** Returns a test that runs a program with its own client. */
  program(run: (client: Client) => Promise<void>): () => Promise<void> {
    return async () => {
      const client = this.client();
      await this.cluster.settled(run(client), 120_000).finally(() => client.abort());
    };
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.cluster.scheduler.schedule(durationMs, resolve));
  }

  /** Creates a topic with one batch of these values in each partition. */
  async topic(client: Client, ...partitions: (readonly string[])[]): Promise<string> {
    this.#topicCount += 1;
    const topic = `topic-${this.#topicCount}`;
    await client.admin.createTopic({ name: topic, partitions: partitions.length });
    for (const [partition, values] of partitions.entries()) {
      const producer = await client.producer({ topic, partition });
      await producer.sendValues(values);
      await producer.close();
    }
    return topic;
  }
}

/** The next values of a consumer, as text. */
export async function take(
  records: AsyncIterable<{ readonly value: unknown }>,
  count = Infinity,
): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of records) if (values.push(String(value)) === count) break;
  return values;
}
