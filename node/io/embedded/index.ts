/**
 * The embeddable engine: a durable log in a directory, in the program's own process
 * (docs/embedded.md).
 */
import fs from 'node:fs';
import process from 'node:process';
import * as zlib from 'node:zlib';
import {
  BOOLEAN,
  NON_EMPTY_STRING,
  checkOptions,
  oneOf,
  required,
  wholeNumber,
} from '../../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../../base/arguments.ts';
import { SILENT, type Logger } from '../../../base/system/log.ts';
import { MIB } from '../../../base/units.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { openBackupDisk, openReadOnlyDisk } from './embeddedDisks.ts';
import { RealClock } from '../process/realClock.ts';
import { RealDisk } from '../disk/realDisk.ts';
import { RealRandom } from '../process/realRandom.ts';
import { openEmbedded } from '../../embedded/store.ts';
import type { EmbeddedStore } from '../../embedded/store.ts';

export { WalrusError, isWalrusError } from '../../../base/errors.ts';
export type { ErrorCode } from '../../../base/errors.ts';
export type { Logger } from '../../../base/system/log.ts';
export type { EmbeddedStore } from '../../embedded/store.ts';
export type { OutgoingHeader } from '../../../protocol/outgoingRecord.ts';
export type { EmbeddedInput, EmbeddedNewRecord } from '../../embedded/arguments.ts';
export type { BackupResult } from '../../embedded/backup.ts';
export type { ConsumeContext, ConsumeHandler, ConsumeOptions } from '../../embedded/consumer.ts';
export type { EmbeddedCursor } from '../../embedded/cursor.ts';
export type { EmbeddedHeader, EmbeddedRecord, WaitOptions } from '../../embedded/reader.ts';
export type { EmbeddedRetention } from '../../embedded/retention.ts';
export type { CursorOptions, EmbeddedTopic } from '../../embedded/topic.ts';

export interface OpenStoreOptions {
  /**
   * The data directory, which is created if it does not exist. Only one process can use it at a
   * time.
   */
  readonly directory: string;
  /**
   * 'none' resolves when records are written, without waiting for a sync, so a power cut may lose
   * them. Default 'always'.
   */
  readonly sync?: 'always' | 'none';
  readonly logger?: Logger;
  /**
   * The most that the store's files may take, at least 16 MiB. At that size, writes fail with
   * DISK_FULL until records are deleted. Default: no limit.
   */
  readonly maxSizeBytes?: number;
  /** Opens an existing store or backup without changing a byte of it. Retention does not apply. */
  readonly readOnly?: boolean;
  /** Opens an existing store or backup, and holds its retention until `resumeRetention()`. */
  readonly restore?: boolean;
}

const SIZE_LIMIT_BYTES_MIN = 16 * MIB;

const LOGGER: Kind = {
  wanted: 'an object with a function log(level, message, fields)',
  accepts: (value) =>
    typeof value === 'object' &&
    value !== null &&
    'log' in value &&
    typeof value.log === 'function',
};

const OPTIONS: OptionsOf<OpenStoreOptions> = {
  call: 'openStore()',
  main: 'directory',
  kinds: {
    directory: required(NON_EMPTY_STRING),
    sync: oneOf('always', 'none'),
    logger: LOGGER,
    maxSizeBytes: wholeNumber(SIZE_LIMIT_BYTES_MIN),
    readOnly: BOOLEAN,
    restore: BOOLEAN,
  },
};

/**
 * Opens the store in a directory, and recovers it if its last process ended without closing it.
 * @throws {WalrusError} INVALID_CONFIG, DATA_DIR_LOCKED, WRONG_DATA_DIR, UNSUPPORTED_VERSION,
 *   DISK_FAILED
 */
// oxlint-disable-next-line typescript/require-await -- a failure must reject the promise
export async function openStore(options: OpenStoreOptions): Promise<EmbeddedStore> {
  const {
    directory,
    sync = 'always',
    logger = SILENT,
    maxSizeBytes,
    readOnly = false,
    restore = false,
  } = checkOptions(OPTIONS, options);
  installZlib(zlib);
  return openEmbedded({
    // A restore must not create a directory that would later pass for an empty store.
    disk: readOnly
      ? openReadOnlyDisk(directory)
      : new RealDisk(directory, { renewsLocks: true, isPrepared: restore }),
    clock: new RealClock(),
    idleClock: new RealClock({ keepsAlive: false }),
    random: new RealRandom(),
    logger,
    warn: logger === SILENT ? (message) => process.emitWarning(message) : undefined,
    sync,
    maxSizeBytes,
    readOnly,
    restore,
    systemBootId: readSystemBootId(),
    openDisk: openBackupDisk,
  });
}

function readSystemBootId(): string | undefined {
  try {
    return fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') || undefined;
  } catch {
    return undefined; // only Linux has one
  }
}
