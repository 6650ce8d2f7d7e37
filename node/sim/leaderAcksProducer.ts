/** A producer with `acks: 'leader'`, whose records a planned handover must keep (O6). */
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { isWalrusError } from '../../base/errors.ts';
import { between, pick } from '../../base/system/random.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { PIPELINED_TIMEOUT_MS } from './checkers/appendOrder.ts';
import { Violation } from './history.ts';
import type { PipeliningProducerOptions } from './pipeliningProducer.ts';
import { SimBinaryClient } from './simBinaryClient.ts';
import { clientAddressOf } from './simClients.ts';

const PAUSE_MS_MAX = 100;

type Options = Omit<PipeliningProducerOptions, 'idleMs' | 'acks'>;

export class LeaderAcksProducer {
  readonly #options: Options;
  readonly #acknowledged: string[] = [];
  #sentCount = 0;
  isDone = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Sends one batch at a time, each through any node. */
  start(): void {
    const { cluster, clients, random, topic, name, batchCount } = this.#options;
    this.isDone = this.#sentCount === batchCount;
    if (this.isDone) return;
    const value = `${name}${this.#sentCount}`;
    this.#sentCount += 1;
    const builder = new RecordBatchBuilder({ maxBytes: 1024 });
    builder.appendValue(encodeUtf8(value), 0);
    const request = { topic, partition: 0, timeoutMs: PIPELINED_TIMEOUT_MS };
    const address = clientAddressOf(pick(random, cluster.machines));
    const client = new SimBinaryClient(clients.streams, address);
    void client
      .call(APIS.Produce, { ...request, acks: 'leader', batches: builder.finish() })
      .then(
        () => this.#acknowledged.push(value),
        (error: unknown) => isWalrusError(error) || cluster.bugs.push(error),
      )
      .finally(() => {
        client.stream.end();
        cluster.scheduler.schedule(between(random, 0, PAUSE_MS_MAX), () => this.start());
      });
  }

  /** @throws {Violation} */
  check(log: readonly string[]): void {
    const lost = this.#acknowledged.find((value) => !log.includes(value));
    if (lost === undefined) return;
    throw new Violation('HandoverUnnoticed', `batch ${lost} with acks: 'leader' is lost`);
  }
}
