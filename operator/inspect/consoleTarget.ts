/** Chooses the pod whose console `walrus kube console` opens. Pure. */
import { HTTP_PORT, kubectl } from '../desired/names.ts';
import { serverNameOf } from '../desired/security.ts';
import type { Findings } from './findings.ts';

export interface ConsoleTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
  readonly scheme: 'http' | 'https';
  /** The name in the node's certificate. */
  readonly serverName: string;
}

/** @throws {Error} with what to do. */
export function consoleTarget({ cluster, pods }: Findings): ConsoleTarget {
  const { name, namespace } = cluster.metadata;
  if (cluster.spec.config?.httpApi !== true) {
    const patch = `patch walruscluster ${name} --type merge -p '{"spec":{"config":{"httpApi":true}}}'`;
    throw new Error(
      `The console of ${name} is off. This enables it, with a rolling restart: ${kubectl(cluster, patch)}`,
    );
  }
  // During a rolling restart, the newest pod has the setting, and is not about to be replaced.
  const [pod] = pods
    .filter(({ isReady, isDeleting }) => isReady && !isDeleting)
    .sort((a, b) => b.createdAtMs - a.createdAtMs);
  if (pod === undefined)
    throw new Error(
      `No node of ${name} is ready: see ${kubectl(cluster, `walrus status ${name}`)}`,
    );
  return {
    namespace,
    pod: pod.name,
    port: HTTP_PORT,
    scheme: pod.tls.http === 'Required' ? 'https' : 'http',
    serverName: serverNameOf(cluster),
  };
}
