/** The operator as a process: the real API server, clock and nodes, and its http port. */
import process from 'node:process';
import type { KubeConfig } from '@kubernetes/client-node';
import { Registry } from 'prom-client';
import { messageOf } from '../base/errors.ts';
import type { Logger } from '../base/system/log.ts';
import { SOFTWARE_VERSION } from '../base/version.ts';
import { adminTokenHeader } from '../client/io/adminToken.ts';
import { ConsoleLogger } from '../node/io/logs/consoleLogger.ts';
import { startHttpServer } from '../node/io/http/httpServer.ts';
import type { Check } from '../node/io/http/httpServer.ts';
import { addProcessMetrics } from '../node/io/metrics/metrics.ts';
import { RealClock } from '../node/io/process/realClock.ts';
import { RealRandom } from '../node/io/process/realRandom.ts';
import { OperatorMetrics } from './controller/metrics.ts';
import { Operator } from './controller/operator.ts';
import { HTTP_PORT } from './desired/names.ts';
import type { OperatorDefaults } from './desired/types.ts';
import type { KubeApi } from './kube/api.ts';
import { podAccess } from './kube/podAccess.ts';
import { HttpKubeApi } from './kube/httpApi.ts';
import { MeasuredKubeApi } from './kube/measuredApi.ts';
import { HttpAdminClient } from './observe/adminClient.ts';
import { ClusterAccess } from './observe/clusterAccess.ts';
import { connectTopics } from './observe/topicClient.ts';
import { makeVerifiers } from './observe/verifiers.ts';
import type { OperatorSettings } from './settings.ts';

export interface RunningOperator {
  readonly port: number;
  /** Stops everything and releases the lease. */
  stop(): Promise<void>;
}

/** @throws {WalrusError} ADDRESS_IN_USE, INVALID_CONFIG */
export async function runOperator(settings: OperatorSettings): Promise<RunningOperator> {
  const config = podAccess(process.env) ?? (await fromKubeconfig());
  const logger = new ConsoleLogger({ level: settings.logLevel });
  const registry = new Registry();
  const metrics = new OperatorMetrics(registry);
  const api = new HttpKubeApi(config, { clock: new RealClock(), logger });
  const operator = operatorOf(settings, { api, logger, metrics });
  metrics.observe(operator, settings.resyncMs);
  addProcessMetrics(registry);
  const http = await startHttpServer({
    host: settings.host,
    port: settings.port,
    registry,
    logger,
    health: { live: () => ({ isOk: true, reasons: [] }), ready: () => ready(api, operator) },
  });
  operator.start();
  const namespace = settings.namespace ?? '(all)';
  logger.log('info', 'the operator is running', { version: SOFTWARE_VERSION, namespace });
  return {
    port: http.port,
    async stop() {
      // Without credentials, not even the lease can be released, so there is nothing to wait for.
      if (api.problem !== null) api.close();
      await operator.stop();
      api.close();
      await http.close();
    },
  };
}

async function fromKubeconfig(): Promise<KubeConfig> {
  const { loadKubeconfig } = await import('./kube/kubeconfig.ts');
  return loadKubeconfig({});
}

function operatorOf(
  settings: OperatorSettings,
  world: { api: KubeApi; logger: Logger; metrics: OperatorMetrics },
): Operator {
  const { api, logger, metrics } = world;
  const { namespace, leaseNamespace, leaseName, identity, resyncMs } = settings;
  const clock = new RealClock();
  const access = new ClusterAccess();
  return new Operator({
    access,
    makeVerifiers,
    namespace,
    teamNamespaces: settings.teamNamespaces,
    leaseNamespace,
    leaseName,
    identity,
    resyncMs,
    logger,
    clock,
    api: new MeasuredKubeApi(api, clock, (request) => metrics.asked(request)),
    admin: new HttpAdminClient({
      port: settings.nodeHttpPort ?? HTTP_PORT,
      headers: adminTokenHeader,
      accessOf: (host) => access.node(host),
    }),
    random: new RealRandom(),
    connectTopics,
    connectUsers: connectTopics,
    defaults: defaultsOf(settings),
    onAction: ({ type }) => metrics.acted(type),
    onIrreversible: (step) => metrics.tookStep(step),
    onFailure: (kind) => metrics.failed(kind),
    onPass: (cluster) => metrics.passing(cluster),
    onBroken: (error) => end(logger, error),
  });
}

function defaultsOf(settings: OperatorSettings): OperatorDefaults {
  const { image, imageRepository, podNamespace, runbookUrl, hasPlatformUserIds = false } = settings;
  return {
    ...(image === undefined ? {} : { image }),
    ...(podNamespace === undefined ? {} : { operatorNamespace: podNamespace }),
    ...(runbookUrl === undefined ? {} : { runbookUrl }),
    imageRepository,
    hasPlatformUserIds,
    version: SOFTWARE_VERSION,
  };
}

function ready(api: HttpKubeApi, operator: Operator): Check {
  const reasons = api.problem === null ? operator.problems : [api.problem];
  return { isOk: reasons.length === 0, reasons };
}

/** Something that must never end has ended. Kubernetes starts the process again. */
function end(logger: Logger, error: unknown): void {
  logger.log('error', 'a watch has ended', { reason: messageOf(error) });
  setImmediate(() => {
    throw error;
  });
}
