/** A node's HTTP port: health, metrics, the HTTP API with the console, and the admin API. */
import type { Registry } from 'prom-client';
import type { NodeSettings } from '../../config/config.ts';
import { adminGateOptionsOf } from '../access/accessOptions.ts';
import { adminGate } from './adminGate.ts';
import { adminRoutes } from './adminRoutes.ts';
import { createMetricsFilter } from '../metrics/metricsPrivacy.ts';
import { startHttpServer } from './httpServer.ts';
import type { Check, RunningHttpServer } from './httpServer.ts';
import { addProcessMetrics } from '../metrics/metrics.ts';
import { httpConnectionCountMax } from '../net/serverLimits.ts';
import type { NodeTls } from '../tls/nodeTls.ts';
import { snapshotOf } from '../../admin/metricsSnapshot.ts';
import type { AdminApi } from '../../admin/adminApi.ts';
import type { AdminNode } from '../../admin/adminApi.ts';
import type { AuditLog } from '../../security/auditLog.ts';
import type { ClientServer } from '../../frontends/clientServer.ts';
import type { StreamPeerTransport } from '../../peers/peerTransport.ts';
import { registerAwaitedGauges } from '../metrics/nodeGauges.ts';
import { registerTopicMetrics } from '../metrics/topicMetrics.ts';
import { webRoutes } from '../web/webRoutes.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { HttpListenerOptions } from './httpListener.ts';

export interface NodeHttpPortOptions extends Omit<HttpListenerOptions, 'host' | 'port'> {
  readonly settings: NodeSettings;
  readonly clock: Clock;
  readonly registry: Registry;
  readonly tls: NodeTls | null;
  readonly audit: AuditLog;
  readonly transport: StreamPeerTransport;
  readonly admin: AdminApi;
  /** The port opens before the node's disk does, so these change later. */
  readonly node: Pick<AdminNode, 'parts' | 'isRegistered'>;
  readonly server: () => ClientServer | null;
  readonly ready: () => Check;
}

/** @throws {WalrusError} ADDRESS_IN_USE */
export async function openHttpPort(options: NodeHttpPortOptions): Promise<RunningHttpServer> {
  const {
    settings,
    clock,
    registry,
    tls,
    audit,
    transport,
    admin,
    node,
    server,
    ready,
    ...common
  } = options;
  addProcessMetrics(registry);
  tls?.registerGauges(registry);
  registerTopicMetrics(registry, settings.topicMetricsMax, () => server()?.topicMetrics);
  const http: RunningHttpServer = await startHttpServer({
    ...common,
    host: settings.httpHost,
    port: settings.httpPort,
    // Problems that a restart would not fix are no reason to restart.
    health: { live: () => ({ isOk: true, reasons: [] }), ready },
    registry,
    filterMetrics: createMetricsFilter(settings),
    beforeScrape: registerAwaitedGauges(registry, () =>
      snapshotOf({
        parts: node.parts,
        server: server(),
        eventLoop: server()?.eventLoop ?? null,
        httpConnectionCount: http.connectionCount(),
        transport,
        nowMs: clock.wallMs(),
      }),
    ),
    routes: webRoutes(settings, () => (node.isRegistered ? server()?.http : null) ?? null).use(
      adminRoutes(admin, adminGate(adminGateOptionsOf(settings, audit))),
    ),
    gate: tls?.gates.http ?? null,
    connectionCountMax: httpConnectionCountMax(settings),
  });
  return http;
}
