/** The admin token is also the secret with which nodes authenticate each other. */
import { createHmac } from 'node:crypto';
import { readAdminTokens } from '../../../client/io/adminToken.ts';
import { isWalrusError, messageOf } from '../../../base/errors.ts';
import type { Logger } from '../../../base/system/log.ts';
import { requiresPeerSecret } from '../../config/accessMode.ts';
import type { NodeSettings } from '../../config/config.ts';
import type { PeerSecrets } from '../../peers/peerAuthenticator.ts';

/**
 * Reads the file for each new connection, and keeps the last tokens while it is unusable.
 * @returns undefined for a node without a token.
 * @throws {WalrusError} INVALID_CONFIG if the file cannot be used now.
 */
export function peerSecretsOf(settings: NodeSettings, logger: Logger): PeerSecrets | undefined {
  const { adminTokenFile: file } = settings;
  if (file === '') return undefined;
  let tokens = readAdminTokens(file);
  let problem = '';
  return {
    isRequired: requiresPeerSecret(settings),
    list() {
      try {
        tokens = readAdminTokens(file);
        problem = '';
      } catch (error) {
        if (!isWalrusError(error)) throw error;
        if (problem !== messageOf(error))
          logger.log('warn', 'the admin token file is unusable', { reason: error.message });
        problem = error.message;
      }
      return tokens;
    },
    sign: (key, data) => createHmac('sha256', key).update(data).digest(),
  };
}
