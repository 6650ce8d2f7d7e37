/** Which configs of a queue can be set together. Pure. */
import type { GroupConfigName } from '../../../base/configs/groupConfigs.ts';
import { WalrusError } from '../../../base/errors.ts';
import { MODE_CONFIG } from '../../state/queueModes.ts';

/**
 * @param valueOf - Returns the value that a config would have.
 * @throws {WalrusError} INVALID_CONFIG
 */
export function checkModeConfigs(valueOf: (name: GroupConfigName) => string): void {
  const mode = valueOf(MODE_CONFIG);
  if (mode === 'plain' || valueOf('share.delivery.delay.ms') === '0') return;
  throw new WalrusError(
    'INVALID_CONFIG',
    `Invalid config: share.delivery.delay.ms applies only to plain queues, and this one is ${mode}`,
  );
}
