/**
 * The file `scrub`, in which the scrub keeps its progress. It is one sector, which is overwritten
 * in place and not synced: losing it only repeats some checks.
 */
import { assert } from '../../base/assert.ts';
import type { Disk } from '../../base/system/disk.ts';
import { writeOf, type DiskOperation } from '../../base/system/diskQueue.ts';
import { STORAGE_DIRECTORY } from './geometry.ts';
import type { GroupCommit } from './groupCommit.ts';
import { readOptional } from './optionalFile.ts';

const PATH = `${STORAGE_DIRECTORY}/scrub`;
const SECTOR_BYTES = 512;

export class ScrubFile {
  /** What the start has found; empty if nothing. */
  readonly found: Uint8Array;
  readonly #commit: Pick<GroupCommit, 'addTask' | 'problem'>;
  #exists: boolean;

  constructor(disk: Disk, commit: Pick<GroupCommit, 'addTask' | 'problem'>) {
    this.found = readOptional(disk, PATH);
    this.#commit = commit;
    this.#exists = this.found.length > 0;
  }

  save(bytes: Uint8Array): void {
    assert(bytes.length <= SECTOR_BYTES, 'The progress of the scrub fits into a sector');
    if (this.#commit.problem) return;
    const operations: DiskOperation[] = this.#exists ? [] : [{ kind: 'create', path: PATH }];
    operations.push({ ...writeOf(PATH, bytes, 0), mayLackSpace: true });
    this.#exists = true;
    this.#commit.addTask({ operations });
  }
}
