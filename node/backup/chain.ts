/**
 * One backup while it is written: a snapshot, and then a manifest for each cut with the commands
 * since the last. The snapshot is uploaded after the first manifest, so nobody restores it alone.
 */
import { assert } from '../../base/assert.ts';
import { SLICE_COUNT, inTurns, visitEach } from '../../base/scheduling/sliced.ts';
import { MIB } from '../../base/units.ts';
import type { LogIndex } from '../../base/units.ts';
import type { Propose } from '../metadata/types.ts';
import type { CommandType } from '../state/commands.ts';
import type { MetadataStateMachine } from '../state/metadataStateMachine.ts';
import type { Backup, Garbage } from '../state/tiering/fields.ts';
import { backupKeys, encodeChecked, encodeTombstones } from '../tiering/layout.ts';
import type { TieringContext } from '../tiering/settings.ts';
import type { Stores } from '../tiering/stores.ts';
import type { Coverage } from './coverage.ts';
import { MANIFEST, cutKey } from './cutLayout.ts';
import type { CutName, Manifest } from './cutLayout.ts';
import type { Gathered } from './gatherCut.ts';

/** Beyond these, a new snapshot is taken: the commands in memory, and what a restore replays. */
const WAITING_BYTES_MAX = 32 * MIB;
const CUT_COUNT_MAX = 720;
/** The memory of an entry besides its command. */
const ENTRY_BYTES = 200;
/** Commands that are no reason for a manifest. */
const HOUSEKEEPING: readonly CommandType[] = ['Cut', 'FinishBackup', 'ForgetBackup'];

export interface ChainOptions extends TieringContext {
  readonly stores: Stores;
  readonly stateMachine: Pick<MetadataStateMachine, 'snapshot' | 'onCommand'>;
}

type Entry = Manifest['entries'][number] & { readonly isNews: boolean };

export class Chain {
  readonly backup: Backup;
  /** Whether cuts follow its first one. Otherwise it misses the commands after it is finished. */
  readonly isContinuous: boolean;
  /** Those whose manifests the store has. */
  readonly cuts: CutName[] = [];
  readonly #options: ChainOptions;
  /** Until the backup is finished. */
  #base: { readonly slices: Promise<Uint8Array[]>; readonly tombstones: readonly Garbage[] } | null;
  #after: LogIndex;
  #entries: Entry[] = [];
  #waitingBytes = 0;
  #isManifestRequired = false;

  /** Takes the snapshot. Every later command must be passed to `record`. */
  constructor(options: ChainOptions, backup: Backup, isContinuous: boolean) {
    this.isContinuous = isContinuous;
    this.#options = options;
    this.backup = backup;
    const { garbage, lastApplied } = options.metadata.state;
    const slices: Uint8Array[] = [];
    const encoding = visitEach(
      options.stateMachine.snapshot(),
      (slice) => slices.push(slice),
      () => SLICE_COUNT,
    );
    this.#base = {
      slices: inTurns(options.clock, encoding).then(() => slices),
      tombstones: garbage.filter(({ droppedAt }) => droppedAt < backup.index),
    };
    this.#after = lastApplied;
  }

  get isFinished(): boolean {
    return this.#base === null;
  }

  /** Whether it takes no further cut. */
  get isFull(): boolean {
    return this.#waitingBytes > WAITING_BYTES_MAX || this.cuts.length >= CUT_COUNT_MAX;
  }

  record(index: LogIndex, type: CommandType, command: Uint8Array): void {
    if (this.isFull || (this.isFinished && !this.isContinuous)) return;
    this.#entries.push({
      index,
      command: new Uint8Array(command),
      isNews: !HOUSEKEEPING.includes(type),
    });
    this.#waitingBytes += ENTRY_BYTES + command.length;
  }

  /** Has the next cut uploaded even if nothing has changed. */
  requireManifest(): void {
    this.#isManifestRequired = true;
  }

  /**
   * Uploads a cut's manifest, unless the last one says the same.
   * @returns false if the cut came after the chain was full.
   * @throws {WalrusError} A `storeError`.
   */
  async publish(
    cut: CutName,
    gathered: Gathered,
    { tails, spans, folders }: Coverage,
  ): Promise<boolean> {
    const { stores, metadata } = this.#options;
    assert(this.isContinuous || !this.isFinished, 'A manifest has every command since the last');
    const entries = this.#entries.filter(({ index }) => index <= cut.index);
    const end = entries.at(-1)?.index;
    if (end !== cut.index) return false;
    const hasNews = entries.some(({ isNews }) => isNews) || (tails.at(-1)?.cut ?? 0) > this.#after;
    if (!hasNews && !this.#isManifestRequired && this.cuts.at(-1)?.grade === cut.grade) return true;
    assert(
      folders.every((each) => this.backup.folders.includes(each)),
      'A backup keeps the tails of its cuts',
    );
    const manifest = { ...gathered, after: this.#after, entries, tails, spans };
    await stores.put(
      cutKey(metadata.state.clusterId, this.backup, cut),
      encodeChecked(MANIFEST, manifest),
    );
    this.cuts.push(cut);
    this.#isManifestRequired = false;
    this.#after = end;
    this.#entries = this.#entries.slice(entries.length);
    // A full chain has missed commands, and stays full.
    if (!this.isFull)
      this.#waitingBytes = this.#entries.reduce(
        (sum, { command }) => sum + ENTRY_BYTES + command.length,
        0,
      );
    return true;
  }

  /**
   * Uploads the snapshot, if that is still to do.
   * @throws {WalrusError} if it has to be repeated.
   */
  async finish(propose: Propose): Promise<void> {
    if (this.#base === null) return;
    const { stores, metadata } = this.#options;
    const { slices, tombstones } = this.#base;
    const keys = backupKeys(metadata.state.clusterId, this.backup);
    if (tombstones.length > 0) await stores.put(keys.tombstones, encodeTombstones(tombstones));
    await stores.put(keys.snapshot, await slices);
    await propose({ type: 'FinishBackup', index: this.backup.index });
    this.#base = null;
  }
}
