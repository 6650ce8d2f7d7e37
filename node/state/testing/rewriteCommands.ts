/** Random commands of rewrites, for commandGenerator.ts. */
import { between, chance, pick } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import { logIndex } from '../../../base/units.ts';
import type { Command, OpenPlan } from '../commands.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import { partitionRecord } from '../queries.ts';
import type { SegmentRecord } from '../types.ts';

interface RewriteMaterial {
  readonly random: Random;
  readonly state: IndexedMetadata;
  segment(...states: SegmentRecord['state'][]): SegmentRecord | null;
  plan(): OpenPlan | null;
}

function makePlan(source: RewriteMaterial): Command | null {
  const first = source.segment('SEALED');
  const plan = source.plan();
  if (first === null || plan === null) return null;
  return { type: 'PlanRewrite', firstInput: first.segmentId, plan };
}

function makeCommit(source: RewriteMaterial): Command | null {
  const { random, state } = source;
  const output = source.segment('STAGED');
  if (output === null) return null;
  const ids = partitionRecord(state, output.topic, output.partition)?.segments ?? [];
  const first = ids.findIndex((id) => state.segments.get(id)?.originId === output.originId);
  const from = Math.max(0, first + pick(random, [0, 0, 0, 0, 1]));
  return {
    type: 'CommitRewrite',
    segmentId: output.segmentId,
    inputs: ids.slice(from, from + pick(random, [0, 1, 1, 1, 1, 2, 3])),
    digest: '3'.repeat(16),
    sizeBytes: between(random, 1, 9),
    isCompacted: chance(random, 0.1),
  };
}

function makeAbort(source: RewriteMaterial): Command | null {
  const output = source.segment('STAGED');
  return output === null ? null : { type: 'AbortRewrite', segmentId: output.segmentId };
}

function makeProgress(source: RewriteMaterial): Command | null {
  const segment = source.segment('SEALED', 'OPEN');
  if (segment === null) return null;
  const { topic: name, topicId, partition, baseOffset: cleanOffset } = segment;
  const present = partitionRecord(source.state, name, partition)?.compaction;
  return {
    type: 'NoteCompaction',
    topic: { name, topicId },
    partition,
    expectedAt: present?.changedAt ?? logIndex(0),
    progress: {
      cleanOffset,
      firstTombstone: pick(source.random, [null, cleanOffset]),
      settled: [{ offset: cleanOffset, atMs: 5 }],
    },
  };
}

/** Each with its weight. */
export const REWRITE_MAKERS = {
  PlanRewrite: [12, makePlan],
  CommitRewrite: [24, makeCommit],
  AbortRewrite: [1, makeAbort],
  NoteCompaction: [1, makeProgress],
} as const;
