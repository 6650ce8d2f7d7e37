/** Planted bugs of the erasure of deleted records. */
import type { SourceChange } from '../../../base/testing/plant.ts';
import { NOT_DURABLE } from './barriers.ts';
import type { PlantedBug } from './types.ts';

const CHUNK_ERASURE = 'node/storage/erasure/chunkErasure.ts';

const WITHOUT_ASSERTION: SourceChange = {
  file: CHUNK_ERASURE,
  find: "assert(!overlaps(pieces, owned), 'E1: the records of a replica are never zeroed');",
  replace: '',
};

export const ERASURE_BUGS: readonly PlantedBug[] = [
  {
    name: 'LiveBlockErased',
    focus: 'erasedReplicas',
    rule: 'E1',
    what: 'a block that has an owner is zeroed with the free ones of its chunk',
    foundBy: ['CopiesWhole', ...NOT_DURABLE],
    seeds: 10,
    changes: [
      {
        file: CHUNK_ERASURE,
        find: 'isFree ? address : (owners.get(address)?.end ?? null);',
        replace: 'address;',
      },
      WITHOUT_ASSERTION,
    ],
  },
  {
    name: 'ErasureIgnoresNewOwner',
    focus: 'erasedReplicas',
    rule: 'E1',
    what: 'what had no owner before a chunk was read is zeroed afterwards',
    foundBy: ['CopiesWhole', ...NOT_DURABLE],
    seeds: 30,
    changes: [
      {
        file: CHUNK_ERASURE,
        find: 'const start = ranges[0]?.address;',
        replace: 'this.stale = ranges;\n    const start = ranges[0]?.address;',
      },
      {
        file: CHUNK_ERASURE,
        find: 'const pieces = this.#unowned(owners)',
        replace: 'const pieces = this.stale',
      },
      WITHOUT_ASSERTION,
    ],
  },
];
