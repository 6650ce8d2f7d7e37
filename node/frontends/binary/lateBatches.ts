/** The failures of batches whose partition joins their transaction late (T7). */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';

/** Only the leader that has permitted such a batch takes it. Its retry asks for that again. */
export function retryUnenlisted(cause: unknown): never {
  if (!isWalrusError(cause, 'INVALID_TRANSACTION_STATE')) throw cause;
  const message = 'The leader changed before the partition had joined the transaction';
  throw new WalrusError('NOT_LEADER', message, { cause });
}
