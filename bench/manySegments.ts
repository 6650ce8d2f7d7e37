/**
 * Gives the disk of a stopped one-node cluster many topics and segments, without closing them one
 * by one: the replicas are written through the storage engine, and the commands are applied to the
 * metadata, which becomes a snapshot of the Raft log.
 */
import { concatBytes } from '../base/bytes.ts';
import { crc32c } from '../base/crc32c.ts';
import type { Disk } from '../base/disk.ts';
import { logIndex, offset, segmentId } from '../base/units.ts';
import type { Offset, SegmentId } from '../base/units.ts';
import { RealClock } from '../node/io/realClock.ts';
import { RealDisk } from '../node/io/realDisk.ts';
import { RealRandom } from '../node/io/realRandom.ts';
import { RaftLog } from '../node/raft/log/raftLog.ts';
import { ProducerStates } from '../node/replication/producerStates.ts';
import { encodeCommand } from '../node/state/codec/commandCodec.ts';
import type { Command, OpenPlan } from '../node/state/commands.ts';
import { MetadataStateMachine } from '../node/state/metadataStateMachine.ts';
import { openStorage } from '../node/storage/engine.ts';
import type { Engine } from '../node/storage/engine.ts';
import { STORAGE_DIRECTORY } from '../node/storage/geometry.ts';
import { makeBatch } from '../node/storage/testing/batches.ts';

const RECORDS_PER_SEGMENT = 2;
/** The settings of a node that leaves such segments unmerged while it is measured. */
export const UNMERGED = ['--compaction-interval', '1h'];
/** What a leader begins with that knows of no producers. */
const PRODUCERS = new ProducerStates().encode();
/** How many new replicas are synced together. */
const GROUP_COUNT = 1000;

export interface Wanted {
  readonly topics: number;
  readonly segmentsPerTopic: number;
}

export async function addSegments(dataDir: string, wanted: Wanted): Promise<void> {
  const disk = new RealDisk(dataDir);
  const storage = openStorage({ disk, clock: new RealClock(), random: new RealRandom() });
  const log = new RaftLog({ disk, directory: 'raft' });
  try {
    await new Filling(storage, log).run(wanted);
  } finally {
    log.close();
    await storage.close();
  }
  syncFiles(disk);
}

/** The last marks are written without a sync, and the start of the node would pay for it. */
function syncFiles(disk: Disk): void {
  for (const name of disk.list(STORAGE_DIRECTORY)) {
    const file = disk.open(`${STORAGE_DIRECTORY}/${name}`);
    file.sync();
    file.close();
  }
}

class Filling {
  readonly #storage: Engine;
  readonly #log: RaftLog;
  readonly #machine = new MetadataStateMachine();
  #index: number;

  constructor(storage: Engine, log: RaftLog) {
    this.#storage = storage;
    this.#log = log;
    const { persisted, snapshotData } = log.recovered;
    if (snapshotData !== null) this.#machine.restore(log.baseIndex, snapshotData);
    this.#index = log.baseIndex;
    for (const { type, payload } of log.entries(logIndex(log.baseIndex + 1), log.lastIndex)) {
      this.#index += 1;
      if (type === 'Command') this.#machine.apply(logIndex(this.#index), payload);
    }
    if (persisted.hardState.currentTerm === 0) throw new Error('the node has never led');
  }

  async run({ topics, segmentsPerTopic }: Wanted): Promise<void> {
    for (let i = 0; i < topics; i += 1) {
      let id = this.#machine.metadata.nextSegmentId;
      const replication = { replicas: 1, ackQuorum: 1 };
      const plans = [this.#plan(id)];
      this.#apply({ type: 'CreateTopic', name: `topic-${i}`, replication, plans, nowMs: 1 });
      for (let count = 1; count < segmentsPerTopic; count += 1) id = this.#close(id);
      this.#write(id, offset((segmentsPerTopic - 1) * RECORDS_PER_SEGMENT));
      if (i % Math.ceil(GROUP_COUNT / segmentsPerTopic) === 0) await this.#flush();
    }
    await this.#flush();
    this.#saveSnapshot();
  }

  #plan(id: SegmentId): OpenPlan {
    const [disk] = this.#machine.metadata.disks.values();
    if (disk === undefined) throw new Error('the node is not registered');
    const { nodeId, diskId, bootEpoch: leaderBootEpoch } = disk;
    const leader = { nodeId, diskId };
    return { token: tokenOf(id), leader, leaderBootEpoch, ensemble: [leader] };
  }

  /** Writes a segment and seals it. @returns the next one */
  #close(id: SegmentId): SegmentId {
    const segment = this.#machine.metadata.segments.get(id);
    if (segment === undefined) throw new Error(`there is no segment ${id}`);
    const { endOffset, digest } = this.#write(id, segment.baseOffset);
    const next = this.#machine.metadata.nextSegmentId;
    this.#apply({
      type: 'SealAndOpen',
      segmentId: id,
      expected: { state: 'OPEN', token: segment.token },
      endOffset,
      digest,
      replicas: segment.ensemble,
      lossy: null,
      next: this.#plan(next),
      nowMs: 2,
    });
    return next;
  }

  #write(id: SegmentId, baseOffset: Offset): { endOffset: Offset; digest: string } {
    const token = tokenOf(id);
    const options = { segmentId: segmentId(id), token, baseOffset, producerSnapshot: PRODUCERS };
    const replica = this.#storage.createReplica(options);
    const batch = makeBatch(baseOffset, { count: RECORDS_PER_SEGMENT, bytes: 100 });
    const endOffset = replica.append(batch, { token, epoch: 0 });
    return { endOffset, digest: replica.digestAt(endOffset) ?? '' };
  }

  #apply(command: Command): void {
    this.#index += 1;
    const result = this.#machine.apply(logIndex(this.#index), encodeCommand(command));
    if (!result.ok) throw new Error(`${command.type}: ${result.message}`);
  }

  #flush(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#storage.flush((error) => (error === null ? resolve() : reject(error)));
    });
  }

  #saveSnapshot(): void {
    const { persisted } = this.#log.recovered;
    const entries = [...persisted.entries];
    const at = entries.findLastIndex(({ configuration }) => configuration !== null);
    const configuration = entries[at]?.configuration ?? persisted.snapshot?.configuration;
    if (configuration === undefined) throw new Error('the Raft log has no configuration');
    const data = concatBytes([...this.#machine.snapshot()]);
    const info = {
      index: logIndex(this.#index),
      term: persisted.hardState.currentTerm,
      configuration,
      configurationIndex: logIndex(this.#log.baseIndex + at + 1),
      sizeBytes: data.length,
      checksum: crc32c(data),
    };
    this.#log.saveSnapshot(info, data);
    this.#log.restartAfter(info);
  }
}

function tokenOf(id: SegmentId): string {
  return id.toString(16).padStart(32, '0');
}
