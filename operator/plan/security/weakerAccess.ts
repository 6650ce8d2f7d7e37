/**
 * Decides whether nodes may start with less access control than their cluster remembers. Pure.
 * Earlier releases do not start with that setting, so it needs evidence that the image knows it.
 */
import type { WalrusCluster } from '../../api/walrusCluster.ts';
import { WEAKER_ACCESS_VARIABLE, imageOfPod, variableOf } from '../../desired/security.ts';
import type { Desired } from '../../desired/types.ts';
import type { Observed, PodView } from '../../observe/types.ts';

/** A node names this flag when it refuses to start without it. */
const FLAG = '--allow-weaker-access-control';

export function allowsWeakerAccess(
  observed: Observed,
  { image, version }: Pick<Desired, 'image' | 'version'>,
): boolean {
  const { cluster, statefulSet, pods } = observed;
  const asksForAccess = asksForWeakerAccess(cluster);
  if (!asksForAccess && !asksForPlaintext(cluster)) return false;
  // A cluster that has never required TLS does not need the setting, so that takes evidence.
  if (version !== null && asksForAccess) return true;
  if (statefulSet === null) return false;
  const { template } = statefulSet.object['spec'] as { readonly template: { spec: object } };
  if (imageOfPod(template.spec) !== image) return false;
  // Taking it away again would restart every pod.
  if (variableOf(template.spec, WEAKER_ACCESS_VARIABLE) !== undefined) return true;
  const isKnown = statefulSet.observedGeneration === statefulSet.generation;
  const ofImage = pods.filter(({ revision }) => isKnown && revision === statefulSet.updateRevision);
  return ofImage.some((pod) => needsSetting(observed, pod));
}

/** A field that was only left out asks for nothing, so that a slip in a manifest opens no port. */
function asksForWeakerAccess({ spec }: WalrusCluster): boolean {
  const { accessControl, authentication } = spec.security ?? {};
  if (accessControl === undefined) return false;
  return accessControl !== 'Enforced' || authentication?.required === false;
}

function asksForPlaintext({ spec }: WalrusCluster): boolean {
  const { accessControl, tls } = spec.security ?? {};
  return accessControl !== undefined && tls?.clients !== 'Required';
}

/** Whether its node has refused to start without the setting, or would after a restart. */
function needsSetting({ cluster, admin }: Observed, pod: PodView): boolean {
  const node = admin.nodes.get(pod.ordinal);
  const said = [pod.lastEnd?.words, node?.waitReason];
  if (said.some((words) => words?.includes(FLAG) === true)) return true;
  return isLowered(cluster, pod) && node !== undefined;
}

function isLowered(cluster: WalrusCluster, { access, tls }: PodView): boolean {
  const { accessControl, authentication } = cluster.spec.security ?? {};
  return (
    (access.mode === 'Enforced' && accessControl !== 'Enforced') ||
    (access.isAuthenticationRequired && authentication?.required !== true) ||
    (tls.clients === 'Required' && asksForPlaintext(cluster))
  );
}
