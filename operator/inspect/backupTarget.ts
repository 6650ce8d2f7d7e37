/** Chooses the pod in which `walrus kube backup` runs. Pure. */
import { HTTP_PORT, NODE, kubectl } from '../desired/names.ts';
import { drainFlags } from '../desired/security.ts';
import type { Findings } from './findings.ts';

/** Returns the arguments for kubectl. @throws {Error} with what to do. */
export function backupTarget({
  cluster,
  pods,
}: Pick<Findings, 'cluster' | 'pods'>): readonly string[] {
  const { name, namespace } = cluster.metadata;
  if (cluster.spec.objectStore?.location === undefined)
    throw new Error(
      `${name} has no bucket. Set spec.objectStore.location: see docs/tiered-storage.md`,
    );
  const pod = pods.find(({ isReady, isDeleting }) => isReady && !isDeleting);
  if (pod === undefined)
    throw new Error(
      `No node of ${name} is ready: see ${kubectl(cluster, `walrus status ${name}`)}`,
    );
  // Like the preStop hook, it needs only the pod's own http port, so any mix of TLS modes works.
  const flags = ['--http', `127.0.0.1:${HTTP_PORT}`, ...drainFlags(pod.tls)];
  return [
    'exec',
    '-n',
    namespace,
    pod.name,
    '-c',
    NODE,
    '--',
    'walrus',
    'cluster',
    'backup',
    ...flags,
  ];
}
