/** The definitions of Walrus in the cluster of the tests. */
import { LocalCluster } from './cluster.ts';
import type { KubeCluster } from './cluster.ts';

const WITH_FINALIZERS = ['walrustopics.walrus.io', 'walrususers.walrus.io'];
const DEFINITIONS = ['walrusclusters.walrus.io', ...WITH_FINALIZERS, 'walrusmirrors.walrus.io'];

interface Listing {
  readonly items: readonly {
    readonly metadata: { namespace: string; name: string; finalizers?: readonly string[] };
  }[];
}

/**
 * Whether the tests may change the definitions, and remove them at their end: every WalrusCluster
 * goes with them. On a cluster of somebody else only where there are none. To be asked before
 * anything is installed.
 */
export async function isDefinitionOurs(cluster: KubeCluster): Promise<boolean> {
  if (cluster instanceof LocalCluster) return true;
  const found = await cluster.kubectl([
    'get',
    'crd',
    ...DEFINITIONS,
    '--ignore-not-found',
    '-o=name',
  ]);
  return found.trim() === '';
}

/** Removes the finalizers that an operator has left, because it was removed before its cluster. */
export async function releaseObjects(cluster: KubeCluster): Promise<void> {
  const installed = await cluster.kubectl(['get', 'crd', '-o=name']);
  const patch = ['--type=merge', '-p', '{"metadata":{"finalizers":null}}'];
  for (const definition of WITH_FINALIZERS.filter((each) => installed.includes(each))) {
    const { items } = (await cluster.get([definition, '--all-namespaces'])) as Listing;
    for (const { namespace, name, finalizers = [] } of items.map(({ metadata }) => metadata)) {
      if (finalizers.length > 0)
        await cluster.kubectl(['-n', namespace, 'patch', definition, name, ...patch]);
    }
  }
}

export async function removeDefinition(cluster: KubeCluster): Promise<void> {
  await releaseObjects(cluster);
  await cluster.kubectl(['delete', 'crd', ...DEFINITIONS, '--ignore-not-found', '--wait']);
}
