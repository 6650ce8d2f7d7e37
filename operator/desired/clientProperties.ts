/** The client configurations in a user's Secret. Each property takes exactly one line. */
import { encodeUtf8 } from '../../base/binary/bytes.ts';

/** librdkafka's format has no escapes, so it cannot embed PEM, and refers to the mounted files. */
export const USER_MOUNT_PATH = '/etc/walrus/user';
/** The CRD keeps it enabled on every client port. */
const MECHANISM = 'SCRAM-SHA-256';
const LOGIN_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
/** Java repeats each commit of a transaction after this wait, by default 100 ms (ADR 0221). */
const JAVA_BACKOFF = { 'retry.backoff.ms': '10' };
/** kcat splits lines at 511 bytes, and would parse the rest as another property. */
const LITERAL_BYTES_MAX = 480;
export const PASSWORD_OMITTED = `librdkafka.properties omits sasl.password, because the password has a control character, surrounding whitespace or over ${LITERAL_BYTES_MAX} bytes. Choose another password, or set it in the application`;

type Credentials =
  | { readonly username: string; readonly password: string }
  | { readonly certificate: string; readonly key: string };

interface Endpoint {
  readonly address: string;
  /** The host and port of the schema registry, if it is on. */
  readonly registryAddress?: string | undefined;
  /** In PEM; '' without TLS. */
  readonly ca: string;
}

type Properties = Readonly<Record<string, string>>;

type ClientFiles = Record<'java.properties' | 'librdkafka.properties', string> &
  Partial<Record<(typeof REGISTRY_KEYS)[number], string>>;

/** The keys that a Secret has only while the schema registry is on. */
export const REGISTRY_KEYS = ['schemaRegistryUrl', 'schema-registry.properties'] as const;

/** Returns the files by their key in the Secret. */
export function clientProperties(endpoint: Endpoint, credentials: Credentials): ClientFiles {
  const { address, registryAddress, ca } = endpoint;
  const transport = ca === '' ? 'PLAINTEXT' : 'SSL';
  const common = {
    'bootstrap.servers': address,
    'security.protocol': 'password' in credentials ? `SASL_${transport}` : transport,
  };
  const java = { ...common, ...JAVA_BACKOFF, ...javaTrust(ca), ...javaLogin(credentials) };
  const librdkafka = { ...common, ...librdkafkaTrust(ca), ...librdkafkaLogin(credentials) };
  const files = {
    'java.properties': fileOf(java, javaEscaped),
    'librdkafka.properties': fileOf(librdkafka, (value) => value),
  };
  if (registryAddress === undefined) return files;
  const url = `${ca === '' ? 'http' : 'https'}://${registryAddress}`;
  // The registry rejects credentials that are sent without TLS.
  const login = ca === '' ? null : credentials;
  // Java's serializers read the client's properties, but librdkafka rejects unknown ones.
  const serializers = { 'schema.registry.url': url, ...javaRegistryLogin(ca, login) };
  const standalone = { url, ...librdkafkaTrust(ca), ...standaloneRegistryLogin(login) };
  return {
    ...files,
    'java.properties': fileOf({ ...java, ...serializers }, javaEscaped),
    'schema-registry.properties': fileOf(standalone, (value) => value),
    schemaRegistryUrl: url,
  };
}

/** Whether a value survives a format without escapes, whose readers trim it. */
export function isLiteral(value: string): boolean {
  return !/\p{Cc}|^\s|\s$/u.test(value) && encodeUtf8(value).length <= LITERAL_BYTES_MAX;
}

function javaTrust(ca: string): Properties {
  return ca === '' ? {} : { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': ca };
}

function librdkafkaTrust(ca: string): Properties {
  return ca === '' ? {} : { 'ssl.ca.location': `${USER_MOUNT_PATH}/ca.crt` };
}

function javaLogin(credentials: Credentials): Properties {
  if ('certificate' in credentials) {
    return {
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.certificate.chain': credentials.certificate,
      'ssl.keystore.key': credentials.key,
    };
  }
  const { username, password } = credentials;
  return {
    'sasl.mechanism': MECHANISM,
    'sasl.jaas.config': `${LOGIN_MODULE} required username=${jaasQuoted(username)} password=${jaasQuoted(password)};`,
  };
}

function librdkafkaLogin(credentials: Credentials): Properties {
  if ('certificate' in credentials) {
    return {
      'ssl.certificate.location': `${USER_MOUNT_PATH}/tls.crt`,
      'ssl.key.location': `${USER_MOUNT_PATH}/tls.key`,
    };
  }
  const { username, password } = credentials;
  return {
    'sasl.mechanisms': MECHANISM,
    'sasl.username': username,
    ...(isLiteral(password) && { 'sasl.password': password }),
  };
}

function javaRegistryLogin(ca: string, credentials: Credentials | null): Properties {
  if (credentials === null) return {};
  const tls = { ...javaTrust(ca), ...('certificate' in credentials && javaLogin(credentials)) };
  return {
    ...Object.fromEntries(
      Object.entries(tls).map(([name, value]) => [`schema.registry.${name}`, value]),
    ),
    ...('password' in credentials && {
      'basic.auth.credentials.source': 'USER_INFO',
      'basic.auth.user.info': `${credentials.username}:${credentials.password}`,
    }),
  };
}

/** In the names of Confluent's Python client. */
function standaloneRegistryLogin(credentials: Credentials | null): Properties {
  if (credentials === null) return {};
  if ('certificate' in credentials) return librdkafkaLogin(credentials);
  const { username, password } = credentials;
  return isLiteral(password) ? { 'basic.auth.user.info': `${username}:${password}` } : {};
}

function fileOf(properties: Properties, escape: (value: string) => string): string {
  return Object.entries(properties)
    .map(([name, value]) => `${name}=${escape(value)}\n`)
    .join('');
}

/** JAAS has octal escapes. Unescaped, `$` could begin a config provider's variable. */
function jaasQuoted(text: string): string {
  return `"${text.replace(/["\\\r\n$]/g, (each) => `\\${codeOf(each, 8, 3)}`)}"`;
}

/** The result is ASCII, so it reads the same as Latin-1 and as UTF-8. */
function javaEscaped(text: string): string {
  return text
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replace(/[^ -~]/g, (each) => `\\u${codeOf(each, 16, 4)}`);
}

function codeOf(character: string, radix: number, digits: number): string {
  return character.charCodeAt(0).toString(radix).padStart(digits, '0');
}
