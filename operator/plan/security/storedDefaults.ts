/**
 * Finds the TLS modes that nobody has chosen. Pure. Up to release 0.9.0, the CRD stored `Disabled`
 * for each mode that a given `security.tls` left out, which would keep those ports as they are.
 */
import type { TlsPort } from '../../api/security.ts';
import type { WalrusCluster } from '../../api/walrusCluster.ts';

/** Not `clients`: applications depend on it. */
const PORTS = ['nodes', 'http'] as const;
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** They own the defaults of what they write, but LAST_APPLIED has their manifest. */
const CLIENT_SIDE_APPLIERS: ReadonlySet<string> = new Set([
  'kubectl-client-side-apply',
  'argocd-controller',
]);

/** In doubt, as after `kubectl create` or with Helm 3, a mode counts as chosen. */
export function findStoredDefaults({ metadata, spec }: WalrusCluster): readonly TlsPort[] {
  const { managedFields = [], annotations = {} } = metadata;
  const ofSpec = managedFields.filter(({ fieldsV1 }) => has(fieldsV1, ['f:spec', 'f:security']));
  if (ofSpec.length === 0) return [];
  const manifest = parseManifest(annotations[LAST_APPLIED]);
  return PORTS.filter((port) => {
    const path = ['spec', 'security', 'tls', port];
    if (spec.security?.tls?.[port] !== 'Disabled' || has(manifest, path)) return false;
    const fieldPath = path.map((name) => `f:${name}`);
    return ofSpec
      .filter(({ fieldsV1 }) => has(fieldsV1, fieldPath))
      .every(({ manager = '' }) => manifest !== null && CLIENT_SIDE_APPLIERS.has(manager));
  });
}

function has(value: unknown, path: readonly string[]): boolean {
  const found = path.reduce<unknown>(
    (parent, name) =>
      typeof parent === 'object' && parent !== null ? Reflect.get(parent, name) : undefined,
    value,
  );
  return found !== undefined;
}

/** @returns null if there is none. Anybody may have written the annotation. */
function parseManifest(text = 'null'): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
