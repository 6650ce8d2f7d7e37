/** Planted bugs of the schema registry. */
import type { PlantedBug } from './types.ts';

const HUNT = { rule: 'ADR 0540', focus: 'troubledSchemas' } as const;

export const SCHEMA_BUGS: readonly PlantedBug[] = [
  {
    ...HUNT,
    name: 'SchemaCheckGoesStale',
    what: 'a version is stored although its subject has changed since the compatibility check',
    foundBy: ['SchemasCompatible'],
    seeds: 5,
    changes: [
      {
        file: 'node/state/schemas/checks.ts',
        find: 'schemas.changedAt(name) <= readAt',
        replace: 'true',
      },
    ],
  },
  {
    ...HUNT,
    name: 'SchemaReadSkipsBarrier',
    what: 'a node responds from metadata that it has not brought up to date',
    foundBy: ['SchemaKept'],
    seeds: 10,
    changes: [
      {
        file: 'node/services/schemas/registryBackend.ts',
        find: 'return this.#barrier.wait();',
        replace: 'return Promise.resolve();',
      },
    ],
  },
  {
    ...HUNT,
    name: 'SchemaIdOfDeletedReused',
    what: 'the next id follows the schemas that exist, so a deleted one is assigned again',
    foundBy: ['SchemaIdUnique'],
    seeds: 5,
    changes: [
      {
        file: 'node/state/schemas/alterSubject.ts',
        find: '?? schemas.findFreeId()',
        replace: '?? Math.max(0, ...schemas.schemas.keys()) + 1',
      },
    ],
  },
  {
    ...HUNT,
    name: 'RestoreReusesSchemaIds',
    what: 'a restore or a forced recovery skips no schema ids',
    foundBy: ['SchemaIdUnique'],
    seeds: 5,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: 'drawNextId(state.schemas, tokenPrefix)',
        replace: 'state.schemas.nextId',
      },
    ],
  },
];
