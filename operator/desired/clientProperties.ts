/** The Kafka client configurations in a user's Secret. Each property takes exactly one line. */
import { encodeUtf8 } from '../../base/binary/bytes.ts';

/** librdkafka's format has no escapes, so it cannot embed PEM, and refers to the mounted files. */
export const USER_MOUNT_PATH = '/etc/walrus/user';
/** The CRD keeps it enabled on every client port. */
const MECHANISM = 'SCRAM-SHA-256';
const LOGIN_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
/** kcat splits lines at 511 bytes, and would parse the rest as another property. */
const LITERAL_BYTES_MAX = 480;
export const PASSWORD_OMITTED = `librdkafka.properties omits sasl.password, because the password has a control character, surrounding whitespace or over ${LITERAL_BYTES_MAX} bytes. Choose another password, or set it in the application`;

type Credentials =
  | { readonly username: string; readonly password: string }
  | { readonly certificate: string; readonly key: string };

interface Endpoint {
  readonly address: string;
  /** In PEM; '' without TLS. */
  readonly ca: string;
}

type Properties = Readonly<Record<string, string>>;

/** Returns the files by their key in the Secret. */
export function clientProperties(
  { address, ca }: Endpoint,
  credentials: Credentials,
): Record<'java.properties' | 'librdkafka.properties', string> {
  const transport = ca === '' ? 'PLAINTEXT' : 'SSL';
  const common = {
    'bootstrap.servers': address,
    'security.protocol': 'password' in credentials ? `SASL_${transport}` : transport,
  };
  const java = {
    ...common,
    ...(ca !== '' && { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': ca }),
    ...javaLogin(credentials),
  };
  const librdkafka = {
    ...common,
    ...(ca !== '' && { 'ssl.ca.location': `${USER_MOUNT_PATH}/ca.crt` }),
    ...librdkafkaLogin(credentials),
  };
  return {
    'java.properties': fileOf(java, javaEscaped),
    'librdkafka.properties': fileOf(librdkafka, (value) => value),
  };
}

/** Whether a value survives a format without escapes, whose readers trim it. */
export function isLiteral(value: string): boolean {
  return !/\p{Cc}|^\s|\s$/u.test(value) && encodeUtf8(value).length <= LITERAL_BYTES_MAX;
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
