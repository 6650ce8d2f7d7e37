/** Planted bugs of retention. */
import { WITHOUT_ERASURE_ASSERTION } from './barriers.ts';
import type { PlantedBug } from './types.ts';

const RETENTION = 'node/controller/retention/retention.ts';

export const RETENTION_BUGS: readonly PlantedBug[] = [
  {
    name: 'OpenSegmentExpires',
    rule: 'S5',
    what: 'retention deletes the open segment',
    foundBy: ['Retention'],
    seeds: 60,
    knownSeed: 4,
    changes: [
      { file: RETENTION, find: 'at < segments.length - 1 &&', replace: 'at < segments.length &&' },
      {
        file: RETENTION,
        find: "assert(state === 'SEALED' && atMs !== null,",
        replace: "if (state !== 'SEALED') return 0;\n  assert(state === 'SEALED' && atMs !== null,",
      },
      {
        file: 'node/state/queries.ts',
        find: 'segment.lossy?.to ?? segment.endOffset,',
        replace: 'segment.lossy?.to ?? segment.endOffset ?? ((segment.baseOffset + 1) as Offset),',
      },
      {
        file: 'node/state/handlers/advanceLogStart.ts',
        find: 'logStartOffset < partition.logStartOffset || logStartOffset > max',
        replace: 'logStartOffset < partition.logStartOffset || max < 0',
      },
    ],
  },
  {
    name: 'DeletionForgotten',
    focus: 'expiredReplicas',
    rule: 'S3',
    what: 'deleted replicas reappear after a restart',
    foundBy: ['Retention', 'CopiesWhole'],
    seeds: 60,
    changes: [
      {
        file: 'node/storage/catalog/catalog.ts',
        find: 'else state.delete(record.segmentId);',
        replace: '',
      },
      WITHOUT_ERASURE_ASSERTION,
    ],
  },
  {
    name: 'EmptySegmentsStay',
    rule: 'ADR 0111',
    what: 'empty segments left by leader changes are never removed',
    foundBy: ['Retention'],
    seeds: 30,
    knownSeed: 2,
    changes: [
      {
        file: 'node/state/handlers/noteSizes.ts',
        find: 'dropEmptyBefore(state, segment);',
        replace: '',
      },
    ],
  },
  {
    name: 'RecordsGoAsEmpty',
    rule: 'ADR 0111',
    what: 'a segment with records is removed as if it had none',
    foundBy: ['Library', 'Progress'],
    seeds: 30,
    knownSeed: 3,
    changes: [
      {
        file: 'node/state/queries.ts',
        find: 'return endOffset === baseOffset && lossy === null;',
        replace: 'return endOffset !== null && lossy === null;',
      },
    ],
  },
];
