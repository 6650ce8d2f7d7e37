/** Reads from the watches how a cluster runs now, whatever its spec says. */
import { CLIENT_PORT_ANNOTATION, parsePortNote, strictestPort } from '../api/clientPort.ts';
import type { ClientPort, Running, WalrusCluster } from '../api/walrusCluster.ts';
import { FIRST_ORDINAL, claimName, namesOf, podName } from '../desired/names.ts';
import { accessOfPod, imageOfPod, tlsOfPod } from '../desired/security.ts';
import type { Stored } from '../kube/listWatch.ts';
import type { Store, Stores } from './observer.ts';
import { childView, claimView } from './views.ts';

/**
 * While pods differ, the strictest counts. So reverting a change that is opening the port closes it
 * again. Without pods, the claims say how the cluster ran last.
 * @returns null for a new cluster.
 */
export function runningOf(cluster: WalrusCluster, stores: Stores): Running | null {
  const { metadata, spec, status } = cluster;
  const find = (store: Store, name: string): Stored[] =>
    [store.objects.get(`${metadata.namespace}/${name}`) ?? []].flat();
  const ordinals = Array.from(
    { length: Math.max(spec.replicas, status?.replicas ?? 0) },
    (_, index) => FIRST_ORDINAL + index,
  );
  const templates = find(stores.statefulSets, namesOf(cluster).statefulSet)
    .filter((set) => childView('StatefulSet', set, cluster).ownership === 'Own')
    .map((set) => (set['spec'] as { readonly template: Stored }).template);
  const pods = ordinals
    .flatMap((ordinal) => find(stores.pods, podName(cluster, ordinal)))
    .filter((pod) => templates.length > 0 || isOrphan(pod));
  const specs = [...templates, ...pods].map((each) => each['spec'] as object);
  const port = strictestPort(specs.map(portOfPod));
  if (port !== null) return { port, image: specs.map(imageOfPod)[0] };
  const claims = ordinals
    .flatMap((ordinal) => find(stores.claims, claimName(cluster, ordinal)))
    .filter((claim) => claimView(claim, cluster, null)?.isDeleting === false);
  const noted = strictestPort(claims.flatMap((claim) => notedPort(claim) ?? []));
  return noted === null ? null : { port: noted };
}

/** Its StatefulSet was deleted without it. Other pods without one belong to a deleted cluster. */
function isOrphan({ metadata }: Stored): boolean {
  const owners = (metadata['ownerReferences'] ?? []) as readonly unknown[];
  return owners.length === 0 && metadata['deletionTimestamp'] === undefined;
}

function portOfPod(spec: object): ClientPort {
  const { mode, isAuthenticationRequired } = accessOfPod(spec);
  return { accessControl: mode, tls: tlsOfPod(spec).clients, isAuthenticationRequired };
}

function notedPort({ metadata }: Stored): ClientPort | null {
  const annotations = (metadata['annotations'] ?? {}) as Readonly<Record<string, string>>;
  return parsePortNote(annotations[CLIENT_PORT_ANNOTATION]);
}
