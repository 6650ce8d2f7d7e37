/**
 * Takes records from the shared cursors of other nodes (TakeNext). Each request acknowledges the
 * previous response, so the records of a lost response are redelivered before newer ones.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { NextRecord } from '../../../protocol/client/getNext.ts';
import { TAKE_NEXT } from '../../../protocol/peer/requests.ts';
import { Deliveries } from './deliveries.ts';
import type { CursorRecord } from './cursorRecord.ts';
import { asWalrusError } from '../../log/append/appender.ts';
import type { ServerContext } from '../../server/serverContext.ts';

type Context = ServerContext<'identity' | 'rpc' | 'storage'>;

/** How long another node may take to respond. */
const REQUEST_TIMEOUT_MS = 1000;

/** The outcome of a TakeNext request. */
export interface RemoteResult {
  readonly handed: readonly CursorRecord[];
  /** The partitions that are confirmed to have no more records. */
  readonly ended: ReadonlySet<number>;
  /** Why the request failed. */
  readonly failure: WalrusError | null;
}

export class RemoteCursors {
  readonly #context: Context;
  readonly #deliveries: Deliveries;
  /**
   * By topic and node: the last request whose response this node received and kept (TakeNext,
   * `received`).
   */
  readonly #received = new Map<string, Map<string, number>>();
  /** The number of the last request of this process. */
  #sequence = 0;

  constructor(context: Context) {
    this.#context = context;
    this.#deliveries = new Deliveries(context);
  }

  /** Forgets topics that no longer exist. */
  forgetAllBut(topics: ReadonlyMap<string, unknown>): void {
    for (const name of this.#received.keys()) {
      if (!topics.has(name)) this.#received.delete(name);
    }
  }

  #receivedOf(topic: string): Map<string, number> {
    return this.#received.getOrInsertComputed(topic, () => new Map<string, number>());
  }

  /**
   * Takes up to `count` records from the partitions of a topic that the node at an address leads.
   */
  async take(address: string, topic: string, count: number): Promise<RemoteResult> {
    const { rpc, identity, storage } = this.#context;
    // Until then, the next process would have the same boot epoch, and repeat these sequences.
    if (!storage.isRegistered) {
      const failure = new WalrusError('METADATA_UNAVAILABLE', 'This node is starting: try again');
      return { handed: [], ended: new Set(), failure };
    }
    const received = this.#receivedOf(topic);
    this.#sequence += 1;
    const sequence = this.#sequence;
    try {
      const request = {
        topic,
        maxCount: count,
        bootEpoch: identity.bootEpoch,
        sequence,
        received: received.get(address) ?? 0,
      };
      const { records, ended } = await rpc.call(address, TAKE_NEXT, request, REQUEST_TIMEOUT_MS);
      received.set(address, sequence);
      return {
        handed: records.map((each) => this.#from({ address, topic, sequence }, each)),
        ended: new Set(ended),
        failure: null,
      };
    } catch (error) {
      return { handed: [], ended: new Set(), failure: asWalrusError(error) };
    }
  }

  /** A record that another node's cursor has handed out. */
  #from(
    { address, topic, sequence }: { address: string; topic: string; sequence: number },
    record: NextRecord,
  ): CursorRecord {
    const { partition, offset: at } = record;
    return {
      ...record,
      settle: (wasDelivered) => {
        // The next request may overtake this report, so it must not acknowledge the response.
        const received = this.#receivedOf(topic);
        if (!wasDelivered && received.get(address) === sequence) received.delete(address);
        this.#deliveries.settle(address, { topic, partition }, { offset: at, wasDelivered });
      },
    };
  }
}
