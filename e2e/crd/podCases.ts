/** What the API server takes and rejects in `spec.podTemplate`, and for a company's network. */

type Fields = Readonly<Record<string, unknown>>;

const volumes = [{ name: 'audit', emptyDir: {} }];
const VARIABLES = 'the operator sets WALRUS_*';
const HEARTBEAT = 'raftHeartbeatTicks must be at most a third';

function mountedAt(mountPath: string, name = 'audit'): Fields {
  return { podTemplate: { volumes, volumeMounts: [{ name, mountPath }] } };
}

function on443(type: string): Fields {
  return { listeners: { external: [{ name: 'web', type, port: 9094, advertisedPort: 443 }] } };
}

function withClientCa(tls: object): Fields {
  return { security: { tls: { clientCaSecretName: 'clients', ...tls } } };
}

export const POD_CREATIONS: readonly { spec: Fields; refusal?: string }[] = [
  { spec: { podTemplate: { securityContext: {} } } },
  { spec: { podTemplate: { securityContext: { runAsUser: 1_000_680_000, runAsGroup: 0 } } } },
  { spec: { podTemplate: { securityContext: { runAsUser: 0 } } }, refusal: 'runAsUser' },
  { spec: { podTemplate: { env: [{ name: 'TZ', value: 'UTC' }] } } },
  { spec: { podTemplate: { env: [{ name: 'WALRUS_DATA_DIR', value: '/' }] } }, refusal: VARIABLES },
  {
    spec: { podTemplate: { volumes: [{ name: 'data', emptyDir: {} }] } },
    refusal: 'these volume names are reserved',
  },
  { spec: mountedAt('/var/lib/walrus-audit/') },
  { spec: mountedAt('/audit', 'typo'), refusal: 'each of volumeMounts must name one of volumes' },
  ...[
    '/var/lib/walrus',
    '/etc/walrus/tls',
    '/var//lib/walrus',
    '/x/../var/lib/walrus',
    'audit',
  ].map((path) => ({ spec: mountedAt(path), refusal: 'mountPath must be an absolute path' })),
  { spec: { config: { upgradeHold: '7d', auditFile: '/audit/log' } } },
  { spec: { config: { raftHeartbeatTicks: 3 } }, refusal: HEARTBEAT },
  { spec: { config: { raftHeartbeatTicks: 3, raftElectionTicks: 9 } } },
  { spec: { config: { httpBasePath: '/walrus', httpTrustedProxies: ['192.0.2.0/24', '::1'] } } },
  { spec: { config: { httpBasePath: 'walrus/' } }, refusal: 'must be a path like /walrus' },
  { spec: { config: { httpTrustedProxies: ['nginx'] } }, refusal: 'must be an IP address' },
  { spec: { replicas: 5, placement: { nodesPerHost: 2 } } },
  { spec: { replicas: 1, placement: { nodesPerHost: 1 } } },
  { spec: { replicas: 4, placement: { nodesPerHost: 2 } }, refusal: 'replicas counts all nodes' },
  { spec: { placement: { nodesPerHost: 0 } }, refusal: 'nodesPerHost' },
  { spec: on443('LoadBalancer') },
  { spec: on443('NodePort'), refusal: 'advertisedPort needs the type' },
  { spec: withClientCa({ clients: 'Required' }) },
  { spec: withClientCa({}) },
  {
    spec: withClientCa({ clients: 'Disabled' }),
    refusal: 'clientCaSecretName needs TLS for clients',
  },
  {
    spec: withClientCa({ clients: 'Required', clientCertificates: true }),
    refusal: 'clientCaSecretName and clientCertificates are mutually exclusive',
  },
];
