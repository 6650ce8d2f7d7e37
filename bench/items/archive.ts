/**
 * A node whose remote logs have a million segments. Their extents are folded as a node folds them,
 * and written into its metadata. The objects do not exist: a start reads none.
 */
import fs from 'node:fs';
import path from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { randomHex } from '../../base/system/random.ts';
import { GIB, KIB, MIB, logIndex, offset, segmentId } from '../../base/units.ts';
import { RealDisk } from '../../node/io/realDisk.ts';
import { RealRandom } from '../../node/io/realRandom.ts';
import { readMetadata, replaceMetadata } from '../../node/rescue/storedMetadata.ts';
import { pageOf } from '../../node/tiering/runStep.ts';
import { OBJECT_SIZES } from '../../node/tiering/settings.ts';
import { foldable } from '../../node/tiering/steps.ts';
import { evictOldest } from '../../node/state/tiering/evictions.ts';
import type { Extent } from '../../node/state/tiering/fields.ts';
import { updateRemote } from '../../node/state/tiering/garbage.ts';
import { positionAfter } from '../../node/state/tiering/remoteLog.ts';
import { Cluster } from '../cluster.ts';
import { addTopics } from '../manySegments.ts';
import { waitFor } from '../processes.ts';
import type { Measurement } from '../types.ts';

const PARTITION_COUNT = 1000;
const SEGMENT_COUNT = 1000;

/** The extents of segments with one record each. */
function foldedExtents(): Extent[] {
  const extents: Extent[] = [];
  const random = new RealRandom();
  const foldNext = (): readonly Extent[] | null => foldable(extents, OBJECT_SIZES.pageLength);
  for (let at = 0; at < SEGMENT_COUNT; at += 1) {
    extents.push({
      lineage: 0,
      from: offset(at),
      to: offset(at + 1),
      objectId: randomHex(random, 8),
      partCount: 128,
      level: 0,
      indexAt: MIB,
      indexBytes: 45 * KIB,
      indexCrc: random.uint32(),
      sizeBytes: GIB,
      segmentCount: 1,
      maxTimestampMs: Date.now(),
      openedAtMs: Date.now(),
      sealedAtMs: Date.now(),
      originId: segmentId(1),
      digest: randomHex(random, 8),
      isCompacted: false,
    });
    for (let run = foldNext(); run !== null; run = foldNext()) {
      const page = pageOf(run);
      extents.splice(positionAfter(extents, page.from), run.length, page);
    }
  }
  return extents;
}

async function archive(dataDir: string): Promise<void> {
  const segments = [SEGMENT_COUNT, 1, 1].map((count) => ({
    batchCount: 1,
    count,
    bytes: 1,
    isMerged: false,
  }));
  await addTopics(dataDir, [{ name: 'archive', partitions: PARTITION_COUNT, segments }]);
  const disk = new RealDisk(dataDir);
  const { state, configuration, lastIndex } = readMetadata(disk);
  const extents = foldedExtents();
  for (const record of state.topics.get('archive')?.partitions ?? []) {
    updateRemote(record, { extents });
    evictOldest(state, record, 1);
  }
  state.lastApplied = logIndex(lastIndex + 1);
  replaceMetadata(disk, state, assertDefined(configuration.voters[0], 'The node votes'));
}

export const ARCHIVE: Measurement = {
  kind: 'measurement',
  name: 'tiering-start',
  title: `one node with ${SEGMENT_COUNT} archived segments in each of ${PARTITION_COUNT} partitions`,
  async measure({ directory, rounds }) {
    const store = path.join(directory, 'archive-store');
    const cluster = await Cluster.start(path.join(directory, 'archive'), 1, [
      '--object-store',
      store,
    ]);
    const untilArchived = (count: number): Promise<void> =>
      waitFor('the node uses its store', 60_000, async () => {
        const { tiering } = await cluster.status(1);
        return tiering?.isEnabled === true && tiering.remoteSegments >= count;
      });
    const times: number[] = [];
    const heaps: number[] = [];
    try {
      await untilArchived(0);
      for (let round = 0; round < rounds; round += 1) {
        await cluster.kill(1);
        if (round === 0) await archive(cluster.dataDirOf(1));
        const startMs = performance.now();
        cluster.startNode(1);
        await cluster.untilReady(1);
        times.push(performance.now() - startMs);
        await untilArchived(PARTITION_COUNT * SEGMENT_COUNT);
        heaps.push(await cluster.heapMebibytes(1));
      }
    } finally {
      await cluster.end();
      fs.rmSync(store, { recursive: true, force: true });
    }
    return [
      { label: 'from the start until ready', unit: 'ms', values: times, limit: 5000 },
      { label: 'the whole heap, with garbage', unit: 'MiB', values: heaps, limit: 200 },
    ];
  },
};
