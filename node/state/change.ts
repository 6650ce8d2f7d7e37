/** What a command has changed, so that listeners need not check all of the metadata. */
import type { LogIndex, NodeId, SegmentId } from '../../base/units.ts';

export interface MetadataChange {
  readonly index: LogIndex;
  /** A snapshot has replaced the whole state. The sets below are empty, so check everything. */
  readonly isRestored: boolean;
  /** The cluster id or its settings. */
  readonly isConfigChanged: boolean;
  /** Names of topics that were created, deleted, or got other segments. */
  readonly topics: ReadonlySet<string>;
  /** Segments that were opened, changed or removed. */
  readonly segments: ReadonlySet<SegmentId>;
  readonly nodes: ReadonlySet<NodeId>;
  readonly disks: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
  /** Transactional ids. */
  readonly transactions: ReadonlySet<string>;
}

/** Collects the changes of a command. */
export class ChangeRecorder {
  isConfigChanged = false;
  readonly topics = new Set<string>();
  readonly segments = new Set<SegmentId>();
  readonly nodes = new Set<NodeId>();
  readonly disks = new Set<string>();
  readonly groups = new Set<string>();
  readonly transactions = new Set<string>();

  /** The changes so far, as a separate value. */
  finish(index: LogIndex, isRestored: boolean): MetadataChange {
    return {
      index,
      isRestored,
      isConfigChanged: this.isConfigChanged,
      topics: this.topics,
      segments: this.segments,
      nodes: this.nodes,
      disks: this.disks,
      groups: this.groups,
      transactions: this.transactions,
    };
  }
}
