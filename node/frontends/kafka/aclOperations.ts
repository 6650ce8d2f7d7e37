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
 * Returns a bit field with the bit of each authorized operation's code; 0 if the client may not
 * describe the resource. Nothing is audited.
 * @param name - Of the topic or group; '' for the cluster.
 */
export function authorizedOperations(
  { guard }: { readonly guard: Pick<KafkaCall['guard'], 'permits'> },
  resource: Resource,
  name: string,
): number {
  if (!guard.permits({ operation: 'Describe', resource, name })) return 0;
  return REPORTED[resource]
    .filter(([, operation]) => operation === null || guard.permits({ operation, resource, name }))
    .reduce((bits, [code]) => bits | (1 << code), 0);
}
