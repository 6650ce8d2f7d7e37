/**
 * Of two changes to a group's offset, the later one holds (T5). A transaction's change counts from
 * when it was staged, as on Kafka. So a change discards what open transactions have staged before
 * it, and their commits publish only the rest.
 */
import { assertDefined } from '../../../base/assert.ts';
import { supports } from '../../../base/cluster/features.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import type { StagedOffset } from '../transactions.ts';

interface Change {
  readonly topic: string;
  readonly partition: number;
  /** Only of an offset that a transaction publishes. Any other change is the latest. */
  readonly stagedAt?: number;
}

/** Discards the staged offsets of a group that these changes supersede. */
export function discardSuperseded(
  state: MutableMetadata,
  group: string,
  changes: readonly Change[],
): void {
  if (state.transactions.stagersOf(group).size === 0) return;
  const keyOf = ({ topic, partition }: Change): string => `${topic}/${partition}`;
  const changedAt = new Map(changes.map((each) => [keyOf(each), each.stagedAt ?? Infinity]));
  discardStaged(state, group, (staged) => staged.stagedAt < (changedAt.get(keyOf(staged)) ?? 0));
}

/** Discards the selected ones of a group's staged offsets. */
export function discardStaged(
  state: MutableMetadata,
  group: string,
  isDiscarded: (staged: StagedOffset) => boolean,
): void {
  if (!supports(state, 'supersededOffsets')) return;
  const { transactions } = state;
  for (const [id, open] of [...transactions.stagersOf(group)]) {
    const offsets = open.offsets.filter((each) => each.group !== group || !isDiscarded(each));
    if (offsets.length === open.offsets.length) continue;
    const record = assertDefined(transactions.byId.get(id), 'An open transaction has its id');
    state.putTransactionalId({ ...record, open: { ...open, offsets } });
  }
}
