/**
 * A lock on a data directory that the kernel releases when its holder dies, however it dies.
 *
 * Node has no flock or fcntl, but its built-in SQLite locks a database file by fcntl range locks.
 * An exclusive transaction on an empty database, which is never written to, is therefore a lock
 * that
 * - is taken atomically (no window between looking and taking),
 * - is released by the kernel at `kill -9`, and kept while its process is stopped (SIGSTOP),
 * - depends on the inode, not on process ids, so it holds between containers that share a volume,
 *   and a recycled process id means nothing,
 * - also excludes a second holder in the same process (SQLite keeps track of its own locks).
 * Hosts that share a network file system are excluded as far as that file system supports fcntl
 * locks.
 *
 * A process loses its fcntl locks on a file when it closes any descriptor of it, as a program does
 * that copies its own directory. So an embedded store renews its lock. Until then, on Linux, a
 * newcomer sees that the process named in `LOCK.owner` still has the file open.
 * @see docs/adr/0010-data-directory-lock.md
 */
import fs from 'node:fs';
import os from 'node:os';
import process from 'node:process';
import { DatabaseSync } from 'node:sqlite';
import { clearInterval, setInterval } from 'node:timers';
import type { DiskLock } from '../../../base/system/disk.ts';
import { WalrusError, messageOf } from '../../../base/errors.ts';
import { diskError } from './diskErrors.ts';

const SQLITE_BUSY = 5;
/** A journal file would need space, so a full disk could not be opened to free it. */
const LOCK_SQL = 'PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE';
const RENEWAL_MS = 100;
/** The mode of a link in /proc/PID/fd shows how its file was opened. */
const READ_WRITE = 0o600;

/** The databases of all locks that are held: one that is garbage would be closed, and unlocked. */
const held = new Set<DatabaseSync>();

/**
 * Takes the lock.
 * @param file - The lock file; made when it does not exist.
 * @param options - `isRenewed`: for a process in which other code may open that file.
 * @throws {WalrusError} DATA_DIR_LOCKED when it is held, naming the holder; DISK_FAILED when it
 *   cannot be used.
 */
export function lockFile(file: string, { isRenewed = false } = {}): DiskLock {
  const database = begin(file);
  held.add(database);
  writeOwner(file);
  // Windows ties a lock to its handle, so it cannot be lost there.
  const stopRenewal = isRenewed && process.platform !== 'win32' ? keepRenewing(database) : null;
  return {
    release: () => {
      if (!held.delete(database)) return;
      stopRenewal?.();
      try {
        fs.rmSync(ownerFile(file), { force: true });
      } catch {
        // As after a crash: the next owner replaces it.
      }
      database.close();
    },
  };
}

/**
 * SQLite only calls fcntl when its lock changes. During an unfinished query, a rollback goes down
 * to a shared lock and no further, so there is no moment at which another process could get in.
 */
function keepRenewing(database: DatabaseSync): () => void {
  const query = database.prepare('SELECT count(*) FROM sqlite_master');
  query.iterate().next();
  const timer = setInterval(() => {
    try {
      if (database.isTransaction) database.exec('ROLLBACK');
      database.exec('BEGIN EXCLUSIVE');
    } catch {
      // Another process is trying the lock. If it gets in, the store notices and stops writing.
    }
  }, RENEWAL_MS);
  timer.unref();
  return () => {
    clearInterval(timer);
    query.get(); // ends the query, which this reference has kept from the garbage collector
  };
}

/**
 * Whether the named owner still has the file open as a holder does. A dead owner's id may now
 * belong to a tool that copies the file, or to this process: /proc also resolves the ids of
 * threads, and may be that of another pid namespace, so `process.pid` does not tell.
 */
function isOpenInOwner(file: string): boolean {
  const pid = readOwner(file)?.pid;
  if (typeof pid !== 'number' || fs.existsSync(`/proc/self/task/${pid}`)) return false;
  try {
    const { dev, ino } = fs.statSync(file, { bigint: true });
    return fs.readdirSync(`/proc/${pid}/fd`).some((name) => {
      const link = `/proc/${pid}/fd/${name}`;
      const open = fs.statSync(link, { bigint: true, throwIfNoEntry: false });
      if (open?.dev !== dev || open.ino !== ino) return false;
      return (fs.lstatSync(link).mode & READ_WRITE) === READ_WRITE;
    });
  } catch {
    return false; // it has ended or is another user's, or this is not Linux
  }
}

/**
 * Takes a shared lock, which excludes `lockFile` and writes nothing. A directory without a lock
 * file has no holder.
 * @throws {WalrusError} As `lockFile`.
 */
export function lockForReading(file: string): DiskLock {
  const database = fs.existsSync(file) ? begin(file, { readOnly: true }) : null;
  return { release: () => database?.close() };
}

function begin(file: string, { readOnly = false } = {}): DatabaseSync {
  // Before the lock is taken: a rival with the dead owner's id must not be turned away in turn.
  if (isOpenInOwner(file)) throw lockedError(file);
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(file, { timeout: 0, readOnly });
    database.exec(readOnly ? 'BEGIN; SELECT * FROM sqlite_master' : LOCK_SQL);
    return database;
  } catch (cause) {
    if (database?.isOpen === true) database.close();
    if (!isBusy(cause)) throw diskError('lock', file, { cause });
    throw lockedError(file, cause);
  }
}

function lockedError(file: string, cause?: unknown): WalrusError {
  const owner = readOwner(file);
  const who = owner ? `process ${String(owner.pid)} on ${String(owner.host)}` : 'another process';
  const message = `Cannot lock ${file}: ${who} uses this data directory; stop it first, or check the path`;
  return new WalrusError('DATA_DIR_LOCKED', message, { details: { file }, cause });
}

function isBusy(error: unknown): boolean {
  return (
    typeof error === 'object' &&
    error !== null &&
    'errcode' in error &&
    error.errcode === SQLITE_BUSY
  );
}

function ownerFile(file: string): string {
  return `${file}.owner`;
}

function writeOwner(file: string): void {
  const owner = { pid: process.pid, host: os.hostname(), since: new Date().toISOString() };
  try {
    fs.writeFileSync(ownerFile(file), `${JSON.stringify(owner)}\n`);
  } catch (cause) {
    // A full disk must not keep a node from starting. A directory that cannot be written to fails
    // soon enough.
    process.emitWarning(`Cannot write ${ownerFile(file)}: ${messageOf(cause)}`);
  }
}

function readOwner(file: string): { pid: unknown; host: unknown } | null {
  try {
    const owner: unknown = JSON.parse(fs.readFileSync(ownerFile(file), 'utf8'));
    if (typeof owner === 'object' && owner !== null && 'pid' in owner && 'host' in owner) {
      return owner;
    }
  } catch {
    // Not there yet, or half written: the lock alone counts.
  }
  return null;
}
