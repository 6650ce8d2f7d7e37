/** Stores the source's offsets for a group, unless it uses the topic in this cluster (M6). */
import type { ChangeOf } from '../../../base/cluster/mirrors.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { whyNotCommitted } from '../handlers/commitOffsets.ts';
import { applyShareCommand, removeShares } from '../handlers/shares.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { refuse } from '../result.ts';
import type { Refusal } from '../result.ts';
import { MIRROR_WRITE_ID, startOffsetOf } from '../shares.ts';
import { hasHistory } from './queueParts.ts';

type Offsets = ChangeOf<'Offsets'>;

const HAS_MEMBERS = 'has members here: stop them';

export function copyOffsets(state: MutableMetadata, change: Offsets): Refusal | null {
  const use = useHere(state, change);
  if (use !== null) return refuse('FENCED', `Group ${quoted(change.group)} ${use}`);
  if (change.offsets.length === 0) return null;
  return change.isQueue ? startQueue(state, change) : commit(state, change);
}

/** Deletes only what a mirror has set, and nothing that members here may be about to use (M6). */
export function dropOffsets(
  state: MutableMetadata,
  change: ChangeOf<'DropOffsets'>,
): Refusal | null {
  const { group, topic, isQueue, partitions } = change;
  if (hasMembers(state, change)) return refuse('FENCED', `Group ${quoted(group)} ${HAS_MEMBERS}`);
  if (isQueue) {
    const names = partitions.map((partition) => ({ group, topic, partition }));
    removeShares(
      state,
      names.filter((name) => state.shares.get(name)?.writeId === MIRROR_WRITE_ID),
    );
    return null;
  }
  for (const partition of partitions) {
    if (state.groups.get(group)?.get(topic)?.get(partition)?.isCopied === true)
      state.removeOffsets(group, topic, partition);
  }
  return null;
}

/** The metadata does not know which topics they read. */
function hasMembers(
  state: MutableMetadata,
  { group, isQueue }: Pick<Offsets, 'group' | 'isQueue'>,
): boolean {
  return state.groupMembers.has(group) || (isQueue && state.coordinators.has(group));
}

/** Returns how a group is used in this cluster, and how to undo that; null if it is not. */
function useHere(state: MutableMetadata, change: Offsets): string | null {
  const { group, isQueue } = change;
  if (isQueue ? state.groups.has(group) : state.shares.has(group)) {
    return `is of another kind here: delete it with \`walrus ${isQueue ? 'group' : 'queue'} delete\``;
  }
  if (hasMembers(state, change)) return HAS_MEMBERS;
  return hasOwnOffsets(state, change)
    ? `has committed offsets of its own here: delete them with ${deletion(state, change)}`
    : null;
}

function hasOwnOffsets({ groups, shares }: MutableMetadata, { group, topic }: Offsets): boolean {
  const offsets = [...(groups.get(group)?.get(topic)?.values() ?? [])];
  return (
    offsets.some(({ isCopied }) => isCopied !== true) ||
    shares.ofGroup(group).some((each) => each.topic === topic && each.writeId !== MIRROR_WRITE_ID)
  );
}

/** Deleting the whole group is safe only if mirrors bring back its offsets in every topic. */
function deletion(state: MutableMetadata, { group, isQueue }: Offsets): string {
  const topics = isQueue
    ? state.shares.ofGroup(group).map(({ topic }) => topic)
    : [...(state.groups.get(group)?.keys() ?? [])];
  return topics.every((topic) => state.topics.get(topic)?.mirror?.state === 'Mirroring')
    ? `\`walrus ${isQueue ? 'queue' : 'group'} delete\``
    : `\`kafka-${isQueue ? 'share' : 'consumer'}-groups.sh --delete-offsets\`, for this topic only`;
}

function commit(state: MutableMetadata, change: Offsets): Refusal | null {
  const { group, topic } = change;
  const offsets = change.offsets.map((each) => ({ ...each, topic, text: each.metadata }));
  const code = whyNotCommitted(state, group, offsets);
  if (code !== null) return refuse(code, `${failure(change)}: a commit fails with ${code}`);
  for (const { partition, offset: rawOffset, text } of offsets) {
    // M5: with the source's leader epoch, a client would take this log for a truncated one.
    const value = { rawOffset, leaderEpoch: -1, changedAt: state.lastApplied, text };
    state.putOffset({ group, topic, partition }, { ...value, isCopied: true });
  }
  return null;
}

function startQueue(
  state: MutableMetadata,
  { group, topic, topicId, offsets: all }: Offsets,
): Refusal | null {
  // Workers repeat their offsets, which must not undo what a promotion has imported meanwhile.
  const offsets = all.filter(({ partition, offset }) => {
    const share = state.shares.get({ group, topic, partition });
    return share === undefined || !hasHistory(share) || startOffsetOf(share) !== offset;
  });
  const result = applyShareCommand(state, {
    type: 'StartShares',
    group,
    topic: { name: topic, topicId },
    starts: offsets,
    resetsSince: state.lastApplied,
    defaults: [],
  });
  if (!result.ok) return result;
  for (const { partition } of offsets) {
    const share = state.shares.get({ group, topic, partition });
    if (share !== undefined) state.shares.set(share, { ...share, writeId: MIRROR_WRITE_ID });
  }
  return null;
}

function failure({ group, topic }: Offsets): string {
  return `Cannot copy the offsets of group ${quoted(group)} in topic ${topic}`;
}
