/** The commands that keep the list of metadata snapshots in the store. */
import type { ApplyResult, CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/** Beyond half of this, the oldest backups go before their time. */
export const MAX_BACKUPS = 20_000;

/** BeginBackup: records the key before anything is written to it. */
export function beginBackup(
  state: MutableMetadata,
  { nowMs }: CommandOf<'BeginBackup'>,
): ApplyResult {
  const { isEnabled, backups } = state.tiering;
  if (!isEnabled) return refuse('CONFLICT', 'Cannot back up: the cluster has no object store');
  // If the store rejects deletions for months, objects leak. Backups must continue nevertheless.
  const kept = backups.slice(1 - MAX_BACKUPS);
  const backup = { index: state.lastApplied, atMs: nowMs, isFinished: false };
  state.tiering = { ...state.tiering, backups: [...kept, backup] };
  return done();
}

/** FinishBackup: the store has the snapshot, and the tombstones from before it. */
export function finishBackup(
  state: MutableMetadata,
  { index }: CommandOf<'FinishBackup'>,
): ApplyResult {
  const { backups } = state.tiering;
  const last = backups.at(-1);
  if (last?.index !== index) return refuse('CONFLICT', 'Cannot finish a backup: another has begun');
  state.tiering = { ...state.tiering, backups: backups.with(-1, { ...last, isFinished: true }) };
  state.garbage = state.garbage.filter(({ droppedAt }) => droppedAt > index);
  return done();
}

/** ForgetBackup: the snapshot is deleted, and so is what its tombstones name. */
export function forgetBackup(
  state: MutableMetadata,
  { index }: CommandOf<'ForgetBackup'>,
): ApplyResult {
  const backups = state.tiering.backups.filter((each) => each.index !== index);
  state.tiering = { ...state.tiering, backups };
  return done();
}
