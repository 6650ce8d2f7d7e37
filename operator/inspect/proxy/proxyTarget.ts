/** Finds the pods for `walrus kube proxy`, and the CA that verifies them. */
import { CLIENT_PORT, kubectl, podName } from '../../desired/names.ts';
import { serverNameOf } from '../../desired/security.ts';
import { isKubeError } from '../../kube/api.ts';
import type { KubeApi } from '../../kube/api.ts';
import { bundleOf, readSecret } from '../../observe/security.ts';
import type { Findings } from '../findings.ts';
import type { KafkaProxyOptions } from './kafkaProxy.ts';

export interface ProxyTarget extends Pick<KafkaProxyOptions, 'clusterId' | 'nodeIds' | 'trust'> {
  readonly namespace: string;
  readonly port: number;
  readonly podOf: (nodeId: number) => string;
}

/** @param ca - null: from the nodes' Secret. @throws {Error} with what to do. */
export async function proxyTarget(
  api: Pick<KubeApi, 'request'>,
  findings: Findings,
  ca: string | null,
): Promise<ProxyTarget> {
  const { cluster, pods } = findings;
  const { name, namespace } = cluster.metadata;
  const nodeIds = pods.filter(({ isReady }) => isReady).map(({ ordinal }) => ordinal);
  if (nodeIds.length === 0)
    throw new Error(
      `No node of ${name} is ready: see ${kubectl(cluster, `walrus status ${name}`)}`,
    );
  const hasTls = pods.every(({ tls }) => tls.clients !== 'Disabled');
  const servername = serverNameOf(cluster);
  const trust = hasTls ? { ca: ca ?? (await caOf(api, findings)), servername } : null;
  return {
    namespace,
    clusterId: cluster.status?.clusterId ?? cluster.metadata.uid,
    nodeIds,
    trust,
    port: CLIENT_PORT,
    podOf: (nodeId) => podName(cluster, nodeId),
  };
}

async function caOf(api: Pick<KubeApi, 'request'>, { cluster, pods }: Findings): Promise<string> {
  const authorities: string[] = [];
  for (const name of new Set(pods.map(({ tls }) => tls.secretName))) {
    const secret = await readSecret(api, cluster, name).catch((error: unknown) => {
      if (isKubeError(error, 403)) return null;
      throw error;
    });
    const ca = secret?.texts['ca.crt'];
    if (ca === undefined)
      throw new Error(
        `Cannot read the cluster's CA from the Secret ${name}. Save ca.crt of your user's Secret, and pass it with --tls-ca-file`,
      );
    authorities.push(ca);
  }
  return bundleOf(authorities);
}
