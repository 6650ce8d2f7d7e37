import type { ReactNode } from 'react';
import type { Clients } from '../../protocol/http/clients.ts';
import { Notice } from '../ui/layout.tsx';

/** A warning for each node that did not report its clients. */
export function MissingNodes({ nodes }: { readonly nodes: Clients['missingNodes'] }): ReactNode {
  return nodes.map(({ nodeId, reason }) => (
    <Notice key={nodeId} tone="warning" title={`The clients of node ${nodeId} are missing:`}>
      {reason}.
    </Notice>
  ));
}
