/** What one process of `walrus mirror` gets in a simulated cluster. */
import { WalrusError } from '../../../../base/errors.ts';
import type { MirrorChange } from '../../../../base/cluster/mirrors.ts';
import { AdminRequests } from '../../../../client/admin/adminRequests.ts';
import { settingsOf } from '../../../../client/clientOptions.ts';
import { ConnectionPool } from '../../../../client/net/pool.ts';
import { Destination } from '../../../../mirror/destination.ts';
import type { PartitionRef } from '../../../../mirror/destination.ts';
import { KafkaSource } from '../../../../mirror/kafka/kafkaSource.ts';
import { selectionOf } from '../../../../mirror/selection.ts';
import type { Sides } from '../../../../mirror/worker/sides.ts';
import type { ClientWorld } from '../../../../client/world.ts';
import { endOffsetOf } from '../../../../protocol/recordBatch.ts';
import type { BankWorld } from '../../bank/kafkaCaller.ts';
import { clientAddressOf } from '../../simClients.ts';
import { SimClock, SimProcess } from '../../simProcess.ts';
import { ModelCluster, ModelSource } from './modelSource.ts';

const REQUEST_TIMEOUT_MS = 15_000;

type Append = Parameters<Destination['append']>[1];

/** The network between all workers and the nodes. */
export class Wire {
  /** The appends to this topic time out, and are kept in `delayed`. */
  delayedTopic: string | null = null;
  readonly delayed: Append[] = [];
  readonly #sentTo = new Map<string, number>();

  /** The partition ends at or below this offset. */
  sentTo(topic: string, partition: number): number {
    return this.#sentTo.get(`${topic}/${partition}`) ?? 0;
  }

  sent({ topic, partition }: PartitionRef, end: number): void {
    this.#sentTo.set(`${topic}/${partition}`, Math.max(end, this.sentTo(topic, partition)));
  }
}

class WatchedDestination extends Destination {
  readonly #wire: Wire;

  constructor(world: ClientWorld, addresses: string[], wire: Wire) {
    super(world, { addresses, connectTimeoutMs: 1000 });
    this.#wire = wire;
  }

  override append(address: string, request: Append): Promise<void> {
    this.#wire.sent(request, endOffsetOf(request.batches));
    if (request.topic !== this.#wire.delayedTopic) return super.append(address, request);
    this.#wire.delayed.push(request);
    return Promise.reject(new WalrusError('TIMED_OUT', 'The append is delayed'));
  }

  override alter(...changes: readonly MirrorChange[]): Promise<void> {
    for (const each of changes) if (each.type === 'Advance') this.#wire.sent(each, each.to);
    return super.alter(...changes);
  }
}

export function simSides(
  { cluster, clients, random }: BankWorld,
  model: ModelCluster,
  wire = new Wire(),
): Sides & { readonly process: SimProcess } {
  const process = new SimProcess();
  const clock = new SimClock(cluster.scheduler, process, { offsetMs: 0 });
  const world = { clock, random, network: clients.streams.network(process) };
  const destination = new WatchedDestination(world, cluster.machines.map(clientAddressOf), wire);
  return {
    process,
    world,
    destination,
    source: new ModelSource(world, model),
    selection: selectionOf(),
  };
}

/** The same with another simulated cluster as the source. */
export function walrusSides(
  source: Omit<BankWorld, 'random'>,
  destination: BankWorld,
): ReturnType<typeof simSides> & Required<Pick<Sides, 'walrusSource'>> {
  const sides = simSides(destination, new ModelCluster());
  const world = { ...sides.world, network: source.clients.streams.network(sides.process) };
  const addresses = source.cluster.machines.map(clientAddressOf);
  const pool = new ConnectionPool(world, settingsOf({ addresses }));
  return {
    ...sides,
    source: new KafkaSource(world, { addresses }),
    walrusSource: new AdminRequests(world, pool, REQUEST_TIMEOUT_MS),
  };
}
