/** Tells the metadata leader through which protocols this node's clients write (ADR 0190). */
import type { Timer } from '../../../base/system/clock.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { innerMap } from '../../../base/innerMap.ts';
import { REPORT_PROTOCOLS } from '../../../protocol/peer/forwarding.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { PartitionName } from '../router.ts';

/** The pause between two reports. Without writes, there are none. */
const REPORT_INTERVAL_MS = 2000;

export class ProtocolMix {
  readonly #context: ServerContext;
  /** By topic and partition: Kafka's bytes less all others, since the last report. */
  readonly #balances = new Map<string, Map<number, number>>();
  #timer: Timer | null = null;

  constructor(context: ServerContext) {
    this.#context = context;
  }

  count({ topic, partition }: PartitionName, sizeBytes: number, isKafka: boolean): void {
    const { clock, limits } = this.#context;
    const balances = innerMap(this.#balances, topic);
    const change = isKafka && limits.alwaysRotateLeaders !== true ? sizeBytes : -sizeBytes;
    balances.set(partition, (balances.get(partition) ?? 0) + change);
    this.#timer ??= clock.setTimer(REPORT_INTERVAL_MS, () => this.#report());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #report(): void {
    const { rpc, metadata } = this.#context.parts;
    const topics = [...this.#balances].map(([topic, balances]) => ({
      topic,
      partitions: [...balances].map(([partition, balance]) => {
        return { partition, isKafka: balance > 0, excessBytes: Math.abs(balance) };
      }),
    }));
    this.#balances.clear();
    this.#timer = null;
    const address = metadata.leaderAddress;
    if (address === null) return;
    rpc.call(address, REPORT_PROTOCOLS, { topics }, REPORT_INTERVAL_MS).catch((error: unknown) => {
      if (!isWalrusError(error)) throw error; // only a hint, and further writes bring the next
    });
  }
}
