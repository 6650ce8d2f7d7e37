/** Planted bugs of the erasure of deleted records. */
import { NOT_DURABLE } from './barriers.ts';
import type { PlantedBug } from './types.ts';

const CHUNK_ERASURE = 'node/storage/erasure/chunkErasure.ts';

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
      {
        file: CHUNK_ERASURE,
        find: "assert(!overlaps(pieces, owned), 'E1: the records of a replica are never zeroed');",
        replace: '',
      },
    ],
  },
];
