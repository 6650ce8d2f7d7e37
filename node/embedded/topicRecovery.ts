/**
 * Tells a crash from damage when a store is opened. Records that were never acknowledged are cut
 * off at the first gap. Below that, nothing is erased, and no offset is used again.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { offset } from '../../base/units.ts';
import type { ArenaSet } from '../storage/space/arenaSet.ts';
import type { CatalogState } from '../storage/catalog/catalog.ts';
import type { StoredReplica } from '../storage/replica/replica.ts';
import type { ReplicaRecord } from '../storage/catalog/replicaRecord.ts';
import { decodeLabel, type Directory, type TopicEntry } from './directory.ts';
import type { FoundEnds } from './endsFile.ts';
import { Salvage } from './salvage.ts';

interface Evidence {
  readonly segments: ReplicaRecord[];
  /** All records below it were acknowledged. */
  provenEnd: number;
  /** Whether no later ones were. */
  isExact: boolean;
}

export class TopicRecovery {
  readonly #ends: FoundEnds;
  readonly #topics = new Map<string, Evidence>();

  constructor(ends: FoundEnds) {
    this.#ends = ends;
  }

  /** For the engine, before it recovers the segments. */
  provenTails(state: CatalogState): Map<number, number> {
    for (const record of [...state.values()].sort((a, b) => a.segmentId - b.segmentId))
      this.#learn(record);
    const tails = new Map<number, number>();
    for (const { segments, provenEnd } of this.#topics.values()) {
      for (const [index, { segmentId }] of segments.entries())
        tails.set(segmentId, Math.min(provenEnd, segments[index + 1]?.baseOffset ?? Infinity));
    }
    return tails;
  }

  #learn(record: ReplicaRecord): void {
    const label = decodeLabel(record.producerSnapshot);
    const name = typeof label === 'string' ? label : label.topic;
    const topic = this.#topics.getOrInsertComputed(name, () => ({
      segments: [],
      provenEnd: 0,
      isExact: false,
    }));
    let end: number | undefined;
    if (typeof label === 'string') {
      topic.segments.push(record);
      end = this.#ends.find(name, record.segmentId);
      if (end !== undefined) topic.isExact = this.#ends.isExact;
    } else if ('sealedOffset' in label) end = label.sealedOffset;
    topic.provenEnd = Math.max(topic.provenEnd, end ?? 0);
  }

  /** Leaves the topic with an undamaged last segment, and returns its end. */
  recover(directory: Directory, arenas: ArenaSet, entry: TopicEntry): number {
    const { note, segments, cursors } = entry;
    const evidence = assertDefined(this.#topics.get(note.state.topic), 'A topic is in the catalog');
    // A crash may have torn the end of a segment, and kept the next one.
    const gap = segments.findIndex(({ baseOffset }, index) => {
      const before = segments[index - 1];
      return before?.damage === null && before.tail < baseOffset;
    });
    assert(
      (segments[gap]?.baseOffset ?? Infinity) > evidence.provenEnd,
      'No acknowledged record is dropped',
    );
    // The newest first, so that a second crash leaves no gap of its own.
    if (gap >= 0) directory.deleteSegments(segments.splice(gap).reverse());
    const last = assertDefined(segments.at(-1), 'A topic has a segment');
    const end = last.damage ? this.#findEnd(arenas, last, evidence) : last.tail;
    // The start has synced everything. This comes first, so the next start finds the same damage.
    if (end > (note.state.sealedOffset ?? 0)) directory.update(note, { sealedOffset: end });
    directory.writeNotes();
    if (last.damage) directory.addSegment(entry, offset(end));
    // Without syncs, a note may have outlived the records that it refers to.
    if ((note.state.startOffset ?? 0) > end) directory.update(note, { startOffset: end });
    for (const cursor of cursors.values())
      if (cursor.state.offset > end) directory.update(cursor, { offset: end });
    return end;
  }

  /** If the end itself is lost and unknown, this skips as many offsets as may have been used. */
  #findEnd(arenas: ArenaSet, last: StoredReplica, { provenEnd, isExact }: Evidence): number {
    const { nextOffset, isCut, spareCount } = new Salvage(arenas, last.record).findEnd();
    const isUnknown = !isExact && (isCut || provenEnd > nextOffset);
    return Math.max(provenEnd, isUnknown ? nextOffset + spareCount : nextOffset);
  }
}
