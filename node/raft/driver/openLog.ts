/** Opens the files of a server, or begins a log for a new cluster. */
import { atOnce } from '../../../base/scheduling/sliced.ts';
import { REPLACE_DISK } from '../../../base/cluster/diskAdvice.ts';
import { WalrusError } from '../../../base/errors.ts';
import { randomHex } from '../../../base/system/random.ts';
import { logIndex, term } from '../../../base/units.ts';
import { nextBoot } from '../boot/boot.ts';
import { BootTable } from '../boot/bootTable.ts';
import type { OrderedWrites } from '../log/orderedWrites.ts';
import { encodeConfiguration } from '../configuration.ts';
import { RaftLog } from '../log/raftLog.ts';
import type { RaftLogOptions } from '../log/raftLog.ts';
import type { Configuration } from '../types.ts';
import type { PersistedState } from '../raft.ts';
import type { RaftDriverOptions } from './options.ts';

/** The term of the first entry; nobody was elected in it. */
const BOOTSTRAP_TERM = term(1);
const BOOT_NONCE_BYTES = 16;

/** As `BootTable.begin`, with the boot of this process. */
export function beginBoot(
  { disk, directory, random }: RaftDriverOptions,
  writes: OrderedWrites,
): BootTable {
  const newNonce = (): string => randomHex(random, BOOT_NONCE_BYTES);
  return BootTable.begin(disk, directory, (last) => nextBoot(last, newNonce), writes);
}

/** What the caller knows about the log before it is opened. */
export interface LogExpectation {
  /** The first configuration of a new cluster; null for a server that joins. */
  readonly bootstrap: Configuration | null;
  /** This server is known to have had entries, so an empty log means that they were lost. */
  readonly hasHistory: boolean;
}

/**
 * Opens the log. A log that has nothing in it begins with the configuration of a new cluster, as
 * the entry at index 1 of term 1, which is the same on every server that starts with it.
 * @throws {WalrusError} DISK_REFUSED when the log is empty and must not be; CORRUPT_SEGMENT,
 *   UNSUPPORTED_VERSION, DISK_FULL, DISK_FAILED.
 */
export function openLog(
  options: Required<RaftLogOptions>,
  { bootstrap, hasHistory }: LogExpectation,
): RaftLog {
  const log = new RaftLog(options);
  const { hardState, snapshot } = log.recovered.persisted;
  const isEmpty = log.lastIndex === 0 && snapshot === null;
  if (isEmpty && hasHistory) throw emptied(options.directory);
  // A server that has voted belongs to an existing cluster, although it has no entry yet.
  const isNew = isEmpty && hardState.votedFor === null && hardState.currentTerm <= BOOTSTRAP_TERM;
  if (bootstrap === null || !isNew) return log;
  log.saveHardState({ currentTerm: BOOTSTRAP_TERM, votedFor: null });
  const payload = encodeConfiguration(bootstrap);
  log.append(logIndex(0), [
    { term: BOOTSTRAP_TERM, type: 'Configuration', payload, configuration: bootstrap },
  ]);
  log.sync();
  return new RaftLog(options);
}

/** A server without its log would vote as if it had never promised anything (I3). */
function emptied(directory: string): WalrusError {
  const message =
    `Cannot open the Raft log: ${directory}/ is empty, but this disk was registered with its cluster; ` +
    REPLACE_DISK;
  return new WalrusError('DISK_REFUSED', message);
}

/** Loads the log's snapshot into the state machine, and frees it. @returns what the core needs. */
export function restoreState(
  { recovered }: RaftLog,
  stateMachine: RaftDriverOptions['stateMachine'],
): PersistedState {
  const { persisted, snapshotData } = recovered;
  if (persisted.snapshot !== null && snapshotData !== null)
    atOnce(stateMachine.load(persisted.snapshot.index, snapshotData))();
  recovered.snapshotData = null;
  return persisted;
}
