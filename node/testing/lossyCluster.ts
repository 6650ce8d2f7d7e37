/** A simulated cluster that loses more disks than its topics can survive. */
import { offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { Api } from '../../protocol/client/codec.ts';
import type { FetchResult } from '../../protocol/client/fetch.ts';
import type { LostRange } from '../../protocol/client/lostRecords.ts';
import type { Machine } from '../sim/simCluster.ts';
import { segmentContaining } from '../state/queries.ts';
import type { ReplicaPlace, SegmentRecord } from '../state/types.ts';
import { TieredCluster } from './tiering/tieredCluster.ts';

const SETTLE_MS = 6000;

export class LossyCluster extends TieredCluster {
  /** All nodes vote, so that the metadata survives the loss of a minority. */
  static async of(nodeCount: number): Promise<LossyCluster> {
    const world = await new LossyCluster({
      nodeCount,
      config: { metadataVoters: nodeCount },
    }).start();
    await world.until(() => world.parts.raft.status().configuration.voters.length === nodeCount);
    return world;
  }

  segmentAt(topic: string, at: number): SegmentRecord {
    return segmentContaining(this.metadata, { topic, partition: 0 }, offset(at))!;
  }

  machineOf({ nodeId }: ReplicaPlace): Machine {
    return this.machine(nodeId - 1);
  }

  /** Empties these disks at once, and starts their nodes again. */
  async lose(places: readonly ReplicaPlace[], meanwhile?: () => void): Promise<void> {
    const machines = places.map((place) => this.machineOf(place));
    for (const machine of machines) {
      this.cluster.crash(machine);
      machine.disk.wipe();
      machine.replaceDisk = true;
    }
    meanwhile?.();
    for (const machine of machines) this.cluster.start(machine);
    await this.until(() => machines.every(({ isServing }) => isServing));
    await this.cluster.run(SETTLE_MS);
  }

  /** Sends a request as a client does. */
  call<Request, Response>(api: Api<Request, Response>, request: Request): Promise<Response> {
    return this.wait(this.binary().call(api, request));
  }

  async listLost(topic: string | null = null): Promise<readonly LostRange[]> {
    return (await this.ask(APIS.ListLostRecords, { topic, ignoreBackup: false })).ranges;
  }

  async accept(ranges: readonly LostRange[]): Promise<readonly LostRange[]> {
    return (await this.ask(APIS.AcceptLoss, { ranges, ignoreBackup: false })).ranges;
  }

  /** The result of a consumer's second attempt. */
  async refetch(topic: string, from: number, pauseMs = 500): Promise<FetchResult | undefined> {
    const partitions = [{ topic, partition: 0, offset: offset(from) }];
    const request = { partitions, maxBytes: 1000, minBytes: 1, maxWaitMs: 0, isCommitted: true };
    await this.wait(this.binary().call(APIS.Fetch, request));
    await this.cluster.run(pauseMs);
    return (await this.wait(this.binary().call(APIS.Fetch, request))).results[0];
  }
}
