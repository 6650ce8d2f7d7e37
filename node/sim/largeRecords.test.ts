/**
 * Records that are larger than a chunk of the disk live as others do: replicated, recovered,
 * repaired, read everywhere.
 */
import { expect } from '@jest/globals';
import { isWalrusError } from '../../base/errors.ts';
import { testInFull } from '../../base/testing/testInFull.ts';
import { MIB, offset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { batchSizeOf } from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { firstBadCopy } from './checkers/copiesWhole.ts';
import { batchSpots, rotBody } from './copyRot.ts';
import { SimBinaryClient } from './simBinaryClient.ts';
import { SimClients, clientAddressOf } from './simClients.ts';
import { SimCluster } from './simCluster.ts';

const CONFIG = {
  metadataVoters: 3,
  maxSegmentEntries: 1_000_000,
  maxSegmentBytes: 64 * MIB,
  maxSegmentAgeMs: 3_600_000,
};
const LIMITS = { maxFrameBytes: 8 * MIB, maxConnectionInFlightBytes: 8 * MIB };
const SIZES = [10, 7 * MIB, 20, 5 * MIB, 30];

function batchOf(sizeBytes: number): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 8 * MIB });
  builder.appendValue(new Uint8Array(sizeBytes).fill(sizeBytes % 251), 1000);
  return builder.finish();
}

async function sizesThrough(client: SimBinaryClient): Promise<number[]> {
  const sizes: number[] = [];
  for (let from = offset(0); sizes.length < SIZES.length;) {
    const partitions = [{ topic: 't', partition: 0, offset: from }];
    const request = { maxWaitMs: 1000, minBytes: 1, maxBytes: 1000, partitions };
    const [result] = (await client.call(APIS.Fetch, request)).results;
    if (result === undefined || isWalrusError(result)) throw result ?? new Error('no result');
    for (let at = 0; at < result.batches.length; at += batchSizeOf(result.batches, at)) {
      sizes.push(batchSizeOf(result.batches, at));
    }
    from = result.nextOffset;
  }
  return sizes;
}

testInFull(
  'records of several MiB outlive their leader and a damaged replica, and are read through every node',
  async () => {
    const cluster = new SimCluster({ seed: 1, nodeCount: 4, config: CONFIG });
    const clients = new SimClients(cluster, LIMITS);
    await cluster.startAll();
    const clientOf = (at: number): SimBinaryClient =>
      new SimBinaryClient(clients.streams, clientAddressOf(cluster.machines[at]!));
    const creating = clientOf(0).call(APIS.CreateTopic, {
      name: 't',
      partitions: 1,
      ifNotExists: false,
    });
    await cluster.settled(creating);
    await cluster.run(1000);
    const batches = SIZES.map(batchOf);
    for (const [at, batch] of batches.entries()) {
      const request = {
        topic: 't',
        partition: 0,
        acks: 'quorum',
        timeoutMs: 5000,
        batches: batch,
      } as const;
      await cluster.settled(clientOf(at % 4).call(APIS.Produce, request));
    }
    const first = [...cluster.machines[0]!.parts!.metadata.state.segments.values()][0]!;
    const leader = cluster.machines[first.leader.nodeId - 1]!;
    cluster.kill(leader);
    const other = cluster.machines.find((machine) => machine !== leader)!;
    const segment = () => other.parts!.metadata.state.segments.get(first.segmentId)!;
    await cluster.runUntil(() => segment().state === 'SEALED', 20_000);
    cluster.start(leader);
    await cluster.runUntil(() => firstBadCopy(cluster) === null, 30_000);
    const holder = cluster.machines[segment().ensemble[0]!.nodeId - 1]!;
    rotBody(holder, batchSpots(holder, first.segmentId)[1]!);
    await cluster.runUntil(() => firstBadCopy(cluster) === null, 60_000);
    const expected = batches.map(({ length }) => length);
    for (const at of cluster.machines.keys()) {
      expect(await cluster.settled(sizesThrough(clientOf(at)))).toEqual(expected);
    }
  },
);
