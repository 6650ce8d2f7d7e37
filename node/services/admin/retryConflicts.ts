/**
 * Kafka applies concurrent changes of users and ACLs in turn, so its clients expect no conflict.
 */
import { isWalrusError } from '../../../base/errors.ts';

/** Each conflict means that another change has succeeded, so this many can run at once. */
const ATTEMPT_COUNT_MAX = 100;

/** Runs a change again while it fails with CONFLICT. */
export async function retryConflicts(change: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await change();
      return;
    } catch (error) {
      if (!isWalrusError(error, 'CONFLICT') || attempt >= ATTEMPT_COUNT_MAX) throw error;
    }
  }
}
