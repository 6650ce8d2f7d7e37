/** How tests and benchmarks configure Kafka brokers on one machine. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';

export const HOST = '127.0.0.1';
/** What a broker logs once it serves. */
export const STARTED = 'Kafka Server started';

/** Begins with a digit: the storage tool would take a leading hyphen for an option. */
export function newClusterId(): string {
  return `0${randomBytes(16).toString('base64url').slice(1)}`;
}

/**
 * The settings of a broker: Kafka's defaults, but for what a cluster on one machine needs.
 * @param ports - Of all brokers, then of all controllers.
 */
export function settingsOf(index: number, ports: readonly number[], directory: string): string {
  const count = ports.length / 2;
  const controllers = ports.slice(count).map((port) => `${HOST}:${port}`);
  const listener = `PLAINTEXT://${HOST}:${ports[index] ?? 0}`;
  return `process.roles=broker,controller
node.id=${index + 1}
controller.quorum.voters=${controllers.map((address, i) => `${i + 1}@${address}`).join(',')}
controller.listener.names=CONTROLLER
listeners=${listener},CONTROLLER://${controllers[index] ?? ''}
advertised.listeners=${listener}
log.dirs=${path.join(directory, `data-${index + 1}`)}
log.segment.delete.delay.ms=0
group.initial.rebalance.delay.ms=0
`;
}
