/** Keeps the metadata up to date with this node's forms of names (state/nameForms.ts). */
import { supports } from '../../base/cluster/features.ts';
import { isWalrusError } from '../../base/errors.ts';
import type { ServerContext } from '../server/serverContext.ts';
import { NAME_FORMS, bitsOfForms, declaredForms } from '../state/nameForms.ts';
import type { NameForm } from '../state/nameForms.ts';

const RETRY_MS = 1000;

/** Checks after each change, because a proposal of an earlier boot may be applied late. */
export function keepFormsDeclared(context: ServerContext, forms: readonly NameForm[]): void {
  const {
    metadata: service,
    self: { nodeId },
  } = context.parts;
  const value = bitsOfForms(forms);
  let isProposing = false;
  const check = (): void => {
    const metadata = service.state;
    if (isProposing || declaredForms(metadata, nodeId) === value) return;
    if (!supports(metadata, 'nodePolicies') || !metadata.nodes.has(nodeId)) return;
    isProposing = true;
    context.clock.defer(() => void propose());
  };
  const propose = async (): Promise<void> => {
    try {
      await service.propose({
        type: 'DeclarePolicies',
        nodeId,
        values: [{ name: NAME_FORMS, value }],
      });
    } catch (error) {
      if (!isWalrusError(error)) context.onBug(error);
    }
    context.clock.setTimer(RETRY_MS, () => {
      isProposing = false;
      check();
    });
  };
  service.onApplied(check);
  check();
}
