/**
 * Where clients outside of Kubernetes find each node, by `spec.listeners.external`: from the
 * Services and the hosts, as far as they have addresses. Pure.
 */
import type { Judgement } from '../api/conditions.ts';
import type { WalrusClusterStatus } from '../api/walrusCluster.ts';
import {
  advertisedHost,
  externalListeners,
  listenerServiceName,
  servicePort,
} from '../desired/listeners.ts';
import type { ExternalListener } from '../desired/listeners.ts';
import type { Observed, PodView } from '../observe/types.ts';
import { keyOf } from './children.ts';
import { situationOf } from './situation.ts';
import type { Place, Situation } from './situation.ts';

/** More are of no use to begin with. */
const BOOTSTRAP_HOSTS_MAX = 3;

/** What clients are to be told for a node, by the listener's name. */
export interface ListenerOrder {
  readonly ordinal: number;
  readonly addresses: Readonly<Record<string, string>>;
}

interface Service {
  readonly spec?: { readonly ports?: readonly { readonly nodePort?: number }[] };
  readonly status?: {
    readonly loadBalancer?: {
      readonly ingress?: readonly { readonly hostname?: string; readonly ip?: string }[];
    };
  };
}

function serviceOf(
  { cluster, children }: Observed,
  listener: ExternalListener,
  ordinal: number | null,
): Service | null {
  const name = listenerServiceName(cluster, listener, ordinal);
  const view = children.get(keyOf({ kind: 'Service', name }));
  return view?.ownership === 'Own' ? view.object : null;
}

/** The `host:port` of a Service; null while it has none. */
function addressOf(
  observed: Observed,
  listener: ExternalListener,
  { ordinal, host }: { readonly ordinal: number | null; readonly host: string | null },
): string | null {
  const service = serviceOf(observed, listener, ordinal);
  if (service === null) return null;
  const found = host ?? hostOfService(observed, listener, { ordinal, service });
  const port =
    listener.type === 'NodePort' ? service.spec?.ports?.[0]?.nodePort : servicePort(listener);
  if (found === null || port === undefined) return null;
  return `${found.includes(':') ? `[${found}]` : found}:${port}`;
}

function hostOfService(
  { cluster }: Observed,
  listener: ExternalListener,
  { ordinal, service }: { readonly ordinal: number | null; readonly service: Service },
): string | null {
  if (listener.type === 'NodePort') return null;
  if (listener.type === 'ClusterIP')
    return `${listenerServiceName(cluster, listener, ordinal)}.${cluster.metadata.namespace}.svc`;
  const [ingress] = service.status?.loadBalancer?.ingress ?? [];
  return ingress?.hostname ?? ingress?.ip ?? null;
}

/** What the spec or the host of a pod says; null: the Service decides, or it has no host yet. */
function hostOf(
  { hosts }: Observed,
  listener: ExternalListener,
  { ordinal, pod }: Pick<Place, 'ordinal' | 'pod'>,
): string | null {
  const named = advertisedHost(listener, ordinal);
  if (named !== null || listener.type !== 'NodePort') return named;
  return hosts.get(pod?.nodeName ?? '') ?? pod?.hostIp ?? null;
}

function hasListener({ listeners }: PodView, { name, port }: ExternalListener): boolean {
  return listeners.includes(`${name}=${port}`);
}

/** What a node has now, and what it should have. */
function addressesOf(observed: Observed, { ordinal, pod, member }: Place): ListenerOrder {
  const present = member?.listeners ?? {};
  const entries = externalListeners(observed.cluster).flatMap((listener) => {
    if (pod !== null && !hasListener(pod, listener)) return [];
    const host = hostOf(observed, listener, { ordinal, pod });
    // While a pod is being replaced, the last address counts.
    const address = addressOf(observed, listener, { ordinal, host }) ?? present[listener.name];
    return address === undefined ? [] : [[listener.name, address] as const];
  });
  return { ordinal, addresses: Object.fromEntries(entries) };
}

/** For each node of which clients are told something else. */
export function listenerOrders(observed: Observed): readonly ListenerOrder[] {
  const { cluster } = observed;
  if (cluster.spec.paused || cluster.metadata.deletionTimestamp !== undefined) return [];
  return situationOf(observed).places.flatMap((place) => {
    const { member } = place;
    if (member === null) return [];
    const order = addressesOf(observed, place);
    return isSame(order.addresses, member.listeners) ? [] : [order];
  });
}

function isSame(one: ListenerOrder['addresses'], other: ListenerOrder['addresses']): boolean {
  const names = Object.keys(one);
  const hasAll = names.length === Object.keys(other).length;
  return hasAll && names.every((name) => one[name] === other[name]);
}

/** Addresses to begin with, for the status. */
export function bootstrapServers(
  observed: Observed,
): NonNullable<WalrusClusterStatus['listeners']> {
  const { places } = situationOf(observed);
  return externalListeners(observed.cluster).flatMap((listener) => {
    const hosts =
      listener.type === 'NodePort'
        ? places.map((place) => hostOf(observed, listener, place))
        : [null];
    const addresses = hosts.flatMap(
      (host) => addressOf(observed, listener, { ordinal: null, host }) ?? [],
    );
    const bootstrap = [...new Set(addresses)].slice(0, BOOTSTRAP_HOSTS_MAX).join(',');
    return bootstrap === '' ? [] : [{ name: listener.name, bootstrapServers: bootstrap }];
  });
}

/** Lists the hosts in all addresses that clients get, for the certificate. */
export function advertisedHosts(observed: Observed): readonly string[] {
  if (externalListeners(observed.cluster).length === 0) return [];
  const { places } = situationOf(observed);
  const addresses = [
    ...places.flatMap((place) => Object.values(addressesOf(observed, place).addresses)),
    ...bootstrapServers(observed).flatMap((listener) => listener.bootstrapServers.split(',')),
  ];
  const hosts = addresses.flatMap((address) => /^\[?([\w.:-]+)\]?:\d+$/.exec(address)?.[1] ?? []);
  return [...new Set(hosts)].sort();
}

export function toldOutside({ observed, places }: Situation): Judgement<'ListenersReady'> | null {
  const listeners = externalListeners(observed.cluster);
  if (listeners.length === 0) return null;
  for (const place of places) {
    for (const listener of listeners) {
      const why = waitsFor(observed, listener, place);
      if (why !== null) return ['False', 'Pending', why];
    }
  }
  const unadvertised = places.filter(({ ordinal, member }) => {
    const wanted = listeners.map(({ name }) => name);
    const isDue = listenerOrders(observed).some((order) => order.ordinal === ordinal);
    return isDue || wanted.some((name) => member?.listeners[name] === undefined);
  });
  if (unadvertised.length === 0) return ['True', 'Told', ''];
  const nodes = unadvertised.map(({ ordinal }) => ordinal).join(', ');
  return [
    'False',
    'NotTold',
    `The cluster does not advertise the addresses of these nodes yet: ${nodes}`,
  ];
}

function waitsFor(
  observed: Observed,
  listener: ExternalListener,
  { ordinal, pod }: Place,
): string | null {
  const about = `Listener ${listener.name} of node ${ordinal}`;
  if (pod === null) return `${about} waits for its pod`;
  if (!hasListener(pod, listener)) return `${about} begins with the next restart of the node`;
  const host = hostOf(observed, listener, { ordinal, pod });
  if (addressOf(observed, listener, { ordinal, host }) !== null) return null;
  if (listener.type === 'NodePort' && host === null)
    return `${about} waits until its pod has a host`;
  const name = listenerServiceName(observed.cluster, listener, ordinal);
  return `${about} waits for the address of Service ${name}: see kubectl describe service ${name}`;
}
