/**
 * All objects that a WalrusCluster consists of. Pure: derived from the spec alone, never from what
 * is observed.
 */
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { certificates } from './certificate.ts';
import { listenerServices } from './listeners.ts';
import { monitoringObjects } from './monitoring.ts';
import { marked } from './object.ts';
import { disruptionBudget, networkPolicy, serviceAccount } from './policies.ts';
import { firstStage, withWeakerAccess } from './security.ts';
import { adminService, clientService, nodesService } from './services.ts';
import { statefulSet } from './statefulSet.ts';
import type { Desired, DesiredOptions, OperatorDefaults } from './types.ts';
import { withDefaultUser } from './podUser.ts';

export function imageOf({ spec }: WalrusCluster, defaults: OperatorDefaults): string {
  if (spec.image !== undefined) return spec.image;
  if (spec.version === undefined && defaults.image !== undefined) return defaults.image;
  return `${defaults.imageRepository}:${versionOf(spec.version, defaults)}`;
}

function versionOf(version: string | undefined, defaults: OperatorDefaults): string {
  return version ?? defaults.version;
}

export function desired(cluster: WalrusCluster, options: DesiredOptions): Desired {
  const { defaults, tls = firstStage(cluster), nodesCount = 0, advertised = [] } = options;
  const ofPods = options.allowsWeakerAccess === true ? withWeakerAccess(cluster) : cluster;
  const image = imageOf(cluster, defaults);
  return {
    statefulSet: marked(statefulSet(withDefaultUser(ofPods, defaults), image, tls)),
    image,
    version: cluster.spec.image === undefined ? versionOf(cluster.spec.version, defaults) : null,
    others: [
      serviceAccount(cluster),
      nodesService(cluster),
      clientService(cluster),
      adminService(cluster),
      ...listenerServices(cluster, Math.max(nodesCount, cluster.spec.replicas)),
      // As a new cluster gets it. The plan chooses the state that is written.
      disruptionBudget(cluster, { state: 'Unguarded' }),
      ...(cluster.spec.networkPolicy ? [networkPolicy(cluster, defaults)] : []),
      ...certificates(cluster, advertised),
      ...monitoringObjects(cluster, { ...defaults, tls }),
    ].map(marked),
  };
}
