/** A Walrus source and its built-in registry, through its client port and as the mirror's user. */
import { AdminRequests } from '../../client/admin/adminRequests.ts';
import { settingsOf } from '../../client/clientOptions.ts';
import type { ClientOptions } from '../../client/clientOptions.ts';
import type { KafkaSourceOptions } from '../../mirror/kafka/brokers.ts';
import { ConnectionPool } from '../../client/net/pool.ts';
import { builtInRegistry } from '../../client/registry/builtInRegistry.ts';
import type { RegistryClient } from '../../client/registry/registryClient.ts';
import type { ClientWorld } from '../../client/world.ts';

const REQUEST_TIMEOUT_MS = 15_000;

export function openWalrusRegistry(
  world: ClientWorld,
  source: KafkaSourceOptions,
  signal: AbortSignal,
): RegistryClient {
  return builtInRegistry(openWalrusSource(world, source, signal), "The source's schema registry");
}

/** It connects on first use, and closes at the signal. */
export function openWalrusSource(
  world: ClientWorld,
  source: KafkaSourceOptions,
  signal: AbortSignal,
): AdminRequests {
  const options = { addresses: source.addresses, clientName: 'walrus-mirror', ...loginOf(source) };
  const pool = new ConnectionPool(world, settingsOf(options));
  signal.addEventListener('abort', () => pool.close(), { once: true });
  return new AdminRequests(world, pool, REQUEST_TIMEOUT_MS);
}

/** A secret is read for each connection, since the properties may change. */
function loginOf(source: KafkaSourceOptions): Omit<ClientOptions, 'addresses'> {
  const first = source.sasl;
  if (first === undefined) return {};
  const secret = (): string | Promise<string> => {
    const sasl = source.sasl ?? first;
    return sasl.mechanism === 'OAUTHBEARER' ? sasl.token() : sasl.password;
  };
  // `security.protocol` has decided on TLS, which belongs to the world's network.
  return first.mechanism === 'OAUTHBEARER'
    ? { token: secret, allowPlaintextCredentials: true }
    : { user: first.user, password: secret };
}
