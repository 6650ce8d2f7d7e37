/**
 * The objects through which a Prometheus operator finds a cluster. They are created only if they
 * are asked for and the API server has these kinds.
 */
import { hasAccessControl } from '../api/security.ts';
import type { TlsStage } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { clusterAlerts } from './alerts.ts';
import { namesOf, selectorOf } from './names.ts';
import { child } from './object.ts';
import { TOKEN_KEY, firstStage, serverNameOf } from './security.ts';
import type { KubernetesObject, OperatorDefaults } from './types.ts';

const API_VERSION = 'monitoring.coreos.com/v1';
/** Kinds that an API server may not have. */
export const MONITORING_KINDS = ['PodMonitor', 'PrometheusRule'] as const;
type MonitoringKind = (typeof MONITORING_KINDS)[number];

export function isMonitoring({ kind }: { readonly kind: string }): boolean {
  return (MONITORING_KINDS as readonly string[]).includes(kind);
}

/** What the objects say besides the spec. */
type Context = Pick<OperatorDefaults, 'runbookUrl'> & { readonly tls?: TlsStage };
type Builder = (cluster: WalrusCluster, context: Context) => KubernetesObject;

const BUILDERS: Readonly<Record<MonitoringKind, Builder>> = {
  PodMonitor: podMonitor,
  PrometheusRule: prometheusRule,
};

export function requestedKinds({ spec }: WalrusCluster): readonly MonitoringKind[] {
  const isRequested = {
    PodMonitor: spec.monitoring?.podMonitor === true,
    PrometheusRule: spec.monitoring?.prometheusRule === true,
  };
  return MONITORING_KINDS.filter((kind) => isRequested[kind]);
}

export function monitoringObjects(
  cluster: WalrusCluster,
  context: Context,
): readonly KubernetesObject[] {
  return requestedKinds(cluster).map((kind) => BUILDERS[kind](cluster, context));
}

function metadataOf({ spec }: WalrusCluster, name: string): Parameters<typeof child>[2] {
  const labels = spec.monitoring?.labels;
  return labels === undefined ? { name } : { name, labels };
}

/** All nodes show a certificate with the name of the Service for clients. */
function schemeOf(
  cluster: WalrusCluster,
  { isHttps, secretName, bundleName = secretName }: TlsStage,
): object {
  if (!isHttps) return {};
  const ca = { secret: { name: bundleName, key: 'ca.crt' } };
  return { scheme: 'https', tlsConfig: { ca, serverName: serverNameOf(cluster) } };
}

/** Without it, a cluster with access control hides the names of topics and groups. */
function authorizationOf(cluster: WalrusCluster): object {
  if (!hasAccessControl(cluster)) return {};
  const credentials = { name: namesOf(cluster).metricsToken, key: TOKEN_KEY };
  return { authorization: { type: 'Bearer', credentials } };
}

function podMonitor(
  cluster: WalrusCluster,
  { tls = firstStage(cluster) }: Context,
): KubernetesObject {
  return child(
    cluster,
    [API_VERSION, 'PodMonitor'],
    metadataOf(cluster, namesOf(cluster).podMonitor),
    {
      spec: {
        selector: { matchLabels: selectorOf(cluster) },
        podMetricsEndpoints: [
          {
            port: 'http',
            path: '/metrics',
            ...schemeOf(cluster, tls),
            ...authorizationOf(cluster),
            relabelings: [
              // The labels by which alerts and dashboards know a cluster, in addition to the
              // namespace.
              {
                sourceLabels: ['__meta_kubernetes_pod_label_app_kubernetes_io_instance'],
                targetLabel: 'walrus_cluster',
              },
            ],
          },
        ],
      },
    },
  );
}

function prometheusRule(cluster: WalrusCluster, { runbookUrl }: Context): KubernetesObject {
  const { namespace, name } = cluster.metadata;
  return child(
    cluster,
    [API_VERSION, 'PrometheusRule'],
    metadataOf(cluster, namesOf(cluster).prometheusRule),
    { spec: { groups: clusterAlerts({ namespace, walrus_cluster: name }, runbookUrl ?? null) } },
  );
}
