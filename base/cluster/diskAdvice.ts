/** Advice for a disk that cannot be used. Its node cannot know what the other disks still have. */

export const KEEP_DISK =
  'Do not delete this directory: it may have the last copy of some records (docs/disaster-recovery.md#a-disk-that-cannot-be-used)';

export const REPLACE_DISK = `if the rest of its cluster works, move the data directory aside, and start with --seeds (or --join) and --replace-disk. ${KEEP_DISK}`;
