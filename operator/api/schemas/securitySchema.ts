/**
 * `spec.security` of a WalrusCluster. Its words are not `on` and `off`: without quotes, YAML takes
 * those for true and false. The operator fills in the modes (operator/api/securityDefaults.ts).
 */
import { Type } from '@sinclair/typebox';
import { duration } from '../../../node/config/kinds.ts';
import {
  described,
  hostName,
  listOf,
  namespaceName,
  object,
  objectName,
  oneOf,
  userName,
} from './fields.ts';
import { TOKEN_FIELDS } from './identitySchema.ts';
import {
  TLS_MODES,
  authentication,
  hasAcls,
  hasClientTls,
  principalMappingRules,
} from './loginSchema.ts';
import { optionalAmount } from './nodeSettings.ts';

const MINUTE = 60_000;
const DAY = 86_400_000;
const DNS_NAMES_MAX = 16;
const SUPER_USERS_MAX = 16;
const NAMESPACES_MAX = 32;

const CERTIFICATE_LIFETIME = duration({
  default: 365 * DAY,
  min: 10 * MINUTE,
  max: 730 * DAY,
  description:
    'How long a certificate is valid. It is renewed once a third of this time has passed. cert-manager needs at least 1h. Default: 365d.',
});

const issuerRef = object({
  name: described('The name of the issuer.', objectName()),
  kind: described(
    'Its kind: Issuer, in the namespace of the cluster, or ClusterIssuer.',
    Type.String({ maxLength: 63, default: 'Issuer' }),
  ),
  group: described(
    'The API group of its kind.',
    Type.String({ maxLength: 253, default: 'cert-manager.io' }),
  ),
});

const tls = object(
  {
    clients: Type.Optional(
      described(
        'TLS on the client port. Optional accepts both TLS and plaintext. Required rejects plaintext. Default: Required, but Disabled with accessControl: Disabled.',
        oneOf(TLS_MODES),
      ),
    ),
    nodes: Type.Optional(
      described(
        'mTLS between nodes. Only Required keeps peers without a certificate out. Default: Required.',
        oneOf(TLS_MODES),
      ),
    ),
    http: Type.Optional(
      described(
        'The port for health checks, metrics and the admin API. Optional: HTTP and HTTPS. Required: HTTPS only. Default: Optional.',
        oneOf(TLS_MODES),
      ),
    ),
    secretName: Type.Optional(
      described(
        'Your own Secret with tls.crt, tls.key and ca.crt, which you renew. Default: the operator issues and renews certificates.',
        objectName(),
      ),
    ),
    issuerRef: Type.Optional(
      described('The cert-manager issuer that signs the certificates.', issuerRef),
    ),
    dnsNames: Type.Optional(
      described(
        'More host names or IPv4 addresses for the certificates, such as that of a load balancer. Not for secretName.',
        listOf(hostName(), DNS_NAMES_MAX),
      ),
    ),
    clientCertificates: Type.Optional(
      described(
        'Lets clients authenticate with the certificate of a WalrusUser (mTLS). Not for secretName or issuerRef.',
        Type.Boolean(),
      ),
    ),
    clientCaSecretName: Type.Optional(
      described(
        'A Secret whose ca.crt has your own CAs for client certificates (mTLS). They admit no peers. The common name shop is the user certificate:shop.',
        objectName(),
      ),
    ),
    principalMappingRules,
    certificateLifetime: Type.Optional(optionalAmount(CERTIFICATE_LIFETIME)),
  },
  [
    {
      rule: '!has(self.secretName) || !has(self.issuerRef)',
      message: 'secretName and issuerRef are mutually exclusive',
    },
    {
      rule: '!has(self.clientCertificates) || !self.clientCertificates || !(has(self.secretName) || has(self.issuerRef))',
      message: "clientCertificates needs the operator's own CA, not secretName or issuerRef",
    },
    {
      rule: '!has(self.clientCaSecretName) || !has(self.clientCertificates) || !self.clientCertificates',
      message: 'clientCaSecretName and clientCertificates are mutually exclusive',
    },
    {
      rule: '!has(self.principalMappingRules) || has(self.clientCaSecretName)',
      message: 'principalMappingRules needs clientCaSecretName',
    },
  ],
);

export const security = object(
  {
    tls: Type.Optional(
      described(
        'TLS settings. A running cluster rolls from Disabled through Optional to Required, so nodes stay connected.',
        tls,
      ),
    ),
    accessControl: Type.Optional(
      described(
        'The ACL mode. Disabled opens the client port to anybody. Log serves unauthorized requests and logs them. Enforced rejects them. Default: Enforced. A running cluster that is more open stays so until you write the field.',
        oneOf(['Disabled', 'Log', 'Enforced']),
      ),
    ),
    aclSemantics: Type.Optional(
      described(
        'Kafka gives ACLs the meaning that they have on Kafka: see docs/acls.md. Default: Walrus.',
        oneOf(['Walrus', 'Kafka']),
      ),
    ),
    authentication: Type.Optional(
      described(
        'How clients authenticate on the client port, the HTTP API, and listeners without their own. Default: required with accessControl: Enforced.',
        authentication,
      ),
    ),
    superUsers: Type.Optional(
      described(
        'Users who bypass ACLs. The operator adds its own, walrus-operator.',
        listOf(userName(), SUPER_USERS_MAX),
      ),
    ),
    ...TOKEN_FIELDS,
    httpNamespaces: Type.Optional(
      described(
        'With networkPolicy, opens the http port to pods in these namespaces, for the HTTP API. That port also serves the admin API.',
        listOf(namespaceName(), NAMESPACES_MAX),
      ),
    ),
    clientNamespaces: Type.Optional(
      described(
        'With networkPolicy, restricts the client port to pods in these namespaces, and in those with a grant. Default: unrestricted.',
        listOf(namespaceName(), NAMESPACES_MAX),
      ),
    ),
  },
  [
    {
      rule: `!has(self.tls) || !has(self.tls.clientCaSecretName) || ${hasClientTls('self')}`,
      message: 'clientCaSecretName needs TLS for clients: set clients to Optional or Required',
    },
    {
      rule: `!has(self.authentication) || !self.authentication.required || ${hasAcls('self')}`,
      message:
        'required authentication needs accessControl Log or Enforced, which gives the operator its user',
    },
    {
      rule: "!has(self.authentication) || !has(self.authentication.mechanisms) || 'SCRAM-SHA-256' in self.authentication.mechanisms",
      message: 'authentication.mechanisms needs SCRAM-SHA-256, which the operator uses',
    },
  ],
);
