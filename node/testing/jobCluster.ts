/** A simulated cluster whose queues are used through the library. */
import type { Client } from '../../client/client.ts';
import type { ProducerRecord } from '../../client/producer/producerRecord.ts';
import type { JobHandler } from '../../client/queue/queue.ts';
import type { QueueOptions } from '../../client/queue/queueOptions.ts';
import { utf8 } from '../../client/serializers.ts';
import type { SimProcess } from '../sim/simProcess.ts';
import { QueueCluster } from './queueCluster.ts';

type Options = Partial<QueueOptions<string, string>>;

export class JobCluster extends QueueCluster {
  readonly #clients: Client[] = [];

  /** The clients get the clock of the nodes. */
  constructor(seed: number) {
    super(seed);
    this.clientWall.offsetMs = this.cluster.machines[0]!.wall.offsetMs;
  }

  get wallMs(): number {
    return Math.floor(this.clock.wallMs());
  }

  /** Creates a topic with one partition, and a queue of the same name. */
  async jobs(options: Options = {}) {
    const { name: group } = await this.create({});
    const client = this.newClient();
    const text = { keyDeserializer: utf8(), valueDeserializer: utf8(), onError: () => undefined };
    const open = (more: Options = {}, own = client) =>
      this.wait(own.queue<string, string>({ topic: group, group, ...text, ...options, ...more }));
    await this.wait((await open()).close());
    const producer = await this.wait(client.producer({ topic: group }));
    return {
      group,
      admin: client.admin,
      send: (...records: ProducerRecord[]) =>
        this.wait(Promise.all(records.map((record) => producer.deliver(record)))),
      work: async (handler: JobHandler<string, string>, more?: Options, own?: Client) => {
        const queue = await open(more, own);
        void queue.run(handler);
        return queue;
      },
      status: async () => (await this.wait(client.admin.describeQueue(group))).partitions[0]!,
      share: () => this.metadata.shares.get({ group, topic: group, partition: 0 })!,
      moveLeader: () => this.#moveLeader(group),
    };
  }

  /** @param process - For a test that freezes or kills the client. */
  newClient(process?: SimProcess): Client {
    const client = this.library({}, undefined, process);
    this.#clients.push(client);
    return client;
  }

  abortClients(): void {
    for (const client of this.#clients.splice(0)) client.abort();
  }

  /** Kills the leader of a topic's first partition, and starts it again. */
  async #moveLeader(topic: string): Promise<void> {
    const machine = this.cluster.machines[(await this.placeOf(topic)).leader]!;
    this.cluster.crash(machine);
    await this.pass(3000);
    this.cluster.start(machine);
    await this.pass(2000);
  }
}
