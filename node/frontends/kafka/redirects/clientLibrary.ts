/**
 * The client libraries that follow a redirect without harm. Others are never redirected: on
 * NOT_LEADER_OR_FOLLOWER, kafkajs for example can lose records, and rejoins its group (ADR 0450).
 */
import type { ProducerConnection } from '../../../log/append/handovers.ts';
import type { Principal } from '../../../security/principal.ts';
import type { Services } from '../../../services/services.ts';

/** What redirects need of a `KafkaCall`, whose session holds them. */
export interface RedirectCall {
  readonly services: Services;
  readonly principal: Principal;
  readonly session: ProducerConnection;
  readonly version: number;
}

/** Where `kubectl port-forward` connects from, as ACLs spell it. Sidecars use other addresses. */
const TUNNEL_HOSTS: readonly (string | undefined)[] = ['127.0.0.1', '0:0:0:0:0:0:0:1'];
const LOOPBACK_ADDRESS = /^(127\.|localhost:|\[::1\]:)/;

export type ClientLibrary = 'java' | 'franz-go' | 'librdkafka';

/** Recognizes a library by the name and version in its ApiVersions request (KIP-511). */
export function identifyLibrary({ principal }: RedirectCall): ClientLibrary | null {
  const { software, id } = principal.client;
  if (software.startsWith('apache-kafka-java ')) return 'java';
  // Older versions send ApiVersions only on their first connection. `kgo` is the default id.
  if (software.startsWith('kgo ') || (software === '' && id === 'kgo')) return 'franz-go';
  return /^confluent-kafka-|rdkafka/.test(software) ? 'librdkafka' : null;
}

/** Whether a client may be told of another leader. */
export function mayRedirect(call: RedirectCall): boolean {
  const { redirectKafkaClients = true } = call.services.context.limits;
  return redirectKafkaClients && identifyLibrary(call) !== null && !isTunneled(call);
}

/**
 * Such a client may know the nodes by other addresses, as behind the kubectl proxy of 0.7.0. Given
 * a second address for a node, Java's consumer stalls.
 */
function isTunneled({ principal, services }: RedirectCall): boolean {
  if (!TUNNEL_HOSTS.includes(principal.caller.host)) return false;
  return !LOOPBACK_ADDRESS.test(services.node.addressFor(principal.listener) ?? '');
}
