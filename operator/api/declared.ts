/** What is declared in a WalrusCluster, such as a WalrusTopic, as the API server has it. */
import type { API_VERSION, WalrusCluster } from './walrusCluster.ts';

export interface Declared {
  readonly metadata: WalrusCluster['metadata'];
  readonly spec: { readonly cluster: string; readonly clusterNamespace?: string };
}

export interface DeclaredAs<
  Kind extends string,
  Spec extends Declared['spec'],
  Status,
> extends Declared {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: Kind;
  readonly spec: Spec;
  readonly status?: Status;
}

/** What its condition Ready says. */
export type ReadyJudgement<Reason extends string> = readonly [
  status: 'True' | 'False' | 'Unknown',
  reason: Reason,
  message: string,
];

/** `namespace/name` of its WalrusCluster. */
export function clusterKeyOf({ metadata, spec }: Declared): string {
  return `${spec.clusterNamespace ?? metadata.namespace}/${spec.cluster}`;
}

/** Whether it is in another namespace than its WalrusCluster, and so needs a grant. */
export function isOfTeam({ metadata, spec }: Declared): boolean {
  return (spec.clusterNamespace ?? metadata.namespace) !== metadata.namespace;
}
