/** The precondition of requests that only the metadata leader serves. */
import { WalrusError } from '../../base/errors.ts';
import type { MetadataService } from '../metadata/types.ts';

/** @throws {WalrusError} NOT_LEADER, so that the caller finds the leader. */
export function checkLeads(metadata: MetadataService): void {
  if (!metadata.isLeader)
    throw new WalrusError('NOT_LEADER', 'This node is not the metadata leader');
}
