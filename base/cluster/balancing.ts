/** The terms of balancing (docs/administration.md#partition-reassignment). */

/** Their positions are sent to clients, so only append. */
export const MOVE_REASONS = [
  /** One node had much more load than another. */
  'Load',
  /** One node led many more partitions than another. */
  'Count',
  /** The advertised leader forwarded the batches of Kafka clients, as after its restart. */
  'Forwarding',
] as const;
export type MoveReason = (typeof MOVE_REASONS)[number];

export const BALANCE_STATES = [
  'Balanced',
  'Waiting',
  'Moving',
  'Learning',
  'Restart',
  'Repair',
  'Budget',
  'Off',
] as const;
export type BalanceState = (typeof BALANCE_STATES)[number];

export const BALANCE_STATE_TEXTS: Readonly<Record<BalanceState, string>> = {
  Balanced: 'no move is needed, or none would help',
  Waiting: 'waiting to see whether an imbalance lasts',
  Moving: 'moving partitions',
  Learning: 'paused while a new metadata leader measures the load',
  Restart: 'paused because a node has just stopped, drained or returned',
  Repair: 'paused while replicas are repaired',
  Budget: 'throttled because the budget of moves is used up',
  Off: 'switched off',
};
