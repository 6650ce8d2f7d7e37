/** Reads and replaces the metadata on the disk of a stopped node. */
import { crc32c } from '../../base/binary/crc32c.ts';
import type { Disk } from '../../base/system/disk.ts';
import { logIndex, term } from '../../base/units.ts';
import type { LogIndex, Term } from '../../base/units.ts';
import { nextBoot } from '../raft/boot/boot.ts';
import { BootTable } from '../raft/boot/bootTable.ts';
import { EMPTY_CONFIGURATION } from '../raft/configuration.ts';
import { OrderedWrites } from '../raft/log/orderedWrites.ts';
import { RaftLog } from '../raft/log/raftLog.ts';
import { replay } from '../raft/log/recovery.ts';
import { SnapshotFiles } from '../raft/log/snapshotFile.ts';
import type { Configuration, Member } from '../raft/types.ts';
import { applyCommand } from '../state/apply.ts';
import { decodeCommand } from '../state/codec/commandCodec.ts';
import { decodeSnapshot, encodeSnapshot } from '../state/codec/snapshotCodec.ts';
import { MutableMetadata } from '../state/mutableMetadata.ts';
import { RAFT_DIRECTORY } from './markers.ts';

/** The metadata at the end of a log. */
export interface StoredMetadata {
  readonly state: MutableMetadata;
  readonly configuration: Configuration;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/** Whether a formatted disk has begun a cluster. The log is read only if it has no snapshot. */
export function hasMetadata(disk: Disk): boolean {
  if (!disk.exists(RAFT_DIRECTORY)) return false;
  return (
    new SnapshotFiles(disk, new OrderedWrites(disk), RAFT_DIRECTORY).loadNewest() !== null ||
    readMetadata(disk).lastIndex > 0
  );
}

/**
 * Applies the whole log. The disk does not say which entries were committed, and any may have been.
 * @throws {WalrusError} CORRUPT_SEGMENT, UNSUPPORTED_VERSION, MALFORMED, DISK_FAILED
 */
export function readMetadata(disk: Disk): StoredMetadata {
  const snapshot = new SnapshotFiles(disk, new OrderedWrites(disk), RAFT_DIRECTORY).loadNewest();
  const { baseIndex, baseTerm, entries } = replay(disk, RAFT_DIRECTORY, snapshot?.info ?? null);
  const state = snapshot === null ? new MutableMetadata() : decodeSnapshot(snapshot.data);
  let { index, configuration } = snapshot?.info ?? {
    index: baseIndex,
    configuration: EMPTY_CONFIGURATION,
  };
  for (const entry of entries.slice(index - baseIndex)) {
    index = logIndex(index + 1);
    configuration = entry.configuration ?? configuration;
    if (entry.type === 'Command') applyCommand(state, index, decodeCommand(entry.payload));
  }
  return {
    state,
    configuration,
    lastIndex: index,
    lastTerm: (entries.at(-1) ?? { term: baseTerm }).term,
  };
}

/** Gives a new disk what a snapshot needs beside it: a table of boots, and a first term. */
export function beginRaftLog(disk: Disk, nonce: string): void {
  BootTable.begin(disk, RAFT_DIRECTORY, (last) => nextBoot(last, () => nonce)).close();
  const log = new RaftLog({ disk, directory: RAFT_DIRECTORY });
  try {
    log.saveHardState({ currentTerm: term(1), votedFor: null });
    log.sync();
  } finally {
    log.close();
  }
}

/**
 * Stores a state as a snapshot beyond the end of the log, with a single voter. This is atomic: the
 * log discards its entries when it next opens, as after a snapshot from a leader.
 */
export function replaceMetadata(disk: Disk, state: MutableMetadata, voter: Member): void {
  const data = encodeSnapshot(state);
  decodeSnapshot(data); // never store what the node would reject
  const log = new RaftLog({ disk, directory: RAFT_DIRECTORY });
  try {
    const info = {
      index: state.lastApplied,
      term: log.recovered.persisted.hardState.currentTerm,
      configuration: { voters: [voter], learners: [] },
      configurationIndex: state.lastApplied,
      sizeBytes: data.length,
      checksum: crc32c(data),
    };
    log.saveSnapshot(info, data);
  } finally {
    log.close();
  }
}
