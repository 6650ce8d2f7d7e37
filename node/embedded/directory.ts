/**
 * What an embedded store keeps in the engine's catalog. Where a cluster stores the producers'
 * state, a segment has the name of its topic. A note is a replica without records that has the byte
 * 0xff there, which no UTF-8 text begins with, and then JSON (docs/internals/disk-format.md).
 *
 * A crash keeps a prefix of the changes. Notes are written at the end of the turn, or before the
 * next deletion, so no deletion survives without the note that allows it.
 */
import { concatBytes, decodeUtf8, encodeUtf8 } from '../../base/binary/bytes.ts';
import { offset, segmentId, type Offset } from '../../base/units.ts';
import type { Engine } from '../storage/engine.ts';
import { NOTES_FORMAT_VERSION } from '../storage/geometry.ts';
import type { StoredReplica } from '../storage/replica/replica.ts';
import type { CreateReplicaOptions } from '../storage/types.ts';
import type { EmbeddedRetention } from './retention.ts';

/** There are no other writers, so the token has nothing to distinguish. */
export const EMBEDDED_TOKEN = '0'.repeat(32);
const NOTE_TAG = Uint8Array.of(0xff);

export interface TopicState {
  readonly topic: string;
  readonly startOffset?: number;
  /** The records below it were synced, so a gap there is damage. */
  readonly sealedOffset?: number;
  readonly retention?: EmbeddedRetention;
  /** Its deletion has begun. */
  readonly isDeleted?: boolean;
}

export interface CursorState {
  readonly topic: string;
  readonly cursor: string;
  readonly offset: number;
}

export interface Note<State> {
  state: State;
  /** Null until it is first written. */
  replica: StoredReplica | null;
}

export interface CursorNote extends Note<CursorState> {
  /** The last commit, while it waits for the writes that were made before it. */
  pending?: { readonly offset: number } | null;
}

/** All that a store has of one topic. */
export interface TopicEntry {
  readonly note: Note<TopicState>;
  /** The oldest first. */
  readonly segments: StoredReplica[];
  readonly cursors: Map<string, CursorNote>;
}

export function encodeNote(state: unknown): Uint8Array {
  return concatBytes([NOTE_TAG, encodeUtf8(JSON.stringify(state))]);
}

/** Returns the state of a note, or the topic of a segment. */
export function decodeLabel(bytes: Uint8Array): TopicState | CursorState | string {
  if (bytes[0] !== NOTE_TAG[0]) return decodeUtf8(bytes);
  return JSON.parse(decodeUtf8(bytes.subarray(1))) as TopicState | CursorState;
}

export class Directory {
  /** By name. */
  readonly topics = new Map<string, TopicEntry>();
  onDeletion: () => void = () => undefined;
  readonly #engine: Engine;
  readonly #changed = new Set<Note<unknown>>();
  #lastId = 0;

  /** Loads all topics, and finishes the deletions that a crash has interrupted. */
  constructor(engine: Engine) {
    this.#engine = engine;
    for (const replica of engine.replicas()) {
      this.#lastId = replica.segmentId;
      this.#load(replica);
    }
    for (const entry of this.topics.values())
      if (entry.note.state.isDeleted === true) this.deleteTopic(entry);
  }

  #load(replica: StoredReplica): void {
    const state = decodeLabel(replica.producerSnapshot);
    if (typeof state === 'string') {
      this.#entryOf(state).segments.push(replica);
      return;
    }
    const entry = this.#entryOf(state.topic);
    if ('cursor' in state) entry.cursors.set(state.cursor, { state, replica });
    else Object.assign(entry.note, { state, replica });
  }

  #entryOf(topic: string): TopicEntry {
    return this.topics.getOrInsertComputed(topic, () => ({
      note: { state: { topic }, replica: null },
      segments: [],
      cursors: new Map(),
    }));
  }

  /** @throws {WalrusError} DISK_FULL, DISK_FAILED, SHUTTING_DOWN */
  createTopic(name: string): TopicEntry {
    const first = this.#engine.createReplica(this.#optionsOf(encodeUtf8(name), offset(0)));
    const entry = this.#entryOf(name);
    entry.segments.push(first);
    return entry;
  }

  addSegment({ note, segments }: TopicEntry, baseOffset: Offset): void {
    segments.push(this.#add(encodeUtf8(note.state.topic), baseOffset));
  }

  update<State>(note: Note<State>, fields: Partial<State>): void {
    note.state = { ...note.state, ...fields };
    this.#changed.add(note);
  }

  /** Passes the changed notes to the next group commit. */
  writeNotes(): void {
    if (this.#changed.size === 0) return;
    for (const note of this.#changed) {
      const bytes = encodeNote(note.state);
      if (note.replica) note.replica.replaceSnapshot(bytes);
      else note.replica = this.#add(bytes, offset(0));
    }
    this.#changed.clear();
  }

  /** @param isExplicit - The program has asked for it, so the records are erased soon. */
  deleteSegments(segments: readonly StoredReplica[], isExplicit = true): void {
    this.onDeletion();
    this.writeNotes();
    for (const { segmentId: id } of segments) {
      if (isExplicit) this.#engine.eraseSoon(id);
      this.#engine.deleteReplica(id);
    }
  }

  deleteNote(note: Note<unknown>): void {
    this.writeNotes();
    if (note.replica) this.#engine.deleteReplica(note.replica.segmentId);
  }

  deleteTopic({ note, segments, cursors }: TopicEntry): void {
    this.topics.delete(note.state.topic);
    this.writeNotes();
    if (note.replica !== null || segments.length + cursors.size > 1)
      this.update(note, { isDeleted: true });
    this.deleteSegments(segments);
    for (const each of [...cursors.values(), note]) this.deleteNote(each);
  }

  #add(label: Uint8Array, baseOffset: Offset): StoredReplica {
    this.#engine.raiseFormat(NOTES_FORMAT_VERSION);
    return this.#engine.addReplica(this.#optionsOf(label, baseOffset));
  }

  #optionsOf(producerSnapshot: Uint8Array, baseOffset: Offset): CreateReplicaOptions {
    this.#lastId += 1;
    return {
      segmentId: segmentId(this.#lastId),
      token: EMBEDDED_TOKEN,
      baseOffset,
      producerSnapshot,
    };
  }
}
