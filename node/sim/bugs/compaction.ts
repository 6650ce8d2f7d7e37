/** Planted bugs of compaction. */
import type { PlantedBug } from './types.ts';

export const COMPACTION_BUGS: readonly PlantedBug[] = [
  {
    name: 'AbortedSupersedes',
    focus: 'laggingLeader',
    rule: 'A2',
    what: 'an aborted record supersedes a committed one',
    foundBy: ['LatestKept'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/compaction/pass.ts',
        find: "compactor.call('index', committed, from)",
        replace: "compactor.call('index', withoutMarkers(batches), from)",
      },
    ],
  },
  {
    name: 'HashTrusted',
    focus: 'laggingLeader',
    rule: 'A2',
    what: 'keys with the same hash count as equal',
    foundBy: ['LatestKept'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/compaction/keyMap.ts',
        find: '(slots[slot] === hash && this.#isAt(key, entry - 1))',
        replace: 'slots[slot] === hash',
      },
    ],
  },
  {
    name: 'EarlierMapForgotten',
    focus: 'laggingLeader',
    rule: 'A3',
    what: 'a pass keeps the records that only its earlier key maps supersede',
    foundBy: ['StaysDeleted', 'GarbageRemoved'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/compaction/supersededRecords.ts',
        find: 'return this.#offsets.has(record.offset) || ',
        replace: 'return ',
      },
    ],
  },
  {
    name: 'AbortForgotten',
    focus: 'laggingLeader',
    rule: 'T6',
    what: 'a rewrite keeps aborted records, without their markers',
    foundBy: ['NoAbortedRead'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/compaction/pass.ts',
        find: "compactor.call('filter', committed)",
        replace: "compactor.call('filter', withoutMarkers(batches))",
      },
    ],
  },
  {
    name: 'FullMapIgnored',
    focus: 'laggingLeader',
    rule: 'A3',
    what: 'a pass counts records as clean that its key map had no space for',
    foundBy: ['StaysDeleted', 'GarbageRemoved'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/compaction/compactor.ts',
        find: 'if (!superseded.put(record)) return record.offset;',
        replace: 'superseded.put(record);',
      },
    ],
  },
  {
    name: 'TombstoneBeforeValue',
    focus: 'laggingLeader',
    rule: 'A3',
    what: 'a tombstone goes in the same pass as the values before it',
    foundBy: ['StaysDeleted'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/compaction/compactor.ts',
        find: 'if (offset < rules.purgeBelow) return false;',
        replace: 'if (superseded.has({ ...record, offset: offset - 1 })) return false;',
      },
    ],
  },
  {
    name: 'TombstoneNeverRemoved',
    focus: 'laggingLeader',
    rule: 'A3',
    what: 'a pass does not remove the tombstones that have had their time',
    foundBy: ['GarbageRemoved'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/compaction/compactor.ts',
        find: '    if (offset < rules.purgeBelow) return false;\n',
        replace: '',
      },
    ],
  },
];
