/** Planted bugs of the erasure of deleted records. */
import { NOT_DURABLE, WITHOUT_ERASURE_ASSERTION } from './barriers.ts';
import type { PlantedBug } from './types.ts';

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
        file: 'node/storage/erasure/chunkErasure.ts',
        find: 'isFree ? address : (owners.get(address)?.end ?? null);',
        replace: 'address;',
      },
      WITHOUT_ERASURE_ASSERTION,
    ],
  },
];
