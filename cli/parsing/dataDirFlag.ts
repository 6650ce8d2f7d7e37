/** The flag of commands that work on the disk of a stopped node. */
import { textOf } from '../command.ts';
import type { FlagSpec, Given } from '../command.ts';
import { UsageError } from './usageError.ts';

/** `--data-dir`. It has no default, so that no command works on a disk by accident. */
export const DATA_DIR_FLAG: FlagSpec = {
  kind: 'text',
  value: 'DIR',
  description: 'Required: the data directory of a stopped node.',
};

/** Returns the directory. @throws {UsageError} if none is given. */
export function dataDirOf(given: Given): string {
  const directory = textOf(given, 'data-dir') ?? '';
  if (directory === '') throw new UsageError('Give --data-dir, the data directory of the node');
  return directory;
}
