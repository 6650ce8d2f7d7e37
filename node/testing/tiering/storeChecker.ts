/** Checks the objects of a simulated store against the metadata that names them. */
import assert from 'node:assert/strict';
import { bytesEqual } from '../../../base/binary/bytes.ts';
import { MANIFEST, tailKey } from '../../backup/cutLayout.ts';
import { neededSpans } from '../../backup/tailReader.ts';
import { decodeChecked, decodeIndex, partKey, stampOf } from '../../tiering/layout.ts';
import { allPartitions } from '../../tiering/partitions.ts';
import type { SimStore } from '../../sim/simStore.ts';
import { applyCommand } from '../../state/apply.ts';
import { decodeCommand } from '../../state/codec/commandCodec.ts';
import { decodeSnapshot } from '../../state/codec/snapshotCodec.ts';
import type { MutableMetadata } from '../../state/mutableMetadata.ts';
import { remoteOf } from '../../state/tiering/remoteLog.ts';
import type { Metadata } from '../../state/types.ts';

/** Somebody else's, among the cluster's. */
const FOREIGN = 'not-ours';

/** Where an object's records of one partition end. */
export interface RecordsEnd {
  readonly topicId: number;
  readonly partition: number;
  readonly to: number;
}

export class StoreChecker {
  /** Whether a backup may lose an object with these records, as it does in a full store (C2). */
  mayLose: (ends: readonly RecordsEnd[]) => boolean = () => false;
  /** The snapshots that have lost such objects. */
  readonly trimmed = new Set<string>();
  /** By the key of a part. */
  readonly #partEnds = new Map<string, RecordsEnd[]>();
  /** By snapshot: what its newest cut needs of each tail. */
  readonly #tailEnds = new Map<string, Map<string, RecordsEnd[]>>();
  readonly #store: SimStore;
  readonly #violations: string[] = [];
  /** What each snapshot in the store names, with its cuts. */
  readonly #named = new Map<string, Set<string>>();
  /** The same snapshots, with the commands of their cuts applied. */
  readonly #states = new Map<string, MutableMetadata>();
  #frozen: string | null = null;

  constructor(store: SimStore) {
    this.#store = store;
    store.onChange = (key, bytes) => this.#onChange(key, bytes);
  }

  /** Adds an object that the cluster does not know, where it keeps its snapshots. */
  addForeign(clusterId: string): void {
    this.#store.objects.set(`sim/${clusterId}/backups/${FOREIGN}`, new Uint8Array(1));
  }

  /** From now on, the objects of this cluster must stay as they are. */
  freeze(clusterId: string): void {
    this.#frozen = clusterId;
  }

  /** No change has broken a rule, and the store has all that this state or a backup names. */
  check(metadata: Metadata): void {
    assert.deepEqual(this.#violations, []);
    for (const keys of [this.keysOf(metadata), ...this.#named.values()]) {
      assert.deepEqual(
        [...keys].filter((key) => !this.#store.objects.has(key)),
        [],
      );
    }
  }

  /** The objects of this cluster's partitions that nothing names. */
  unused(metadata: Metadata): string[] {
    const named = this.keysOf(metadata);
    return [...this.#store.objects.keys()].filter(
      (key) => key.includes(`${metadata.clusterId}/topics/`) && !named.has(key),
    );
  }

  /** The parts of all extents, those in pages too, in the order of their offsets. */
  keysOf(metadata: Metadata): Set<string> {
    const keys = new Set<string>();
    for (const { at, record } of allPartitions(metadata)) {
      const left = [...remoteOf(record).extents];
      for (let extent = left.shift(); extent !== undefined; extent = left.shift()) {
        const { clusterId } = metadata.tiering.ancestors[extent.lineage] ?? metadata;
        for (let part = 0; part < extent.partCount; part += 1) {
          const key = `sim/${partKey(clusterId, at, extent, part)}`;
          keys.add(key);
          this.#partEnds.set(key, [{ ...at, to: extent.to }]);
        }
        const page = this.#store.objects.get(`sim/${partKey(clusterId, at, extent, 0)}`);
        if (extent.level > 0 && page !== undefined) left.unshift(...decodeIndex(page).extents);
      }
    }
    return keys;
  }

  #onChange(key: string, bytes: Uint8Array | undefined): void {
    const before = this.#store.objects.get(key);
    if (
      key.endsWith(FOREIGN) ||
      (key.includes(this.#frozen ?? FOREIGN) && !key.endsWith(`/ancestors/${this.#frozen}`))
    )
      this.#violations.push(`${key} is not the cluster's`);
    if (bytes === undefined) {
      this.#onDeletion(key);
      return;
    }
    if (before !== undefined && !bytesEqual(before, bytes)) this.#violations.push(`${key} changes`);
    if (key.includes('/cuts/')) this.#onManifest(key, bytes);
    else if (key.includes('/backups/') && stampOf(key) !== null) this.#onSnapshot(key, bytes);
  }

  #onDeletion(key: string): void {
    for (const each of [this.#named, this.#states, this.#tailEnds, this.trimmed]) each.delete(key);
    for (const [snapshot, keys] of this.#named) {
      if (!keys.delete(key)) continue;
      const ends = key.includes('/tails/')
        ? (this.#tailEnds.get(snapshot)?.get(key) ?? [])
        : this.#partEnds.get(key);
      if (ends !== undefined && this.mayLose(ends)) this.trimmed.add(snapshot);
      else this.#violations.push(`${key} is deleted, but a backup names it`);
    }
  }

  #onSnapshot(key: string, bytes: Uint8Array): void {
    const state = decodeSnapshot(bytes);
    const folder = `${key.replace('/backups/', '/cuts/')}/`;
    const cuts = [...this.#store.objects.keys()].filter((each) => each.startsWith(folder)).sort();
    this.#states.set(key, state);
    this.#named.set(key, cuts.length === 0 ? this.keysOf(state) : new Set());
    for (const cut of cuts) this.#onManifest(cut, this.#store.objects.get(cut)!);
  }

  /** A cut can be restored from now on, or once its snapshot is there. */
  #onManifest(key: string, bytes: Uint8Array): void {
    const snapshot = key.slice(0, key.lastIndexOf('/')).replace('/cuts/', '/backups/');
    const state = this.#states.get(snapshot);
    const named = this.#named.get(snapshot);
    if (state === undefined || named === undefined) return;
    const { entries, tails, spans } = decodeChecked(MANIFEST, bytes, 'manifest');
    for (const { index, command } of entries)
      if (index > state.lastApplied) applyCommand(state, index, decodeCommand(command));
    const home = key.slice(0, key.indexOf('/'));
    const point = { clusterId: state.clusterId, state, manifest: { spans } };
    const ends = [...neededSpans(point).values()].map((span) => {
      const { topic, partition } = span.segment;
      return { ...span, partition, topicId: state.topics.get(topic)!.topicId };
    });
    const tailEnds = new Map<string, RecordsEnd[]>();
    this.#tailEnds.set(snapshot, tailEnds);
    for (const tail of tails) {
      const each = `${home}/${tailKey(state.clusterId, tail)}`;
      tailEnds.set(
        each,
        ends.filter(({ firstCut, lastCut }) => firstCut <= tail.cut && tail.cut <= lastCut),
      );
      if (!this.#store.objects.has(each)) this.#violations.push(`${key} lacks its tail ${each}`);
      named.add(each);
    }
    for (const each of [key, ...this.keysOf(state)]) named.add(each);
  }
}
