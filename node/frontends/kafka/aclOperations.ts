/** The operations that a client is authorized for, as Kafka's responses report them (KIP-430). */
import type { Operation, Resource } from '../../../base/access.ts';
import { OPERATION_CODES } from './aclRules.ts';
import type { KafkaCall } from './call.ts';

/** Kafka's code of an operation, and what it needs here; null if it needs nothing. */
type Reported = readonly [code: number, needs: Operation | null];

const DESCRIBE_CONFIGS: Reported = [10, 'Describe'];
const ALTER_CONFIGS: Reported = [11, 'Alter'];
const IDEMPOTENT_WRITE: Reported = [12, null];

function reported(...operations: readonly Operation[]): Reported[] {
  const own = operations.map((operation): Reported => [OPERATION_CODES[operation], operation]);
  return [...own, DESCRIBE_CONFIGS, ALTER_CONFIGS];
}

const REPORTED: Readonly<Record<Resource, readonly Reported[]>> = {
  topic: reported('Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe'),
  group: reported('Read', 'Delete', 'Describe'),
  cluster: [...reported('Create', 'Alter', 'Describe', 'Operate'), IDEMPOTENT_WRITE],
};

/**
 * Returns the bit field for a response.
 * @param name - Of the topic or group; '' for the cluster.
 */
export function authorizedOperations(
  { services, principal }: KafkaCall,
  resource: Resource,
  name: string,
): number {
  return operationBits(resource, services.access.operations(principal, resource, name));
}

/** Sets the bit of each operation's code. */
export function operationBits(resource: Resource, operations: readonly string[]): number {
  if (!operations.includes('Describe')) return 0;
  return REPORTED[resource]
    .filter(([, operation]) => operation === null || operations.includes(operation))
    .reduce((bits, [code]) => bits | (1 << code), 0);
}
