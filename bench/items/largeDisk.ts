/** What a node needs to start on 4 TiB. The disk has a catalog and a checkpoint, but no records. */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import { PAGE_BYTES } from '../../base/system/disk.ts';
import { MIB } from '../../base/units.ts';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import type { NodeProcess } from '../../e2e/launcher/nodeProcess.ts';
import { CATALOG_PATH } from '../../node/storage/catalog/catalog.ts';
import { encodeCatalog } from '../../node/storage/catalog/catalogDraft.ts';
import type { ReplicaRecord } from '../../node/storage/catalog/replicaRecord.ts';
import { CHECKPOINT_PATH } from '../../node/storage/checkpoint/checkpoint.ts';
import { CATALOG_PROOF_POSITION } from '../../node/storage/checkpoint/checkpointHeader.ts';
import { SUMMARY_BYTES, writeSummary } from '../../node/storage/checkpoint/replicaSummary.ts';
import type { ReplicaSummary } from '../../node/storage/checkpoint/replicaSummary.ts';
import {
  ARENA_BYTES,
  ARENA_CHUNKS,
  CHUNK_BYTES,
  CHUNK_CLASS,
  arenaPath,
} from '../../node/storage/geometry.ts';
import {
  SUPERBLOCK_BYTES,
  SUPERBLOCK_PATH,
  decodeSuperblock,
} from '../../node/storage/identity/superblock.ts';
import { processorMs, readBytes, residentMebibytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

/** Each fills one arena. */
const REPLICA_COUNT = 16_384;
const RECORDS_PER_REPLICA = 500_000;

/** The replica in the arena of that number. Arena 0 stays the node's own. */
function replicaOf(number: number): ReplicaRecord {
  const blocks = Array.from({ length: ARENA_CHUNKS }, (_, chunk) => ({
    address: number * ARENA_BYTES + chunk * CHUNK_BYTES,
    blockClass: CHUNK_CLASS,
    boot: 1,
    count: number * ARENA_CHUNKS + chunk,
    end: CHUNK_BYTES,
  }));
  const token = number.toString(16).padStart(32, '0');
  const producerSnapshot = new Uint8Array(0);
  return { segmentId: number, token, baseOffset: 0, producerSnapshot, fenceEpoch: 0, blocks };
}

function summaryOf({ segmentId, blocks }: ReplicaRecord): ReplicaSummary {
  const { boot, count, end } = assertDefined(blocks.at(-1), 'A replica has blocks');
  return {
    state: 'sealed',
    segmentId,
    blockCount: blocks.length,
    boot,
    count,
    end,
    lastFramePosition: end - MIB,
    digestHigh: 0,
    digestLow: 0,
    tail: RECORDS_PER_REPLICA,
    sizeBytes: ARENA_BYTES,
    maxTimestamp: 0,
  };
}

/** Keeps the checkpoint's stamp, but not its proof of the old catalog. */
function writeCheckpoint(dataDir: string, replicas: readonly ReplicaRecord[]): void {
  const stored = fs.readFileSync(path.join(dataDir, SUPERBLOCK_PATH));
  const superblock = decodeSuperblock(stored.subarray(0, SUPERBLOCK_BYTES));
  const seed = crc32c(encodeUtf8(assertDefined(superblock, 'The disk is formatted').diskId));
  const file = path.join(dataDir, CHECKPOINT_PATH);
  const bytes = new Uint8Array(PAGE_BYTES + replicas.length * SUMMARY_BYTES);
  bytes.set(fs.readFileSync(file).subarray(0, CATALOG_PROOF_POSITION));
  for (const [index, replica] of replicas.entries())
    writeSummary(bytes.subarray(PAGE_BYTES + index * SUMMARY_BYTES), summaryOf(replica), seed);
  fs.writeFileSync(file, bytes);
}

function fill(dataDir: string): void {
  const replicas = Array.from({ length: REPLICA_COUNT }, (_, index) => replicaOf(index + 1));
  for (const { segmentId } of replicas) {
    const arena = path.join(dataDir, arenaPath(segmentId));
    fs.writeFileSync(arena, '', { flag: 'wx' });
    fs.truncateSync(arena, ARENA_BYTES);
  }
  fs.writeFileSync(path.join(dataDir, CATALOG_PATH), encodeCatalog(replicas).view());
  writeCheckpoint(dataDir, replicas);
}

async function measureStart(disk: string, cluster: Cluster, node: NodeProcess): Promise<Figure[]> {
  cluster.startNode(node, { isCreator: true });
  await cluster.waitUntilReady();
  const pid = assertDefined(node.pid, 'The node runs');
  const openCount = fs.readdirSync(`/proc/${pid}/fd`).length;
  const figures = [
    { label: `${disk}, read until it is ready`, unit: 'MB', values: [readBytes(pid) / 1e6] },
    { label: `${disk}, CPU time until then`, unit: 'ms', values: [processorMs(pid)] },
    { label: `${disk}, peak memory`, unit: 'MiB', values: [residentMebibytes(pid, 'VmHWM')] },
    { label: `${disk}, open files`, unit: 'files', values: [openCount] },
  ];
  await node.stop();
  return figures;
}

export const LARGE_DISK: Measurement = {
  kind: 'measurement',
  name: 'large-disk',
  title: 'the start of a node on a generated disk of 4 TiB',
  async measure(context: BenchContext): Promise<Figure[]> {
    const directory = fs.mkdtempSync(path.join(context.directory, 'large-'));
    const cluster = await Cluster.start({ directory, nodesCount: 1 });
    try {
      const node = assertDefined(cluster.nodes[0], 'The cluster has a node');
      await node.stop();
      const empty = await measureStart('empty', cluster, node);
      fill(node.dataDir);
      return [...empty, ...(await measureStart('4 TiB', cluster, node))];
    } finally {
      await cluster.remove();
    }
  },
};
