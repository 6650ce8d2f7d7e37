/** Reports delivery outcomes, in batches, to the nodes whose cursors supplied the records. */
import { isWalrusError } from '../../../base/errors.ts';
import type { Offset } from '../../../base/units.ts';
import { CONFIRM_DELIVERY } from '../../../protocol/peer/requests.ts';
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'rpc'>;

const CONFIRM_TIMEOUT_MS = 1000;
/** All attempts together take less time than the cursor waits. */
const TRY_COUNT_MAX = 3;

type Delivery = { readonly offset: Offset; readonly wasDelivered: boolean };

interface Batch {
  readonly address: string;
  readonly name: PartitionName;
  readonly deliveries: Delivery[];
}

export class Deliveries {
  readonly #context: Context;
  #batches = new Map<string, Batch>();
  #isFlushPlanned = false;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Queues an outcome for the cursor at `address`. It is sent at the end of the turn. */
  settle(address: string, name: PartitionName, delivery: Delivery): void {
    const key = `${address} ${name.topic}/${name.partition}`;
    const batch = this.#batches.getOrInsertComputed(key, () => ({ address, name, deliveries: [] }));
    batch.deliveries.push(delivery);
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    this.#context.clock.defer(() => {
      this.#isFlushPlanned = false;
      const batches = this.#batches;
      this.#batches = new Map();
      for (const ready of batches.values()) void this.#send(ready);
    });
  }

  /** If all attempts fail, the cursor redelivers the records. */
  async #send({ address, name, deliveries }: Batch): Promise<void> {
    const request = { ...name, deliveries };
    for (let tries = 1; tries <= TRY_COUNT_MAX; tries += 1) {
      try {
        await this.#context.rpc.call(address, CONFIRM_DELIVERY, request, CONFIRM_TIMEOUT_MS);
        return;
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        const { code } = error;
        this.#context.logger.log('info', 'cannot confirm a delivery', { address, code });
      }
    }
  }
}
