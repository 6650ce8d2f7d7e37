/** The condition Ready of a declared object, such as a WalrusTopic. */
import type { Condition } from '../api/conditions.ts';
import type { ReadyJudgement } from '../api/declared.ts';
import type { WalrusUserStatus } from '../api/walrusUser.ts';
import { MESSAGE_BYTES_MAX, cutText } from '../api/text.ts';

interface Judged {
  readonly metadata: { readonly generation: number };
  readonly status?: { readonly conditions: WalrusUserStatus['conditions'] };
}

/** Its time is that of the last change of its status, as in Kubernetes. */
export function readyCondition(
  { metadata: { generation }, status: last }: Judged,
  [status, reason, message]: ReadyJudgement<string>,
  nowMs: number,
): Condition {
  const before = last?.conditions.find(({ type }) => type === 'Ready');
  return {
    type: 'Ready',
    status,
    reason,
    message: cutText(message, MESSAGE_BYTES_MAX),
    observedGeneration: generation,
    lastTransitionTime:
      before?.status === status ? before.lastTransitionTime : new Date(nowMs).toISOString(),
  };
}
