/** MarkLetters: adds to a group's handled offsets, so concurrent callers need no common view. */
import { NO_MARK, withSpans } from '../../../base/cluster/letterMarks.ts';
import { quoted } from '../../../base/text/quoting.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { whyNotCommitted } from './commitOffsets.ts';
import { discardSuperseded } from './supersededOffsets.ts';

export function markLetters(
  state: MutableMetadata,
  { group, topic, partitions }: CommandOf<'MarkLetters'>,
): ApplyResult {
  const stored = state.groups.get(group)?.get(topic);
  const offsets = partitions.map(({ partition, spans }) => {
    const { offset = NO_MARK.offset, text = NO_MARK.text } = stored?.get(partition) ?? {};
    return { topic, partition, ...withSpans({ offset, text }, spans) };
  });
  const code = state.shares.has(group) ? 'INVALID_CONFIG' : whyNotCommitted(state, group, offsets);
  if (code !== null)
    return refuse(code, `Cannot commit the offsets of group ${quoted(group)} in topic ${topic}`);
  for (const { partition, offset: rawOffset, text } of offsets) {
    const value = { rawOffset, leaderEpoch: -1, changedAt: state.lastApplied, text };
    state.putOffset({ group, topic, partition }, value);
  }
  discardSuperseded(state, group, offsets);
  return done();
}
