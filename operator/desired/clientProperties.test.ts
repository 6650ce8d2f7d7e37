/** Real clients read these files in e2e/kafka/frameworks/userSecret.ts. */
import { expect, test } from '@jest/globals';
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
    expect(java).toMatch(/^([ -~]+\n){6}$/);
    const { options } = parseJaas(valueIn(java, 'sasl.jaas.config')!);
    expect(Object.fromEntries(options)).toEqual({ username: 'a"b', password });
    expect(valueIn(files['librdkafka.properties'], 'sasl.password')).toBe(
      isLiteral(password) ? password : undefined,
    );
  }
});
