/** A node that has to open its disk again ends with this error, and its process restarts it. */
import { WalrusError } from '../../base/errors.ts';

/** Makes the error. */
export function restartError(why: string): WalrusError {
  return new WalrusError('SHUTTING_DOWN', why, { details: { isRestart: true } });
}

/** Whether a node has ended in order to be started again. */
export function isRestart({ details }: WalrusError): boolean {
  return details['isRestart'] === true;
}
