/** Stands in for Prometheus and its adapter: serves one gauge of the pods as a custom metric. */
import { once } from 'node:events';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { messageOf } from '../../base/errors.ts';
import { makeCertificate } from '../../base/testing/certificates.ts';
import { HTTP_PORT } from '../../operator/desired/names.ts';
import { addressesIn } from '../kube/spec.ts';
import { isReady } from './testedCluster.ts';
import type { Pod, TestedCluster } from './testedCluster.ts';

const GROUP = 'custom.metrics.k8s.io';
const VERSION = 'v1beta2';
const API = `${GROUP}/${VERSION}`;

/** Scrapes a pod through the API server. @returns null while it lacks the gauge. */
export async function scrapeGauge(
  { kube, namespace }: TestedCluster,
  pod: string,
  name: string,
): Promise<number | null> {
  const url = `/api/v1/namespaces/${namespace}/pods/${pod}:${HTTP_PORT}/proxy/metrics`;
  const lines = (await kube.kubectl(['get', '--raw', url])).split('\n');
  const line = lines.find((each) => each.startsWith(`${name} `));
  return line === undefined ? null : Number(line.slice(name.length));
}

async function respond(cluster: TestedCluster, name: string, url: URL): Promise<object | null> {
  const { kube, namespace } = cluster;
  const kind = 'MetricValueList';
  if (url.pathname === `/apis/${API}`) {
    const resources = [{ name: `pods/${name}`, namespaced: true, kind, verbs: ['get'] }];
    return { apiVersion: 'v1', kind: 'APIResourceList', groupVersion: API, resources };
  }
  if (!url.pathname.endsWith(`/${name}`)) return null;
  // The query has the selector of the cluster's scale subresource.
  const pods = await kube.poll(`/api/v1/namespaces/${namespace}/pods${url.search}`);
  const items = [];
  for (const { metadata } of (pods as { items: readonly Pod[] }).items.filter(isReady)) {
    const value = await scrapeGauge(cluster, metadata.name, name);
    if (value === null) continue;
    items.push({
      describedObject: { apiVersion: 'v1', kind: 'Pod', namespace, name: metadata.name },
      metric: { name },
      timestamp: new Date().toISOString(),
      value: value.toFixed(3),
    });
  }
  return { apiVersion: API, kind, metadata: {}, items };
}

/** Registers the adapter. @returns a function that removes it. */
export async function serveCustomMetric(
  cluster: TestedCluster,
  name: string,
): Promise<() => Promise<void>> {
  const { kube, namespace } = cluster;
  const { host } = addressesIn(kube.spec);
  const { certificate: cert, key } = makeCertificate({ name: 'adapter' });
  const server = https.createServer({ cert, key }, (request, response) => {
    response.setHeader('content-type', 'application/json');
    respond(cluster, name, new URL(request.url ?? '', 'https://adapter')).then(
      (body) => response.writeHead(body === null ? 404 : 200).end(JSON.stringify(body)),
      (error: unknown) => response.writeHead(503).end(JSON.stringify(messageOf(error))),
    );
  });
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  const metadata = { name: 'adapter', namespace };
  await kube.apply([
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'ExternalName', externalName: host },
    },
    {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `${VERSION}.${GROUP}` },
      spec: {
        group: GROUP,
        version: VERSION,
        service: { ...metadata, port },
        insecureSkipTLSVerify: true,
        groupPriorityMinimum: 100,
        versionPriority: 100,
      },
    },
  ]);
  return async () => {
    await kube.kubectl(['delete', 'apiservice', `${VERSION}.${GROUP}`]);
    server.close().closeAllConnections();
  };
}
