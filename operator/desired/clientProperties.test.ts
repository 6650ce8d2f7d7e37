/** Real clients read these files in e2e/kafka/frameworks/userSecret.ts. */
import { describe, expect, test } from '@jest/globals';
import { parseJaas, parseProperties } from '../../cli/mirror/properties.ts';
import { clientProperties, isLiteral } from './clientProperties.ts';

const PARTS = ['a', '7', ' ', '"', '\\', '\n', '\r', '\0', '=', '#', ';', '${a:b}', 'ü', '🦭'];
const PASSWORDS = PARTS.flatMap((first) => PARTS.map((second) => first + second));

function valueIn(file: string, key: string): string | undefined {
  return parseProperties(Buffer.from(file)).find(({ name }) => name === key)?.value;
}

test('a password is read back exactly, or omitted where the format cannot hold it', () => {
  for (const password of PASSWORDS) {
    const files = clientProperties({ address: 'a:1', ca: 'A\nB' }, { username: 'a"b', password });
    const java = files['java.properties'];
    expect(java).toMatch(/^([ -~]+\n){7}$/);
    const { options } = parseJaas(valueIn(java, 'sasl.jaas.config')!);
    expect(Object.fromEntries(options)).toEqual({ username: 'a"b', password });
    expect(valueIn(files['librdkafka.properties'], 'sasl.password')).toBe(
      isLiteral(password) ? password : undefined,
    );
  }
});

test('only Java, which repeats each commit of a transaction, gets a short backoff', () => {
  const files = clientProperties({ address: 'a:1', ca: '' }, { username: 'u', password: 'p' });
  expect(valueIn(files['java.properties'], 'retry.backoff.ms')).toBe('10');
  expect(valueIn(files['librdkafka.properties'], 'retry.backoff.ms')).toBeUndefined();
});

describe('with the schema registry', () => {
  const ENDPOINT = { address: 'a:1', registryAddress: 'a:2', ca: 'A\nB' };
  const LOGIN = { username: 'u', password: 'p:ü' };

  function listAdded(endpoint: typeof ENDPOINT, login: Parameters<typeof clientProperties>[1]) {
    const without = clientProperties({ ...endpoint, registryAddress: undefined }, login);
    const files = clientProperties(endpoint, login);
    expect(files['librdkafka.properties']).toBe(without['librdkafka.properties']);
    const java = files['java.properties'].replace(without['java.properties'], '');
    return [java, files['schema-registry.properties']!].map((file) => file.trimEnd().split('\n'));
  }

  test('a password is for Basic authentication', () => {
    expect(listAdded(ENDPOINT, LOGIN)).toEqual([
      [
        'schema.registry.url=https://a:2',
        'schema.registry.ssl.truststore.type=PEM',
        'schema.registry.ssl.truststore.certificates=A\\nB',
        'basic.auth.credentials.source=USER_INFO',
        'basic.auth.user.info=u:p:\\u00fc',
      ],
      ['url=https://a:2', 'ssl.ca.location=/etc/walrus/user/ca.crt', 'basic.auth.user.info=u:p:ü'],
    ]);
  });

  test('a certificate is for TLS', () => {
    const [java, standalone] = listAdded(ENDPOINT, { certificate: 'C', key: 'K' });
    expect(java).toContain('schema.registry.ssl.keystore.key=K');
    expect(standalone).toContain('ssl.key.location=/etc/walrus/user/tls.key');
  });

  test('no password is sent without TLS, and none can add a line', () => {
    expect(listAdded({ ...ENDPOINT, ca: '' }, LOGIN)).toEqual([
      ['schema.registry.url=http://a:2'],
      ['url=http://a:2'],
    ]);
    expect(listAdded(ENDPOINT, { ...LOGIN, password: 'a\nurl=b' })[1]).toHaveLength(2);
  });
});
