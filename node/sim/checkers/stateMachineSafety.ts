/**
 * Raft's State Machine Safety, seen from above: the metadata at an index is the same on every node.
 * Checked while the cluster runs.
 */
import { crc32c } from '../../../base/binary/crc32c.ts';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { Violation } from '../history.ts';

export class StateMachineSafety {
  /** Index -> digest of what the command there has changed. */
  readonly #digests = new Map<number, number>();
  #count = 0;

  /** The number of commands that were compared. */
  get comparedCount(): number {
    return this.#count;
  }

  /** Watches one process. */
  watch(nodeId: number, parts: NodeParts): void {
    parts.metadata.onApplied((change) => {
      if (change.isRestored) return;
      const { segments, topics, nodes, disks } = parts.metadata.state;
      const touched = JSON.stringify(
        [
          sorted(change.segments).map((id) => segments.get(id) ?? id),
          sorted(change.topics).map((name) => topics.get(name) ?? name),
          sorted(change.nodes).map((id) => nodes.get(id) ?? id),
          sorted(change.disks).map((id) => disks.get(id) ?? id),
        ],
        withSortedKeys,
      );
      const digest = crc32c(encodeUtf8(touched));
      const other = this.#digests.get(change.index);
      if (other === undefined) this.#digests.set(change.index, digest);
      else this.#count += 1;
      if (other === undefined || other === digest) return;
      throw new Violation(
        'StateMachineSafety',
        `node ${nodeId} came to another state at index ${change.index}: ${touched}`,
      );
    });
  }
}

/** Records get their optional fields, and topics their configs, in any order. */
function withSortedKeys(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The order of the changes within a command does not matter. */
function sorted<T extends string | number>(touched: Iterable<T>): T[] {
  return [...touched].sort((a, b) => (a < b ? -1 : 1));
}
