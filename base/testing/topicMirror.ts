import type { TopicMirror } from '../cluster/mirrors.ts';

/** A healthy mirrored topic, reported at time 0 by the mirror `east`. */
export function topicMirror(fields: Partial<TopicMirror> = {}): TopicMirror {
  return {
    source: { clusterId: 'source', topicId: '' },
    state: 'Mirroring',
    reason: '',
    losses: [],
    problems: [],
    mirror: 'east',
    lagRecords: 0,
    lagMs: 0,
    sourceEndMax: 0,
    reportedAtMs: 0,
    offsetsReadAt: 0,
    groupConflicts: [],
    ...fields,
  };
}
