/** Which options of Kafka's Java client and of librdkafka a mirror uses, ignores or rejects. */
import { nearest } from '../../base/text/nearest.ts';
import { invalid } from './properties.ts';
import type { Property } from './properties.ts';

const USED = [
  'bootstrap.servers',
  'metadata.broker.list',
  'client.id',
  'security.protocol',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.type',
  'ssl.truststore.certificates',
  'ssl.ca.location',
  'ssl.ca.pem',
  'ssl.crl.location',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.type',
  'ssl.keystore.key',
  'ssl.key.location',
  'ssl.key.pem',
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.certificate.location',
  'ssl.certificate.pem',
  'ssl.endpoint.identification.algorithm',
  'enable.ssl.certificate.verification',
  'ssl.protocol',
  'ssl.enabled.protocols',
  'ssl.cipher.suites',
  'sasl.mechanism',
  'sasl.mechanisms',
  'sasl.jaas.config',
  'sasl.username',
  'sasl.password',
  'sasl.oauthbearer.token.endpoint.url',
  'sasl.oauthbearer.header.urlencode',
  'sasl.oauthbearer.client.id',
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.secret',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.scope',
  'sasl.oauthbearer.extensions',
  'https.ca.location',
];

/** Options that a mirror can use only with the value that describes what it does anyway. */
const FIXED = new Map([
  [
    'sasl.login.callback.handler.class',
    /^org\.apache\.kafka\..*\.OAuthBearerLoginCallbackHandler$/,
  ],
  [
    'sasl.oauthbearer.jwt.retriever.class',
    /^org\.apache\.kafka\..*\.(?:Default|ClientCredentials|File)JwtRetriever$/,
  ],
  ['sasl.oauthbearer.method', /^(?:oidc|default)$/i],
  ['sasl.oauthbearer.grant.type', /^client_credentials$/],
  ['enable.sasl.oauthbearer.unsecure.jwt', /^false$/i],
  ['ssl.keymanager.algorithm', /^(?:(?:New)?SunX509|PKIX)$/i],
  ['ssl.trustmanager.algorithm', /^(?:SunX509|PKIX)$/i],
]);

/** Each stands for itself, and for the names that continue it after a dot. */
const IGNORED = [
  // Producing
  'acks batch buffer compression delivery enable.gapless enable.idempotence linger message',
  'partitioner produce queue queuing sticky transaction transactional',
  // Consuming
  'allow.auto auto check.crcs consume coordinator enable.auto enable.partition exclude.internal',
  'fetch group heartbeat isolation offset partition queued session share topic',
  // Timeouts, buffers and diagnostics
  'api.version bootstrap.resolve broker client.dns client.rack client.software connections debug',
  'default enable.metrics enable.random internal log log_level max metadata metric metrics',
  'receive reconnect request retries retry send socket statistics',
  // Serializers, schema registries and Kafka Streams
  'key value interceptor schema basic.auth bearer.auth specific use.latest apicurio application',
  'cache commit num processing replication state statestore',
  // These matter only to Kerberos, to a token's validator, or to the timing of a login.
  'sasl.kerberos sasl.login.connect sasl.login.read sasl.login.refresh sasl.login.retry',
  'sasl.oauthbearer.clock sasl.oauthbearer.expected sasl.oauthbearer.jwks sasl.oauthbearer.sub',
  'sasl.oauthbearer.allow.unverified',
  'sasl.oauthbearer.jwt.validator sasl.oauthbearer.scope.claim ssl.secure.random',
].flatMap((line) => line.split(' '));

const REASONS: readonly (readonly [RegExp, string])[] = [
  [/^config\.providers/, 'config providers are not supported: put the values into the file'],
  [
    /\.class$|\.providers?$|^plugin\.|^ssl\.engine/,
    'a mirror cannot load plug-ins: use mTLS, PLAIN, SCRAM, or OAUTHBEARER with sasl.oauthbearer.token.endpoint.url',
  ],
  [
    /\.oauthbearer\.(?:assertion|config|grant|metadata|method|unsecure)/,
    'a token must come from client credentials or from a file',
  ],
  [/^(?:consumer|producer|admin)\./, 'remove its prefix'],
];

/** Whether a mirror reads an option. */
export function isUsed(name: string): boolean {
  return USED.includes(name);
}

/** @throws {WalrusError} INVALID_CONFIG unless the option is used, or irrelevant to a reader. */
export function checkName({ name, value, line }: Property): void {
  if (isUsed(name) || FIXED.get(name)?.test(value) === true) return;
  if (IGNORED.some((prefix) => `${name}.`.startsWith(`${prefix}.`))) return;
  const reason = REASONS.find(([pattern]) => pattern.test(name))?.[1];
  if (value === '' && reason !== undefined) return;
  // It may be a piece of a password or of a key.
  if (/^=*$/.test(value) || !/^[a-z][a-z\d._-]{0,99}$/.test(name)) {
    throw invalid(
      `line ${line} is not a known option. If it continues a value, end the line before it with \\`,
    );
  }
  const meant = nearest(name, USED);
  const unknown = `it is unknown or unsupported: ${meant === undefined ? 'remove it' : `did you mean ${meant}?`}`;
  throw invalid(`${name} on line ${line}: ${reason ?? unknown}`);
}
