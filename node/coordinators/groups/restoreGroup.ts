/** The one place that chooses the implementation of a group. */
import { ClassicGroup } from './classic/classicGroup.ts';
import type { Group, GroupOptions, StoredGroup } from './group.ts';

/**
 * Creates a group from its stored form.
 * @throws {WalrusError} MALFORMED
 */
export function restoreGroup(stored: StoredGroup, options: GroupOptions): Group {
  const group = new ClassicGroup(options);
  group.restore(stored);
  return group;
}
