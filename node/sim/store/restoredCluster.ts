/** A new cluster, on its own virtual time, that begins with a copy of a run's bucket. */
import { assertDefined } from '../../../base/assert.ts';
import { SeededRandom } from '../../../base/system/random.ts';
import type { LoadedPoint } from '../../backup/restorePoints.ts';
import { neededSpans } from '../../backup/tailReader.ts';
import { loadBackup } from '../../restore/backupSource.ts';
import type { RestoreSource } from '../../restore/backupSource.ts';
import { previewRestore } from '../../restore/restore.ts';
import { partitionRecord } from '../../state/queries.ts';
import { MARGIN_IDS } from '../../state/schemas/idRanges.ts';
import type { Schemas } from '../../state/schemas/schemaTable.ts';
import { ACCOUNTS, Books } from '../bank/books.ts';
import type { Entry, Write } from '../bank/books.ts';
import type { BankWorld } from '../bank/kafkaCaller.ts';
import { Teller } from '../bank/teller.ts';
import { checkCut, checkTable, incompleteLogs } from '../checkers/cut.ts';
import type { OriginalEntry, Restored } from '../checkers/cut.ts';
import { CALM_MS_MAX } from '../calm.ts';
import { Violation } from '../history.ts';
import { SimClients } from '../simClients.ts';
import { SimCluster } from '../simCluster.ts';
import type { SimClusterOptions } from '../simCluster.ts';
import { SimClock, SimProcess } from '../simProcess.ts';
import { SIM_TIERING } from '../simStore.ts';
import {
  committedOffsets,
  eventually,
  newestMetadata,
  readLog,
  readLogs,
} from './administration.ts';
import type { Logs } from './administration.ts';
import { Bucket } from './bucket.ts';

/** Enough for the quorum of five replicas. */
const NODE_COUNT = 3;
/** More than fit into a segment of the accounts. */
const TOMBSTONE_COUNT = 31;

export interface BucketCopy {
  readonly objects: ReadonlyMap<string, Uint8Array>;
  readonly clusterId: string;
  /** The virtual time at which it was taken. */
  readonly atMs: number;
  /** By how much any wall clock had been ahead of the virtual time until then. */
  readonly wallOffsetsMs: readonly number[];
  /**
   * The virtual time before which it must have everything, whatever its backups claim; 0 under
   * faults.
   */
  readonly dueMs: number;
}

/** For the clocks of a cluster whose virtual time begins after the copy was taken. */
export function wallOffsetAfter({ wallOffsetsMs, atMs }: BucketCopy): number {
  return Math.max(...wallOffsetsMs) + Math.ceil(atMs);
}

/** The settings that restore its newest backup. */
export function sourceOf({ clusterId }: BucketCopy): RestoreSource {
  return { location: SIM_TIERING.location, clusterId, untilMs: null, holdsRetention: true };
}

/** A restore puts the markers that it owes at offsets where the original may have later records. */
function beforeOwedMarkers(logs: Logs, backup: LoadedPoint): Logs {
  const spans = neededSpans(backup);
  const cut = new Map(logs);
  for (const { segmentId } of backup.manifest.owed) {
    const segment = assertDefined(backup.state.segments.get(segmentId), 'The cut has it');
    const name = `${segment.topic}-${segment.partition}`;
    const log = logs.get(name);
    const to = spans.get(segmentId)?.to ?? segment.baseOffset;
    if (log !== undefined) cut.set(name, { ...log, end: Math.min(log.end, to) });
  }
  return cut;
}

export class RestoredCluster {
  readonly #copy: BucketCopy;
  readonly #bucket: Bucket;
  readonly #world: BankWorld;
  #logs: Logs = new Map();

  constructor(copy: BucketCopy, options: Pick<SimClusterOptions, 'seed' | 'tiering' | 'trace'>) {
    const { objects, clusterId } = copy;
    this.#copy = copy;
    const { store, checker } = (this.#bucket = new Bucket(options.seed));
    for (const [key, bytes] of objects) store.objects.set(key, bytes);
    checker.freeze(clusterId);
    const restore = sourceOf(copy);
    const cluster = new SimCluster({ ...options, nodeCount: NODE_COUNT, store, restore });
    for (const { wall } of cluster.machines) wall.offsetMs = wallOffsetAfter(copy);
    cluster.onFailed((_, { message }) => cluster.bugs.push(new Violation('Restorable', message)));
    this.#world = {
      cluster,
      clients: new SimClients(cluster),
      random: new SeededRandom(options.seed),
    };
  }

  /** Restores it, and checks that it is a cut. @param finals - What the original has in the end. */
  async check(original: readonly OriginalEntry[], finals: Logs): Promise<void> {
    const { cluster } = this.#world;
    await cluster.startAll(CALM_MS_MAX);
    const logs = (this.#logs = await readLogs(this.#world, 'Restorable'));
    const backup = await this.#loadBackup();
    checkCut(original, {
      logs: beforeOwedMarkers(logs, backup),
      incomplete: this.#incomplete(backup),
      offsets: committedOffsets(cluster),
      pointMs: this.#pointMs(),
    });
    for (const [log, { from }] of logs) {
      if (from > (finals.get(log)?.from ?? 0))
        throw new Violation('CutPrefix', `the restored ${log} begins only at ${from}`);
    }
    this.#bucket.check(cluster);
  }

  /** No id of the original gets another meaning, and without faults, none is lost. */
  checkSchemas(original: Schemas): void {
    const { schemas, nextId } = newestMetadata(this.#world.cluster).schemas;
    if (Math.abs(nextId - original.nextId) < MARGIN_IDS / 2)
      throw new Violation('SchemaIdUnique', `a restored cluster would assign id ${nextId} again`);
    for (const { id, fingerprint } of original.schemas.values()) {
      const restored = schemas.get(id);
      if (restored === undefined && this.#copy.dueMs > 0)
        throw new Violation('SchemaKept', `the backup lacks schema ${id}`);
      if ((restored?.fingerprint ?? fingerprint) !== fingerprint)
        throw new Violation('SchemaIdUnique', `schema ${id} is another one after a restore`);
    }
  }

  /** It takes writes at new offsets, compacts them with what it has restored, and tidies up. */
  async checkUsable(finals: Logs): Promise<void> {
    const { cluster } = this.#world;
    const { entries = [] } = this.#logs.get(ACCOUNTS.log) ?? {};
    if (entries.length === 0) return;
    const added = await cluster.settled(this.#deleteAccounts(entries));
    const first = added[0]?.offset ?? 0;
    if (first < (finals.get(ACCOUNTS.log)?.end ?? 0))
      throw new Violation('OffsetNeverReused', `a restored cluster uses offset ${first} again`);
    await eventually(cluster, 'GarbageRemoved', () => {
      const record = partitionRecord(newestMetadata(cluster), ACCOUNTS.topic, ACCOUNTS.partition);
      return (record?.compaction?.cleanOffset ?? 0) > first
        ? undefined
        : 'a restored topic is not compacted';
    });
    checkTable(
      [...entries, ...added],
      (await cluster.settled(readLog(this.#world, ACCOUNTS))).entries,
    );
    await this.#bucket.checkFreed(cluster);
  }

  async #deleteAccounts(entries: readonly Entry[]): Promise<Entry[]> {
    const writes = Array.from({ length: TOMBSTONE_COUNT }, (_, at): Write => ({
      to: ACCOUNTS,
      key: entries[3 * at]?.key ?? `unused-${at}`,
      value: null,
    }));
    const teller = new Teller(this.#world, null, 1);
    await teller.init();
    await teller.writeAlone(new Books().begin('deletion', writes, teller.caller.nowMs));
    return writes.map(({ to: { log }, offset = -1, key, value }) => ({ log, offset, key, value }));
  }

  #loadBackup(): Promise<LoadedPoint> {
    const { cluster } = this.#world;
    const source = sourceOf(this.#copy);
    const clock = new SimClock(cluster.scheduler, new SimProcess(), { offsetMs: 0 });
    const store = this.#bucket.store.open(source.location, cluster.scheduler, clock);
    return cluster.settled(loadBackup(store, source));
  }

  /** The logs that the restore's report names. Only faults excuse them. */
  #incomplete(backup: LoadedPoint): Restored['incomplete'] {
    const { cluster } = this.#world;
    if (newestMetadata(cluster).tiering.ancestors.at(-1)?.incompleteCount === 0) return new Map();
    const logs = incompleteLogs(previewRestore(backup, backup.atMs));
    if (this.#copy.dueMs === 0) return logs;
    throw new Violation(
      'CutComplete',
      `without faults, a cut lacks ${[...logs.keys()].join(', ')}`,
    );
  }

  /** The earliest virtual time at which some clock may have shown the backup's time. */
  #pointMs(): number {
    const { atMs, wallOffsetsMs, dueMs } = this.#copy;
    const { backupAtMs = 0 } = newestMetadata(this.#world.cluster).tiering.ancestors.at(-1) ?? {};
    const timesMs = wallOffsetsMs
      .map((offsetMs) => backupAtMs - offsetMs)
      .filter((each) => each >= 0);
    return Math.max(dueMs, Math.min(atMs, ...timesMs));
  }
}
