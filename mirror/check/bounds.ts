/**
 * The highest limits of any destination (docs/reference/limits.md). A test compares them with the
 * nodes'.
 */
export const CLUSTER_BOUNDS = {
  topics: 50_000,
  partitions: 1_000_000,
  groups: 100_000,
  acls: 20_000,
} as const;
export const GROUP_BOUNDS = { offsets: 100_000, metadataLength: 4096 } as const;
