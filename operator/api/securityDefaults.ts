/**
 * What a cluster gets for the fields that `spec.security` leaves out (ADR 0550). The defaults close
 * every port. But they never close the client port of a running cluster, whose applications would
 * be locked out: it keeps its settings and its image until the spec says what it should be.
 */
import type { ClientPort, Running, WalrusCluster, WalrusClusterSpec } from './walrusCluster.ts';

type Security = NonNullable<WalrusClusterSpec['security']>;

/** The fields of `spec.security` that decide who may use the client port. */
interface ClientFields {
  readonly accessControl?: ClientPort['accessControl'];
  readonly clients?: ClientPort['tls'] | undefined;
  readonly isAuthenticationRequired?: boolean | undefined;
}

const CERTIFICATE_LIFETIME = '365d';

/**
 * Fills in `spec.security`. Everything that the operator decides starts from the result.
 * @param running - null for a new cluster.
 */
export function withSecurityDefaults(
  cluster: WalrusCluster,
  running: Running | null,
): WalrusCluster {
  const given = cluster.spec.security ?? {};
  const kept = running === null ? {} : keptFields(given, running.port);
  const unstated = describe(kept);
  const spec = {
    ...cluster.spec,
    ...(unstated.length > 0 && running?.image !== undefined && { image: running.image }),
    security: securityOf(given, kept),
  };
  return { ...cluster, spec, ...(running !== null && { running: { ...running, unstated } }) };
}

/** TLS and authentication follow `accessControl`, so that this one field opens the port. */
function defaultsOf(accessControl: ClientPort['accessControl']): ClientPort {
  return {
    accessControl,
    tls: accessControl === 'Disabled' ? 'Disabled' : 'Required',
    isAuthenticationRequired: accessControl === 'Enforced',
  };
}

/** Returns the running values of the omitted fields whose defaults would lock clients out. */
function keptFields(given: Security, port: ClientPort): ClientFields {
  const { clients, isAuthenticationRequired, ...mode } = fieldsAtRisk(given.accessControl, port);
  return {
    ...mode,
    ...(given.tls?.clients === undefined && { clients }),
    ...(given.authentication === undefined && { isAuthenticationRequired }),
  };
}

function fieldsAtRisk(given: Security['accessControl'], port: ClientPort): ClientFields {
  const isEnforced = port.accessControl === 'Enforced';
  if (given === undefined && !isEnforced) return differences(port);
  // The owner has asked to close the port.
  if (given === 'Enforced' && !isEnforced) return {};
  const wanted = defaultsOf(given ?? 'Enforced');
  // In a closed cluster, `Optional` is a stage of the rollout of `Required`.
  const isTlsWeaker = isEnforced ? port.tls === 'Disabled' : port.tls !== 'Required';
  const isAnonymous = wanted.isAuthenticationRequired && !port.isAuthenticationRequired;
  return {
    clients: wanted.tls === 'Required' && isTlsWeaker ? port.tls : undefined,
    isAuthenticationRequired: isAnonymous ? false : undefined,
  };
}

/** Returns the fewest fields that describe a port whose ACLs are not enforced. */
function differences({ accessControl, tls, isAuthenticationRequired }: ClientPort): ClientFields {
  return {
    accessControl,
    ...(tls !== defaultsOf(accessControl).tls && { clients: tls }),
    ...(isAuthenticationRequired && { isAuthenticationRequired }),
  };
}

function securityOf(given: Security, kept: ClientFields): Security {
  const { accessControl = kept.accessControl ?? 'Enforced', authentication, ...others } = given;
  const defaults = defaultsOf(accessControl);
  const tls = {
    clients: kept.clients ?? defaults.tls,
    nodes: 'Required',
    // The operator and Prometheus use HTTPS. Probes and port forwarding need no CA.
    http: 'Optional',
    certificateLifetime: CERTIFICATE_LIFETIME,
    ...given.tls,
  } as const;
  // Only a given `Disabled` lets nodes lower their mode. And without access control, the operator
  // has no user to authenticate as.
  if (kept.accessControl === 'Disabled')
    return { ...others, tls, ...(authentication?.required === false && { authentication }) };
  const isRequired = kept.isAuthenticationRequired ?? defaults.isAuthenticationRequired;
  return {
    accessControl,
    ...(isRequired && { authentication: { required: true } }),
    ...given,
    tls,
  };
}

/** Writes the fields as they would appear in `spec.security`. */
function describe({ accessControl, clients, isAuthenticationRequired }: ClientFields): string[] {
  return [
    ...(accessControl === undefined ? [] : [`accessControl: ${accessControl}`]),
    ...(clients === undefined ? [] : [`tls: {clients: ${clients}}`]),
    ...(isAuthenticationRequired === undefined
      ? []
      : [`authentication: {required: ${isAuthenticationRequired}}`]),
  ];
}
