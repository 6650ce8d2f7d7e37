/** Keeps one of this node's declarations in the metadata up to date (state/policies.ts). */
import { isWalrusError } from '../../base/errors.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { NodeId } from '../../base/units.ts';
import type { Metadata } from '../state/types.ts';
import type { MetadataService } from './types.ts';

const RETRY_MS = 1000;

export interface Declaration {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly value: number;
  /** Whether proposing it would change the metadata, and is allowed at its feature level. */
  isDue(metadata: Metadata): boolean;
}

/** Checks after each change, because a proposal of an earlier boot may be applied late. */
export function keepDeclared(
  service: MetadataService,
  clock: Clock,
  declaration: Declaration,
): void {
  const { nodeId, name, value } = declaration;
  let isProposing = false;
  const check = (): void => {
    if (isProposing || !service.state.nodes.has(nodeId)) return;
    if (!declaration.isDue(service.state)) return;
    isProposing = true;
    clock.defer(() => void propose());
  };
  const propose = async (): Promise<void> => {
    try {
      await service.propose({ type: 'DeclarePolicies', nodeId, values: [{ name, value }] });
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    }
    clock.setTimer(RETRY_MS, () => {
      isProposing = false;
      check();
    });
  };
  service.onApplied(check);
  check();
}
